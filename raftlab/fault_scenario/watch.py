"""Read the logs while the scenario runs, so that it stops at the first violation instead of waiting for a timeout."""

from concurrent.futures import ThreadPoolExecutor

from raft_zmq.events import NodeStarted, NodeStopped
from raftlab import rules
from raftlab.checker.check import CHECKS_OF_EVENTS
from raftlab.checker.checks.fault_scenario import state_survives_restarts
from raftlab.checker.facts import FaultScenario, NodeLog, Restart, Run
from raftlab.checker.formats.node_events import has
from raftlab.checker.reading.gather import read_node_log
from raftlab.checker.verdict import Violation, of
from raftlab.checker.words import utc
from raftlab.fault_scenario.clusters import LabCluster
from raftlab.fault_scenario.proofs import Logs, Positions

TRACEBACK = "Traceback (most recent call last):"


class BrokenError(Exception):
    """The cluster has violated a rule or has stopped working, so further faults would prove nothing."""


class Watch:
    """Tells the scenario's lines from earlier ones by their position, because the nodes' clocks may step.

    `positions` are those of the latest reading. They may lag behind the nodes, but are never ahead of them.
    """

    def __init__(self, cluster: LabCluster, scenario: FaultScenario) -> None:
        self._cluster = cluster
        self._scenario = scenario
        self.positions: Positions = {}
        self._begin: Positions = {}
        self._earlier_violations: list[tuple[str, tuple[str, ...]]] = []

    def begin(self) -> None:
        """Set aside what the nodes have logged before the scenario."""
        logs, _ = self._read()
        self._begin = self.positions
        self._scenario.restarts = []
        self._earlier_violations = [(found.what, found.evidence) for found in self._violations(logs)]

    def checked_logs(self) -> Logs:
        """The events of all nodes so far. Raises BrokenError if they show a new violation or a crash."""
        logs, texts = self._read()
        recent = (line for log in logs for line in log.events[self._begin[log.node] :])
        self._scenario.restarts = [Restart.of(line) for line in recent if has(line, NodeStarted)]

        for log in logs:
            self._check_alive(log, texts[log.node])
        for found in self._violations(logs):
            if (found.what, found.evidence) not in self._earlier_violations:
                raise BrokenError(found.what)
        return {log.node: log.events for log in logs}

    def _read(self) -> tuple[list[NodeLog], dict[str, str]]:
        nodes = self._cluster.node_ids()
        with ThreadPoolExecutor(len(nodes)) as pool:
            texts = dict(zip(nodes, pool.map(self._cluster.log_of, nodes), strict=True))

        logs = [_parse(node, text) for node, text in texts.items()]
        self.positions = {log.node: len(log.events) for log in logs}
        return logs, texts

    def _check_alive(self, log: NodeLog, text: str) -> None:
        reason = last_error(log, text)
        if reason and log.node not in self._cluster.control.statuses():
            crash = Violation(ts=utc(self._cluster.now_s()), node=log.node, what=f"{log.node} crashed: {reason}")
            self._scenario.violations.append(of(rules.FAULT_SCENARIO, crash))
            raise BrokenError(crash.what)

    def _violations(self, logs: list[NodeLog]) -> list[Violation]:
        run = Run(logs=logs, fault_scenario=self._scenario)
        results = (check(run) for check in (state_survives_restarts, *CHECKS_OF_EVENTS.values()))
        return [found for checked in filter(None, results) for found in checked.violations]


def _parse(node: str, text: str) -> NodeLog:
    return read_node_log(node, ((f"{node}.log:{number}", line) for number, line in enumerate(text.split("\n"), 1)))


def crash_in(node: str, text: str) -> str:
    """A sentence about the error with which this log ends; "" if there is none."""
    reason = last_error(_parse(node, text), text)
    return f"{node} crashed: {reason}" if reason else ""


def last_error(log: NodeLog, text: str) -> str:
    """The error with which the log ends; "" if it ends with an ordinary event."""
    last = log.events[-1].event if log.events else None
    if isinstance(last, NodeStopped) and not last.reason.startswith("SIG"):
        return last.reason

    _, _, after_events = text.rpartition('\n{"')
    return after_events.strip().splitlines()[-1] if TRACEBACK in after_events else ""
