"""The timeline's data, in the form that the report's scripts read.

All times are seconds since the millisecond in which the run logged its first line. The report displays them relative to
`zero`, as the terminal does. Operations and messages are encoded as arrays to save space.
"""

import math
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.events import Applied
from raft_zmq.sentences import HEAD, sentence
from raftlab.base.history import Operation
from raftlab.verdict.explaining.broken_rules import broken_rules
from raftlab.verdict.explaining.client_words import describe, successive_clients
from raftlab.verdict.explaining.fault_words import describe as describe_fault
from raftlab.verdict.explaining.fault_words import fault_label, faults_of
from raftlab.verdict.explaining.situations import zero_ts
from raftlab.verdict.facts import Fault, NodeLog, Run
from raftlab.verdict.inferences.logged_faults import kills_of
from raftlab.verdict.reading.gather import MESSAGES_FILE
from raftlab.verdict.report import foreign
from raftlab.verdict.report.selection import Message, choose, choose_messages, choose_states
from raftlab.verdict.report.states import NodeState, gaps_of, states_of, with_stale_leaders
from raftlab.verdict.times import ROUNDING_MS, to_unix_s, unix_s, utc_offset_s, with_run_times
from raftlab.verdict.verdict import Verdict, Violation
from raftlab.verdict.words import in_order


class TimelineEvent(msgspec.Struct, array_like=True):
    """A log line that the reader can step through. `node` is an index into the list of nodes."""

    at: float
    node: int
    event: str
    term: int
    text: str
    fields: dict[str, Any]
    is_evidence: bool  # of a violation
    place: str = ""  # file and line number


class FaultPeriod(msgspec.Struct):
    """A fault on the time axis, with its description."""

    begin: float
    end: float
    action: str
    nodes: tuple[str, ...]
    label: str
    text: str


class Lane(msgspec.Struct):
    """A lane of the timeline."""

    name: str
    states: list[NodeState]

    def state_at(self, at: float) -> NodeState:
        return next((state for state in reversed(self.states) if state.at <= at), NodeState(role="unknown"))


class ViolationMark(msgspec.Struct):
    """A violation on the time axis; `at` is None if its time is unknown.

    `spread` is the time between the first and the last log line that prove it, 0 without such lines.
    """

    at: float | None
    spread: float
    node: str
    rule: str
    section: str
    what: str
    why: tuple[str, ...]


class Timeline(msgspec.Struct, kw_only=True):
    """The report's data. `clock_exact` is False if the operations' times on this axis are estimated."""

    unix_begin: float | None  # None in simulated time
    zero: float
    end: float
    nodes: list[Lane]
    events: list[TimelineEvent]
    faults: list[FaultPeriod]
    violations: list[ViolationMark]
    first_violation: int | None  # the one that the report opens on
    clients: list[str]  # the first client in each row of operations
    keys: list[str]
    operations: list[tuple[float, float | None, int, int, str, str, str, bool]]  # see _operation
    operations_total: int
    every: int  # 1: all operations; n: every n-th operation, plus all those around a violation
    clock_exact: bool
    messages: list[Message]
    messages_total: int
    states_total: int


def build_timeline(folder: Path, run: Run, verdict: Verdict) -> Timeline:
    """Put the checker's facts and the messages on one time axis."""
    covered = verdict.coverage
    begin = begin_s(verdict)
    # The simulator finds a violation after the last log line.
    end = to_unix_s(max(covered.end, covered.clients_end, *(violation.ts for violation in verdict.violations))) - begin
    zero = round(to_unix_s(zero_ts(run)) - begin, 3) if zero_ts(run) else 0.0
    offset, exact = utc_offset_s(run)
    operations, every = choose(run.histories.operations, run.histories.explanations)
    evidence = {place for violation in verdict.violations for place in violation.evidence}
    proofs = {line.place: unix_s(line) for log in run.logs for line in log.events if line.place in evidence}
    violations = [_moment(violation, begin, zero, proofs) for violation in verdict.violations]
    faults = faults_of(run)
    if run.outputs:
        lanes = [Lane(name, foreign.states_of(run, name, begin)) for name in run.outputs]
    else:
        kills = kills_of(run)
        states = with_stale_leaders([states_of(log, kills, begin, gaps_of(verdict, log)) for log in run.logs])
        lanes = [Lane(log.node, own) for log, own in zip(run.logs, states, strict=True)]
    nodes = [lane.name for lane in lanes]
    events = [*_events(run.logs, begin, evidence), *_unlogged(verdict.violations, violations, nodes)]
    events += _output(run, faults, violations, begin, nodes)
    client_rows = successive_clients(run.histories.operations)
    clients = {name: number for number, names in enumerate(client_rows) for name in names}
    keys = _numbered(operation.key for operation, _ in operations)
    first_violation = broken_rules(verdict).causes[0].first if violations else None
    messages = list(_messages(folder, nodes))
    return Timeline(
        unix_begin=None if run.simulated else begin,
        zero=zero,
        end=end,
        nodes=[Lane(lane.name, choose_states(lane.states)) for lane in lanes],
        events=sorted(events, key=lambda event: event.at),
        faults=[_period(fault, begin, zero, end) for fault in faults],
        violations=violations,
        first_violation=first_violation,
        clients=[names[0] for names in client_rows],
        keys=list(keys),
        operations=[
            (*_operation(operation, offset - begin, clients, keys), counts) for operation, counts in operations
        ],
        operations_total=len(run.histories.operations),
        every=every,
        clock_exact=exact,
        messages=choose_messages(messages, None if first_violation is None else violations[first_violation].at),
        messages_total=len(messages),
        states_total=sum(len(lane.states) for lane in lanes),
    )


def begin_s(verdict: Verdict) -> float:
    """The Unix time at which the time axis starts."""
    first_ts = verdict.coverage.begin or verdict.coverage.clients_begin
    return math.floor(to_unix_s(first_ts) * 1000 + ROUNDING_MS) / 1000


def _events(logs: Sequence[NodeLog], begin: float, evidence: set[str]) -> Iterator[TimelineEvent]:
    """Yield all events except `applied`, which the states cover unless it is evidence."""
    for number, log in enumerate(logs):
        for line in log.events:
            if line.place in evidence or not isinstance(line.event, Applied):
                fields = {name: value for name, value in line.raw.items() if name not in HEAD}
                at, proves = unix_s(line) - begin, line.place in evidence
                yield TimelineEvent(
                    at, number, line.raw["event"], line.term, sentence(line.raw), fields, proves, line.place
                )


def _output(
    run: Run, faults: Sequence[Fault], violations: Sequence[ViolationMark], begin: float, nodes: list[str]
) -> Iterator[TimelineEvent]:
    """Yield the output of the system under test around faults and violations."""
    moments = [at_s for fault in faults for at_s in foreign.moments_of(fault)]
    moments += [begin + violation.at for violation in violations if violation.at is not None]
    for line in foreign.output_of(run, moments):
        fields = {name: value for name, value in line.items() if name not in (*HEAD, "text")}
        at, text = to_unix_s(line["ts"]) - begin, f"printed: {sentence(line)}"
        yield TimelineEvent(at, nodes.index(line["node"]), line["event"], 0, text, fields, False)


def _unlogged(
    found: Sequence[Violation], moments: Sequence[ViolationMark], nodes: list[str]
) -> Iterator[TimelineEvent]:
    """Yield an event for each violation without a log line as evidence. The simulator also checks unlogged state."""
    for violation, moment in zip(found, moments, strict=True):
        if moment.at is not None and violation.node in nodes and not violation.evidence:
            text = moment.what.removeprefix(f"{violation.node} ")
            if text == moment.what:
                text = f"violated {violation.rule}: {text}"
            yield TimelineEvent(moment.at, nodes.index(violation.node), "violation", violation.term, text, {}, True)


def _messages(folder: Path, nodes: list[str]) -> Iterator[Message]:
    """Yield the messages in the order in which they were sent; none if the run was not simulated.

    The file may be truncated, and a node's log may be missing.
    """
    path = folder / MESSAGES_FILE
    numbers = {node: number for number, node in enumerate(nodes)}
    decode = msgspec.json.Decoder().decode
    for line in path.read_bytes().splitlines() if path.exists() else []:
        try:
            one = decode(line)
        except msgspec.DecodeError:
            return
        if one["from"] in numbers and one["to"] in numbers:
            yield one["sent"], one["received"], numbers[one["from"]], numbers[one["to"]], one["kind"], one["text"]


def _period(fault: Fault, begin: float, zero: float, run_end: float) -> FaultPeriod:
    """Place a fault on the time axis, with its description. A fault without an end lasts until the end of the run."""
    at = to_unix_s(fault.ts) - begin
    end = to_unix_s(fault.end_ts) - begin if fault.end_ts else run_end
    effect = f" Effect: {fault.effect}." if fault.effect else ""
    text = with_run_times(describe_fault(fault), fault.ts, at - zero)
    return FaultPeriod(at, end, fault.action, fault.nodes, fault_label(fault), text + effect)


def _moment(violation: Violation, begin: float, zero: float, proofs: dict[str, float]) -> ViolationMark:
    at = to_unix_s(violation.ts) - begin if violation.ts else None
    times = [proofs[place] for place in violation.evidence if place in proofs]
    spread = max(times) - min(times) if times else 0.0
    shown_at = None if at is None else at - zero
    what, *why = (with_run_times(text, violation.ts, shown_at) for text in (violation.what, *violation.why))
    return ViolationMark(at, spread, violation.node, violation.rule, violation.section, what, tuple(why))


def _operation(
    one: Operation, offset: float, clients: dict[str, int], keys: dict[str, int]
) -> tuple[float, float | None, int, int, str, str, str]:
    """Return call time, return time, client, key, operation, result and description."""
    end = None if one.return_ is None else one.return_ / 1e9 + offset
    return (
        round(one.call / 1e9 + offset, 6),
        None if end is None else round(end, 6),
        clients[str(one.client)],
        keys[one.key],
        one.op,
        one.result,
        f"{describe(one)} (key {one.key})",
    )


def _numbered(names: Iterable[str]) -> dict[str, int]:
    return {name: number for number, name in enumerate(in_order(set(names)))}
