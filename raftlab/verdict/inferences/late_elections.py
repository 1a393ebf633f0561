"""Elections after the clients' last read, which no read can check for lost writes.

The logs often can: equal digests show that the latest leader has applied all that the clients' leader had.
"""

from collections import defaultdict

from raft_zmq.events import Applied, BecameLeader, Checkpoint, Event
from raftlab.verdict.facts import Run
from raftlab.verdict.inferences.coverage import elections
from raftlab.verdict.parsers.node_events import Line
from raftlab.verdict.times import to_unix_s, to_utc, unix_s, utc_offset_s

LOGGING_S = 0.1  # a leader responds to a batch of writes before it logs the digests from within that batch

Process = tuple[str, int]


def late_elections(run: Run) -> list[Line[BecameLeader]]:
    """Return the elections that were won after the clients' last successful read began, in chronological order."""
    reads = (read for read in run.histories.operations if read.op == "get" and read.result == "ok")
    last_read_ns = max((read.call for read in reads), default=0)

    last_read = to_utc(run)(last_read_ns)
    read_term = _read_term(run, last_read_ns)
    return [line for line in elections(run) if line.term > read_term and line.ts > last_read]


def _read_term(run: Run, last_read_ns: int) -> int:
    """A term that had begun by the last read, whatever the clocks say.

    After n acknowledged writes, at least n entries are committed. A term's first entry does not count, because a leader
    that has lost writes would add it too.
    """
    entries = sum(write.end < last_read_ns for write in run.histories.acknowledged_writes)
    no_ops = {line.term: line.event.last_log_index + 1 for line in run.of(BecameLeader)}
    applied = (line.event for line in run.of(Checkpoint))
    terms = [entry.entry_term for entry in applied if no_ops.get(entry.entry_term, 0) < entry.index <= entries]
    return max([*terms, run.fault_scenario.read_term if run.fault_scenario else 0])


def has_applied_all_writes(run: Run, leader: Line[BecameLeader]) -> bool:
    """Whether the logs prove that the process that won this election has applied all acknowledged writes."""
    written = _after_last_write(run)
    return written is not None and _process(leader) in _holders(run, written)


def _after_last_write(run: Run) -> Line[Checkpoint] | None:
    """A digest that covers all acknowledged writes, because a leader applies a write before it responds."""
    writes = run.histories.acknowledged_writes
    _, has_same_clock = utc_offset_s(run)
    if not writes or not has_same_clock:
        return None

    last_write = to_utc(run)(max(write.return_ or write.call for write in writes))
    leaders = [_process(line) for line in elections(run) if line.ts <= last_write]
    of_leader = (line for line in run.of(Checkpoint) if _process(line) in leaders[-1:])
    later = (line for line in of_leader if unix_s(line) > to_unix_s(last_write) + LOGGING_S)
    return next((line for line in later if isinstance(line.event, Applied)), None)  # a snapshot may be older


def _holders(run: Run, written: Line[Checkpoint]) -> set[Process]:
    """The processes that applied these entries: each shares a digest, here or later, with another one that did."""
    by_digest: dict[tuple[int, str], set[Process]] = defaultdict(set)
    for line in run.of(Checkpoint):
        if line.event.index >= written.event.index:
            by_digest[line.event.index, line.event.digest].add(_process(line))

    holders = {_process(written)}
    for position in sorted(by_digest):
        if holders & by_digest[position]:
            holders |= by_digest[position]
    return holders


def _process(line: Line[Event]) -> Process:
    return line.node, line.process
