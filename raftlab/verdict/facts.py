"""The facts about a run as plain values: the input of all checks."""

import math
from collections import defaultdict
from collections.abc import Iterator
from functools import cached_property
from pathlib import Path
from typing import Any, Literal, Self

import msgspec

from raft_zmq.events import Event, NodeStarted
from raftlab.base.history import Operation
from raftlab.verdict.ambiguous_responses import Weighed, weigh
from raftlab.verdict.findings import Finding
from raftlab.verdict.linearizability import Explanation, KeyVerdict, initial_writes
from raftlab.verdict.linearizability.final_state import (
    SETTLED_NS,
    FinalState,
    final_quorum_read,
    final_reads,
    final_state,
)
from raftlab.verdict.parsers.evidence_file import Manifest, Period
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.safety_tests import SafetyTests
from raftlab.verdict.verdict import Violation

Model = Literal["register", "counter", "set"]

SITUATIONS_FILE = "situations.json"  # written by the lab's fault scenario
ANY_VALUE = "any"  # as the initial value
NO_EFFECT = "no effect: "  # prefix of the effect of a fault that did not work as planned


class NodeLog(msgspec.Struct):
    """A node's log, oldest run first. `other_lines` are not events, and `invalid_events` have invalid fields."""

    node: str
    lines: int = 0
    other_lines: list[str] = []
    invalid_events: list[str] = []
    events: list[Line[Event]] = []
    earlier_events: list[Line[Event]] = []  # before the period that is judged
    last_other_text: str = ""  # after the last event, where a process that cannot start prints its error


class Histories(msgspec.Struct, dict=True):
    """All operations that the clients recorded. If they cannot be checked, `error` says why.

    `model` is the data type of each key, and `initial_value` its initial value (None: the key does not exist). `limit`
    describes what checking keys individually does not cover. `has_primary` means that only one node serves reads at a
    time, and that it has all data.
    """

    operations: list[Operation] = []
    error: str = ""
    model: Model = "register"
    initial_value: str | None = None
    by_jepsen: bool = False
    limit: str = ""
    has_primary: bool = False

    @cached_property
    def weighed(self) -> Weighed:
        """Whether each key is linearizable, and which server responses are ambiguous."""
        if self.model != "register":
            return Weighed([], self.operations)
        if self.initial_value is None:
            return weigh(self.operations)
        value = None if self.initial_value == ANY_VALUE else self.initial_value
        return weigh([*initial_writes(self.operations, value), *self.operations])

    @property
    def verdicts(self) -> list[KeyVerdict]:
        return self.weighed.verdicts

    @property
    def explanations(self) -> list[Explanation]:
        """Why some keys are not linearizable."""
        return [verdict.explanation for verdict in self.verdicts if verdict.explanation]

    def final_state(self, key: str, allows_stale_reads: bool = False) -> FinalState:
        """What the key's final reads show."""
        if (key, allows_stale_reads) not in self._final_states:
            operations = self.by_key[key]
            settled_ns = SETTLED_NS if allows_stale_reads else 0
            reads = [] if self.by_jepsen else final_quorum_read(operations, settled_ns)
            reads = reads or final_reads(operations, self._nodes, self._last_write)
            self._final_states[key, allows_stale_reads] = final_state(operations, reads, self._last_write)
        return self._final_states[key, allows_stale_reads]

    @cached_property
    def _final_states(self) -> dict[tuple[str, bool], FinalState]:
        """The cache of `final_state`, because several checks need the same searches."""
        return {}

    @cached_property
    def by_key(self) -> dict[str, list[Operation]]:
        """The operations on each key, in call order."""
        keys: dict[str, list[Operation]] = defaultdict(list)
        for operation in self.weighed.operations:
            keys[operation.key].append(operation)
        return keys

    @cached_property
    def _nodes(self) -> float:
        if self.by_jepsen:
            return math.inf  # unknown, so no set of reads counts as a majority
        return 1 if self.has_primary else len({operation.node for operation in self.operations})

    @cached_property
    def _last_write(self) -> float:
        """When the last acknowledged write ended."""
        return max(
            (operation.end for operation in self.operations if operation.is_write and operation.result == "ok"),
            default=0.0,
        )

    @cached_property
    def acknowledged_writes(self) -> list[Operation]:
        """The writes that certainly took effect, in call order."""
        return [write for write in self.operations if write.result == "ok" and not write.changed_nothing]

    def count_checked_writes(self) -> int:
        """Return the number of acknowledged writes with a later read of their key."""
        last_reads = {
            operation.key: operation.call
            for operation in self.operations
            if operation.op == "get" and operation.result == "ok"
        }
        return sum((write.return_ or 0) < last_reads.get(write.key, 0) for write in self.acknowledged_writes)


class Fault(msgspec.Struct, frozen=True):
    """A line of faults.jsonl: a fault applied to `nodes` from `ts` to `end_ts` ("" if it never ended).

    `peers` are the nodes that a network fault separates from the node; empty means all. `effect` is what the
    fault did, if known: "held back 312 messages involving n1". `unsynced` maps the nodes that lost data in a power
    failure to their last sync times ("" if none). `acted` is the interval in which the fault was definitely active, if
    known, since installing and clearing it take time.
    """

    ts: str
    action: str
    target: str = ""
    nodes: tuple[str, ...] = ()
    direction: str = ""
    end_ts: str = ""
    peers: tuple[str, ...] = ()
    effect: str = ""
    unsynced: dict[str, str] = {}
    acted: tuple[str, str] | None = None


class RecentLog(msgspec.Struct, frozen=True):
    """A simulated node's most recent entries, starting at `first_index`, as (index, term, command)."""

    node: str
    role: str  # or "down"
    term: int
    commit_index: int
    first_index: int
    entries: tuple[tuple[int, int, str], ...]


class Simulated(msgspec.Struct, frozen=True):
    """The simulator's result. It checks the rules after every node step, and stops at the first violation.

    `smallest_faults` is a minimal set of steps that makes the experiment fail; None if it did not fail.
    """

    steps: int
    violation: Violation | None = None
    smallest_faults: tuple[str, ...] | None = None
    logs: tuple[RecentLog, ...] = ()  # at the violation
    crashes: tuple[tuple[str, str], ...] = ()  # node and time, which no log shows


class Expectation(msgspec.Struct, frozen=True):
    """A line of expectations.jsonl: what an experiment expected beyond Raft's rules, and what it found."""

    expectation: str
    status: str  # passed, failed or inconclusive
    detail: str
    findings: tuple[Finding, ...] = ()
    kind: str = ""  # `expectation` is the label for these two
    value: str = ""


class Note(msgspec.Struct, frozen=True):
    """Evidence that no node has logged, such as a response to a client."""

    ts: str
    source: str
    text: str


class Reached(msgspec.Struct, frozen=True):
    """A situation that occurred, with its proof and the IDs of the rules that could have failed in it.

    It lasted from its first fault at `begin` to the next situation, or to the recovery of the cluster, at `end`.
    `action` says what the lab did, and `duty` what Raft had to do. Runs of 0.4.0 lack these four fields.
    `lines` and `notes` show the proof, since 0.8.0.
    """

    title: str
    proof: str
    tests: tuple[str, ...]
    begin: str = ""
    end: str = ""
    action: str = ""
    duty: str = ""
    lines: tuple[dict[str, Any], ...] = ()
    notes: tuple[Note, ...] = ()


class Restart(msgspec.Struct, frozen=True):
    """A process run that began during the fault scenario. The state that it loaded identifies it without a clock."""

    node: str
    incarnation: str
    term: int
    last_log_index: int

    @classmethod
    def of(cls, start: Line[NodeStarted]) -> Self:
        return cls(start.node, start.event.incarnation, start.term, start.event.last_log_index)


class SeenViolation(msgspec.Struct, frozen=True):
    """A violation that the check with this rule ID found while the lab ran, with the log lines that prove it."""

    check: str
    violation: Violation
    lines: list[dict[str, Any]]


class FaultScenario(msgspec.Struct):
    """The contents of situations.json: what the lab's fault scenario did from `begin` to `end`.

    `missed` explains the situations that should have occurred but did not, and `not_tested` those that cannot occur
    with these nodes. `violations` are those that only the scenario can observe, and `seen_in_logs` those that it read
    in the logs. `stopped_in` is the situation, without a proof, that the lab was causing when the cluster broke.

    `begin` and `end` are on the lab's clock, which does not follow a step of the nodes' clocks. The logs are therefore
    matched by `restarts`, and by `read_term`: the scenario read all its keys in that term. Runs of 0.4.0 lack both.
    """

    begin: str = ""
    end: str = ""
    reached: list[Reached] = []
    missed: list[str] = []
    not_tested: list[str] = []
    violations: list[Violation] = []
    stopped_in: Reached | None = None
    restarts: list[Restart] | None = None
    read_term: int = 0
    seen_in_logs: list[SeenViolation] = []


class Primary(msgspec.Struct, frozen=True):
    """The contents of primary.json: the server has a primary, and its replicas do not vote on writes.

    `asynchronous` means that a failover may lose the most recently acknowledged writes.
    """

    asynchronous: bool = False


class Promises(msgspec.Struct, frozen=True):
    """The contents of promises.json: the anomalies that the server's description allows in this run."""

    stale_reads: bool = False
    lost_writes: bool = False


class Request(msgspec.Struct, frozen=True):
    """The contents of request.json: what the lab was asked to do. An empty field is unknown.

    `raft` is a name as in the event node_started. `command` has the run's own settings, so unlike `Run.repeat`, it
    keeps the data if the run did.
    """

    command: str = ""
    raft: str = ""
    nodes: int = 0


class Run(msgspec.Struct):
    """All files of a run. `client` holds the client's log lines, and `repeat` is the command that reruns it.

    `outputs` maps each node of a server under test to its output file. Such nodes log no events.
    """

    logs: list[NodeLog] = []
    outputs: dict[str, Path] = {}
    faults: list[Fault] = []
    expectations: list[Expectation] = []
    repeat: str = ""
    zero_ts: str = ""  # when the experiment's first step started
    client: list[str] | None = None
    simulated: Simulated | None = None
    primary: Primary | None = None
    allows_stale_reads: bool = False
    histories: Histories = msgspec.field(default_factory=Histories)
    fault_scenario: FaultScenario | None = None
    manifest: Manifest | None = None
    safety_tests: SafetyTests | None = None
    allows_lost_writes: bool = False
    had_no_client: bool = False  # the lab collected all that there was, so nobody has forgotten a history
    request: Request = Request()
    altered_files: list[str] = []  # a sentence about each file that differs from the manifest

    @property
    def end_ts(self) -> str:
        """When the evidence was collected, or else the time of its last line."""
        collected = self.manifest.collected if self.manifest else ""
        return collected or max((log.events[-1].ts for log in self.logs if log.events), default="")

    @property
    def is_scripted(self) -> bool:
        """Whether the lab's fault scenario or an experiment recorded what it did."""
        return bool(self.fault_scenario or self.faults or self.zero_ts or self.simulated)

    @property
    def period(self) -> Period | None:
        """The period to judge; None means everything in the logs."""
        return self.manifest.period if self.manifest else None

    @property
    def has_only_history(self) -> bool:
        """Whether the run was recorded by another program and consists only of a client history."""
        if self.manifest:
            return False
        return bool(self.histories.operations) and not self.logs and self.client is None and self.simulated is None

    def of[E: Event](self, kind: type[E]) -> Iterator[Line[E]]:
        """Return all nodes' lines that contain this kind of event."""
        return (line for log in self.logs for line in log.events if has(line, kind))
