"""Render findings as text. The headline states what the evidence proves; possible causes come from a fixed list."""

import signal
from collections.abc import Iterable, Sequence
from typing import NamedTuple, assert_never

from msgspec import UNSET

from raftlab.base.history import Operation
from raftlab.base.texts import Text
from raftlab.verdict import findings as f
from raftlab.verdict.explaining.client_words import Utc, answered, describe, short
from raftlab.verdict.linearizability import Explanation
from raftlab.verdict.verdict import Violation
from raftlab.verdict.words import capitalized, clock, counted, listed


class FindingKind(NamedTuple):
    """The text shared by all findings with the same ID."""

    title: str
    usual_causes: tuple[str, ...]


MIXED_UP = "Responses to concurrent requests are mixed up."
FALSE_FAILURE = "A timeout is reported as a definite failure."
RETRIED = "A retried request is applied twice."
STALE_BY_DESIGN = "If reads may be stale by design, add `stale_reads: true` to the server file."

# Most serious first. A crash or a misrouted response also causes the symptoms listed below it.
KINDS: dict[type[f.Finding], FindingKind] = {
    f.MisroutedResponse: FindingKind(
        "A client gets the response to another request",
        ("Concurrent requests share a buffer or a response channel.", "A connection is reused after a timeout."),
    ),
    f.LostWrite: FindingKind(
        "An acknowledged write is lost",
        (
            "The write is acknowledged before it is replicated.",
            "The write is acknowledged before it is fsynced.",
            "A node that lacks the write can become the leader.",
            "A restart, snapshot or log truncation drops data.",
        ),
    ),
    f.WriteWithoutQuorum: FindingKind(
        "A write is acknowledged without a quorum",
        (
            "Replication is asynchronous.",
            "The server returns success on timeout.",
            "The quorum is miscounted.",
            "The other nodes were not voters yet: set `ready` in server.yaml.",
        ),
    ),
    f.SplitBrain: FindingKind(
        "More than one node is the primary (split brain)",
        ("The old primary is not demoted or fenced after a failover.",),
    ),
    f.DivergedReplicas: FindingKind(
        "Replicas have diverged",
        (
            "A node skips or loses entries during a restart or a snapshot.",
            "Nodes apply writes in different orders.",
            "A node has stopped replicating, but still serves reads.",
        ),
    ),
    f.DuplicateWrite: FindingKind(
        "A write is applied twice", (RETRIED, "A restart replays entries that were already applied.")
    ),
    f.CounterOutOfRange: FindingKind(
        "A counter does not match its increments",
        (RETRIED, FALSE_FAILURE, "An increment is lost.", "The read is stale."),
    ),
    f.AbortedRead: FindingKind(
        "A failed write is visible",
        (FALSE_FAILURE, "Reads see uncommitted entries."),
    ),
    f.UnwrittenValue: FindingKind(
        "A read returns a value that was never written",
        (
            "The key had a value before the run (see `raftlab verify --initial-value`).",
            "The value is corrupted, or its type changes.",
            MIXED_UP,
        ),
    ),
    f.StaleRead: FindingKind(
        "A read returns a stale value",
        (
            "A follower serves reads from its own state.",
            "A deposed leader serves reads without confirming its leadership.",
            "A write is acknowledged before it is applied.",
            "A read that times out returns an empty result.",
        ),
    ),
    f.NotLinearizable: FindingKind(
        "The history is not linearizable",
        ("Nodes apply writes in different orders.", "A write is lost or applied twice.", FALSE_FAILURE, MIXED_UP),
    ),
    f.NodeCrashed: FindingKind(
        "A node crashes",
        ("An assertion fails, or an error is not handled.", "The node cannot read its own files after a crash."),
    ),
    f.WritesUnavailable: FindingKind(
        "The cluster does not accept writes",
        (
            "No leader is elected.",
            "The nodes do not reconnect.",
            "The leader cannot bring its followers' logs up to date, so it commits nothing.",
            "The nodes keep their state only in memory, or must be told to rejoin.",
        ),
    ),
    f.NodeUnresponsive: FindingKind(
        "A node stops responding", ("The node is deadlocked.", "The node does not rejoin the cluster.")
    ),
}


def render(finding: f.Finding, to_utc: Utc) -> Violation:
    """Render the finding as a violation. `to_utc` converts history timestamps."""
    title, causes = KINDS[type(finding)]
    at_ns = _moment_ns(finding)
    return Violation(
        finding=finding,
        failure=title[0].lower() + title[1:],
        ts="" if at_ns is None else to_utc(at_ns),
        what=headline(finding),
        why=_evidence(finding, to_utc),
        usual_causes=causes,
        cause=" ".join(causes),
    )


def not_linearizable(found: Explanation, to_utc: Utc) -> Violation:
    """Render the first response of a key that fits no order."""
    return render(f.NotLinearizable(found.stuck, found.involved, found.value), to_utc)


def by_severity(violations: Sequence[Violation]) -> list[int]:
    """The indexes of the violations, most serious first. The sort is stable."""
    ranks: dict[type, int] = {kind: rank for rank, kind in enumerate(KINDS)}
    return sorted(range(len(violations)), key=lambda at: ranks.get(type(violations[at].finding), len(ranks)))


def headline(finding: f.Finding) -> str:
    """What happened, in one sentence."""
    match finding:
        case f.LostWrite(read, writes):
            write = f"The acknowledged write {writes[0].name}" if len(writes) == 1 else "An acknowledged write"
            return f"{write} of key {read.key} is lost."
        case f.DivergedReplicas(reads):
            names = listed(sorted(read.node for read in reads))
            return f"{names} still disagree on key {reads[0].key} in the final reads."
        case f.StaleRead(read, writes):
            newer = "a newer write" if writes[1:] else f"the newer write {writes[0].name}"
            return f"{_read(read)}, and missed {newer}."
        case f.MisroutedResponse(read, write) if write.value == read.output:
            return f"{_read(read)}, which was written only to key {write.key}."
        case f.MisroutedResponse(read):
            return f"{_read(read)}, which is the server's response to a write."
        case f.UnwrittenValue(read):
            return f"{_read(read)}, which no client had written to this key."
        case f.AbortedRead(read, write):
            return f"{_read(read)}, although its write {write.name} had failed."
        case f.DuplicateWrite(read, write):
            return f"Key {read.key} contains {short(write.value)} more often than it was appended."
        case f.CounterOutOfRange(read, low, high):
            total = f"{low}" if low == high else f"{low} to {high}"
            return f"{_read(read)}, but the increments add up to {total}."
        case f.NotLinearizable():
            return _contradiction(finding)
        case f.WriteWithoutQuorum(nodes, count):
            return f"{listed(nodes)} acknowledged {counted(count, 'write')} without a quorum."
        case f.SplitBrain(nodes):
            return f"{listed(nodes)} each act as the primary after the last fault (split brain)."
        case f.NodeCrashed(node, exit_code):
            return f"{node} crashed with {_exit_status(exit_code)}."
        case f.NodeUnresponsive(nodes, waited_s):
            return f"{listed(nodes)} kept running, but gave no valid response for {waited_s:.0f} s."
        case f.WritesUnavailable(waited_s):
            return f"No write was acknowledged for {waited_s:.0f} s at the end of the run."
    assert_never(finding)


def _read(read: Operation) -> str:
    returned = "no value" if read.output is None else short(read.output)
    where = f" at {read.node}" if read.node else ""
    return f"A read of key {read.key}{where} returned {returned}"


def _contradiction(finding: f.NotLinearizable) -> Text:
    action = capitalized(describe(finding.operation))
    key = finding.operation.key
    if finding.value is UNSET:
        return Text(t"{action}, which is inconsistent with every ordering of the operations on key {key}.")
    if finding.value is None:
        return Text(t"{action}, but key {key} did not exist.")
    return Text(t"{action}, but key {key} had the value {short(finding.value)}.")


def _exit_status(code: int) -> str:
    return f"signal {signal.Signals(-code).name}" if -code in {*signal.Signals} else f"exit code {code}"


def _moment_ns(finding: f.Finding) -> int | None:
    match finding:
        case f.SplitBrain() | f.NodeCrashed() | f.NodeUnresponsive() | f.WritesUnavailable():
            return finding.at_ns or None
        case f.NotLinearizable(operation) | f.WriteWithoutQuorum(first=operation):
            return operation.return_ or operation.call
        case f.DivergedReplicas(reads):
            return min(read.call for read in reads)
        case _:
            return finding.read.call


def _evidence(finding: f.Finding, to_utc: Utc) -> tuple[str, ...]:
    match finding:
        case f.NodeCrashed():
            return tuple(f"{finding.node}: {line}" for line in finding.output)
        case f.NotLinearizable(operation, involved, value):
            moment = f"{operation.name} ({_times(operation, to_utc)})"
            fitting = f"All responses before {moment} are consistent with an ordering that ends with this value."
            reason = f"{moment} contradicts earlier responses." if value is UNSET else fitting
            return reason, *_lines(involved, to_utc)
        case _:
            return _lines(operations_of(finding), to_utc)


def operations_of(finding: f.Finding) -> Iterable[Operation]:
    match finding:
        case f.LostWrite(read, writes):
            return *writes, read
        case f.DivergedReplicas(reads):
            return reads
        case f.StaleRead(read, writes, earlier_read):
            return filter(None, (*writes, earlier_read, read))
        case f.MisroutedResponse(read, write) | f.AbortedRead(read, write) | f.DuplicateWrite(read, write):
            return write, read
        case f.CounterOutOfRange(read, failed=failed):
            return *failed, read
        case f.UnwrittenValue(operation) | f.WriteWithoutQuorum(first=operation):
            return (operation,)
        case f.NotLinearizable(operation, involved):
            return *involved, operation
        case f.SplitBrain() | f.NodeCrashed() | f.NodeUnresponsive() | f.WritesUnavailable():
            return ()
        case _:
            assert_never(finding)


def _lines(operations: Iterable[Operation], to_utc: Utc) -> tuple[str, ...]:
    return tuple(
        f"{operation.name} ({_times(operation, to_utc)}): {describe(operation)}{answered(operation)}."
        for operation in sorted(operations, key=lambda operation: operation.call)
    )


def _times(operation: Operation, to_utc: Utc) -> str:
    end = "without a response" if operation.return_ is None else f"to {clock(to_utc(operation.return_))}"
    return f"{clock(to_utc(operation.call))} {end}"
