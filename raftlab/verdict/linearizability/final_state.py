"""The model for durability: a key has kept its writes if they are linearizable together with one of its final reads."""

import math
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from msgspec import UNSET
from msgspec.structs import replace

from raftlab.base.history import Operation
from raftlab.verdict.linearizability.decide import outcome_of
from raftlab.verdict.linearizability.search import SearchOutcome

STEPS_MAX = 2_000_000  # per search, about two seconds
SETTLED_NS = 500_000_000  # some node has applied a write after this time
CONVERGED_NS = 8_000_000_000  # and every node after this time


class FinalState(NamedTuple):
    """What the final `reads` of a key show.

    `is_lost` means that each of them misses a write. `diverged` are reads of nodes that disagree long after the last
    write. `doubt` says why the history proves neither that the key has lost a write nor that it has kept them all.
    """

    reads: Sequence[Operation] = ()
    is_lost: bool = False
    diverged: tuple[Operation, ...] = ()
    doubt: str = ""


def final_reads(operations: Sequence[Operation], nodes: float, last_write_ns: float) -> list[Operation]:
    """Each node's last read of the key, if clients asked most of the `nodes` once the writes had settled.

    Until the run's last write, a node may respond from a leaderless part of the cluster.
    """
    since_ns = max(last_write_ns, _written_until_ns(operations) + SETTLED_NS)
    asked: dict[str, Operation] = {}
    for read in operations:
        if read.op == "get" and read.result != "unknown" and read.call > since_ns:
            asked[read.node] = read

    if 2 * len(asked) <= nodes:
        return []
    return [read for read in asked.values() if read.result == "ok"]


def final_quorum_read(operations: Sequence[Operation], settled_ns: int) -> list[Operation]:
    """The last read that names no node, and so speaks for the cluster, if it began `settled_ns` after the writes."""
    since_ns = _written_until_ns(operations) + settled_ns
    return [read for read in _reads(operations) if not read.node and read.call > since_ns][-1:]


def final_state(operations: Sequence[Operation], reads: Sequence[Operation], last_write_ns: float) -> FinalState:
    """Compare a key's final `reads` with its writes. `operations` are in call order."""
    writes = [write for write in operations if write.is_write and write.result != "fail"]
    if not any(_acknowledged(writes)):
        return FinalState(reads)
    if not reads:
        return FinalState(doubt=_doubt_without_final_reads(operations, writes))

    by_value = {read.output: read for read in sorted(reads, key=lambda read: read.end)}
    outcomes = {_reflects(writes, [read]) for read in by_value.values()}
    if outcomes == {SearchOutcome.NOT_LINEARIZABLE}:
        return FinalState(reads, is_lost=True)
    if SearchOutcome.LINEARIZABLE not in outcomes:
        return FinalState(reads, doubt=_undecided(reads[0]))

    late = tuple(read for read in reads if read.call > last_write_ns + CONVERGED_NS)
    if len({read.output for read in late}) <= 1:
        return FinalState(reads)

    # A write without a response may have taken effect between the reads.
    outcome = _reflects(writes, late)
    if outcome is SearchOutcome.UNDECIDED:
        return FinalState(reads, doubt=_undecided(reads[0]))
    return FinalState(reads, diverged=late if outcome is SearchOutcome.NOT_LINEARIZABLE else ())


def replaces(write: Operation) -> bool:
    """Whether the new value is independent of the old one. This includes a `cas` known to have succeeded."""
    return write.is_blind or (write.op == "cas" and write.output is True)


def _doubt_without_final_reads(operations: Sequence[Operation], writes: Sequence[Operation]) -> str:
    reads = _reads(operations)
    if not reads:
        return ""

    last = reads[-1]
    if any(replaces(write) and write.end >= last.call for write in _acknowledged(writes)):
        return ""  # whatever it missed has been overwritten

    outcome = _reflects(writes, [last])
    if outcome is SearchOutcome.NOT_LINEARIZABLE:
        return (
            f"{last.name} contradicts the writes of key {last.key}, but later reads do not prove that a write was "
            "lost. Read all keys at every node, a second after the last write."
        )
    return _undecided(last) if outcome is SearchOutcome.UNDECIDED else ""


def _undecided(read: Operation) -> str:
    return f"key {read.key}: the search for a lost write ran out of time or memory. Use more keys in the workload."


def _reflects(writes: Sequence[Operation], reads: Sequence[Operation]) -> SearchOutcome:
    """Whether an order of the writes produces the values that were read.

    The effects of the last writes are checked first. That search is short, and also works if a loss has made the
    responses to the writes contradict each other.
    """
    outcome = _with_reads(_last_effects(writes, reads), reads)
    if outcome is SearchOutcome.LINEARIZABLE and any(write.op != "put" for write in writes):
        return _with_reads(writes, reads)
    return outcome


def _with_reads(writes: Sequence[Operation], reads: Sequence[Operation]) -> SearchOutcome:
    """Check whether the reads fit an order of the writes.

    The result is NOT_LINEARIZABLE only if the reads are to blame. The consistency check reports contradictory writes.
    """
    outcome = outcome_of([*writes, *reads], STEPS_MAX)
    if outcome is not SearchOutcome.NOT_LINEARIZABLE:
        return outcome

    alone = outcome_of(writes, STEPS_MAX)
    if alone is SearchOutcome.NOT_LINEARIZABLE:
        return SearchOutcome.LINEARIZABLE
    return outcome if alone is SearchOutcome.LINEARIZABLE else alone


def _last_effects(writes: Sequence[Operation], reads: Sequence[Operation]) -> list[Operation]:
    """The writes that were not overwritten before the reads began, without their outputs."""
    read_ns = min(read.call for read in reads)
    calls_ns = (write.call for write in _acknowledged(writes) if replaces(write) and write.end < read_ns)
    replaced_ns = max(calls_ns, default=-math.inf)

    effects = []
    for write in writes:
        if write.end >= replaced_ns and not write.changed_nothing:
            has_swapped = write.op == "cas" and write.result == "ok"
            effects.append(replace(write, op="put" if has_swapped else write.op, output=UNSET))
    return effects


def _written_until_ns(operations: Sequence[Operation]) -> float:
    return max((write.end for write in _acknowledged(operations)), default=-math.inf)


def _acknowledged(operations: Sequence[Operation]) -> Iterator[Operation]:
    """The acknowledged changes, latest first, because most questions concern the end of the history."""
    return (write for write in reversed(operations) if write.result == "ok" and not write.changed_nothing)


def _reads(operations: Sequence[Operation]) -> list[Operation]:
    return [read for read in operations if read.op == "get" and read.result == "ok"]
