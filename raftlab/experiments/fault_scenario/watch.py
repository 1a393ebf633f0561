"""Read the logs while the scenario runs, so that it stops at the first violation instead of waiting for a timeout."""

from concurrent.futures import ThreadPoolExecutor
from itertools import accumulate

from raft_zmq.events import Event, NodeStarted, NodeStopped
from raftlab.base import rules
from raftlab.experiments.fault_scenario.clusters import LabCluster
from raftlab.experiments.fault_scenario.proofs import Logs, Positions
from raftlab.verdict.check import CHECKS_OF_LOGS
from raftlab.verdict.checks.seen_earlier import identity
from raftlab.verdict.facts import FaultScenario, NodeLog, Restart, Run, SeenViolation
from raftlab.verdict.parsers.node_events import has
from raftlab.verdict.reading.gather import read_node_log
from raftlab.verdict.verdict import Violation, by_time, of
from raftlab.verdict.words import problem_in, utc

TRACEBACK = "Traceback (most recent call last):"


class BrokenError(Exception):
    """The cluster has violated a rule or has stopped working, so further faults would prove nothing."""


class LogWatch:
    """Reads the nodes' logs during the scenario, and checks them for violations and crashes.

    It tells the scenario's lines from earlier ones by their position, because the nodes' clocks may step.

    `positions` are those of the latest reading. They may lag behind the nodes, but are never ahead of them.
    """

    def __init__(self, cluster: LabCluster, scenario: FaultScenario) -> None:
        self._cluster = cluster
        self._scenario = scenario
        self.positions: Positions = {}
        self._begin: Positions = {}
        self._known: set[tuple[str | int, ...]] = set()

    def begin(self) -> None:
        """Set aside what the nodes have logged before the scenario. A violation in it is kept, but stops nothing."""
        logs, _ = self._read()
        self._begin = self.positions
        self._scenario.restarts = []
        self._scenario.seen_in_logs += self._new_violations(logs)

    def unchecked_logs(self) -> Logs:
        """Read the events of all nodes without checking them, to get the lines of a proof.

        A violation must not end the phase yet, because its consequences are to come.
        """
        logs, _ = self._read()
        return {log.node: log.events for log in logs}

    def checked_logs(self) -> Logs:
        """The events of all nodes so far. Raises BrokenError if they show a new violation or a crash."""
        logs, texts = self._read()
        recent = (line for log in logs for line in log.events[self._begin[log.node] :])
        self._scenario.restarts = [Restart.of(line) for line in recent if has(line, NodeStarted)]

        new = self._new_violations(logs)
        self._scenario.seen_in_logs += new

        for log in logs:
            self._check_alive(log, texts[log.node], has_violation=bool(new))
        if new:
            raise BrokenError(min((seen.violation for seen in new), key=by_time).what)
        return {log.node: log.events for log in logs}

    def _read(self) -> tuple[list[NodeLog], dict[str, str]]:
        nodes = self._cluster.node_ids()
        with ThreadPoolExecutor(len(nodes)) as pool:
            stretches = dict(zip(nodes, pool.map(self._cluster.logs_of, nodes), strict=True))

        texts = {node: "".join(stretches[node]) for node in nodes}
        logs = [_parse(node, *stretches[node]) for node in nodes]
        self.positions = {log.node: len(log.events) for log in logs}
        return logs, texts

    def _check_alive(self, log: NodeLog, text: str, *, has_violation: bool) -> None:
        error = last_error(log, text)
        if error and log.node not in self._cluster.control.statuses():
            what, *traceback = _told(log.node, error)
            if has_violation and not traceback:  # the violation is the cause, whatever the node advises
                what = problem_in(what)
            crash = Violation(ts=utc(self._cluster.now_s()), node=log.node, what=what, why=tuple(traceback))
            self._scenario.violations.append(of(rules.FAULT_SCENARIO, crash))
            raise BrokenError(crash.what)

    def _new_violations(self, logs: list[NodeLog]) -> list[SeenViolation]:
        """Check the logs, and return the violations that have not been seen before.

        Each has a copy of its lines, so that the verdict does not depend on which lines are collected.
        """
        run = Run(logs=logs, fault_scenario=self._scenario)
        new = []
        for rule, check in CHECKS_OF_LOGS.items():
            checked = check(run)
            for found in checked.violations if checked else ():
                if identity(rule.id, found) not in self._known:
                    lines = [line.raw for line in run.of(Event) if line.place in found.evidence]
                    new.append(SeenViolation(rule.id, found, lines))

        self._known.update(identity(seen.check, seen.violation) for seen in new)
        return new


def _parse(node: str, *stretches: str) -> NodeLog:
    ends = accumulate(text.count("\n") for text in stretches[:-1])
    lines = ((_place(node, number), line) for number, line in enumerate("".join(stretches).split("\n"), 1))
    return read_node_log(node, lines, {_place(node, end + 1) for end in ends})


def _place(node: str, line_number: int) -> str:
    return f"{node}.log:{line_number}"


def crash_in(node: str, text: str) -> str:
    """The error with which this log ends, after a sentence about it; "" if there is none."""
    error = last_error(_parse(node, text), text)
    return "\n".join(_told(node, error)) if error else ""


def _told(node: str, error: str) -> list[str]:
    """Describe a node's crash in a sentence, followed by the lines of the traceback if there is one."""
    lines = error.splitlines()
    return [f"{node} crashed: {lines[-1]}", *(lines if len(lines) > 1 else ())]


def last_error(log: NodeLog, text: str) -> str:
    """The error with which the log ends; "" if it ends with an ordinary event."""
    last = log.events[-1].event if log.events else None
    if isinstance(last, NodeStopped) and not last.reason.startswith("SIG"):
        return last.reason

    _, _, after_events = text.rpartition('\n{"')
    _, header, traceback = after_events.partition(TRACEBACK)
    return (header + traceback).strip()
