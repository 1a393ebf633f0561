"""Read the logs while the scenario runs, so that it stops at the first violation instead of waiting for a timeout."""

from concurrent.futures import ThreadPoolExecutor

from raft_zmq.events import NodeStopped
from raftlab import rules
from raftlab.checker.check import CHECKS_OF_EVENTS
from raftlab.checker.checks.fault_scenario import state_survives_restarts
from raftlab.checker.facts import FaultScenario, NodeLog, Run
from raftlab.checker.gather import read_node_log
from raftlab.checker.verdict import Violation, of
from raftlab.checker.words import utc
from raftlab.fault_scenario.clusters import LabCluster
from raftlab.fault_scenario.proofs import Logs

TRACEBACK = "Traceback (most recent call last):"


class BrokenError(Exception):
    """The cluster has violated a rule or has stopped working, so further faults would prove nothing."""


def checked_logs(cluster: LabCluster, scenario: FaultScenario) -> Logs:
    """The events of all nodes so far. Raises BrokenError if they show a violation or a crash during the scenario."""
    nodes = cluster.node_ids()
    with ThreadPoolExecutor(len(nodes)) as pool:
        texts = dict(zip(nodes, pool.map(cluster.log_of, nodes), strict=True))
    logs = [_parse(node, text) for node, text in texts.items()]
    scenario.end = utc(cluster.now_s())

    for log in logs:
        reason = last_error(log, texts[log.node])
        if reason and log.node not in cluster.control.statuses():
            crash = Violation(ts=scenario.end, node=log.node, what=f"{log.node} crashed: {reason}")
            scenario.violations.append(of(rules.FAULT_SCENARIO, crash))
            raise BrokenError(crash.what)

    run = Run(logs=logs, fault_scenario=scenario)
    results = (check(run) for check in (state_survives_restarts, *CHECKS_OF_EVENTS.values()))
    for checked in filter(None, results):
        for violation in checked.violations:
            if violation.ts > scenario.begin:
                raise BrokenError(violation.what)
    return {log.node: log.events for log in logs}


def _parse(node: str, text: str) -> NodeLog:
    return read_node_log(node, ((f"{node}.log:{number}", line) for number, line in enumerate(text.split("\n"), 1)))


def last_error(log: NodeLog, text: str) -> str:
    """The error with which the log ends; "" if it ends with an ordinary event."""
    last = log.events[-1].event if log.events else None
    if isinstance(last, NodeStopped) and not last.reason.startswith("SIG"):
        return last.reason

    _, _, after_events = text.rpartition('\n{"')
    return after_events.strip().splitlines()[-1] if TRACEBACK in after_events else ""
