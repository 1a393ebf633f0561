"""What a run's evidence covers: the time span and the elections.

A new leader may lack acknowledged writes, and only a read after its election can reveal that. The checker therefore
reports an election that no read follows as missing evidence, unless it happened while the run was ending.
"""

from raft_zmq.events import BecameLeader, Checkpoint, CoreEvent, Event, NodeStopped, SteppedDown
from raftlab.checker.facts import NodeLog, Run
from raftlab.checker.formats.node_events import Line
from raftlab.checker.node_logs.gaps import cover_node
from raftlab.checker.times import to_utc
from raftlab.checker.verdict import Coverage
from raftlab.checker.words import clock


def elections(run: Run) -> list[Line[BecameLeader]]:
    """All elections in chronological order."""
    return sorted(run.of(BecameLeader), key=lambda line: line.ts)


def cover(run: Run) -> Coverage:
    """Describe the time that the logs and histories cover."""
    logged = [line.ts for line in run.of(Event)]
    if run.manifest and run.period:  # stable nodes may log nothing at all
        logged += [run.period.begin, run.manifest.collected]

    operations = run.histories.operations
    utc = to_utc(run)
    clients_end = utc(max(operation.return_ or operation.call for operation in operations)) if operations else ""
    return Coverage(
        begin=min(logged, default=""),
        end=max(logged, default=""),
        clients_begin=utc(operations[0].call) if operations else "",
        clients_end=clients_end,
        zero=run.zero_ts,
        judged_from=run.period.begin if run.period else "",
        nodes=tuple(cover_node(run, log, clients_end) for log in run.logs),
    )


def unread_leaders(run: Run) -> list[str]:
    """Describe any elections after the last read, since they could have lost a write unnoticed."""
    if not elections(run):
        return []

    reads = [
        operation.call for operation in run.histories.operations if operation.op == "get" and operation.result == "ok"
    ]
    last_read = to_utc(run)(max(reads)) if reads else ""
    read_term = _read_term(run, max(reads, default=0))
    end = _end(run)
    last = f"the clients' last read was at {clock(last_read)}" if last_read else "the clients performed no reads"
    return [
        f"{line.node} became the leader of term {line.term} at {clock(line.ts)}, but {last}. Keep a workload running "
        "through the election to see whether writes were lost."
        for line in elections(run)
        if line.term > read_term and last_read < line.ts and not (end and end <= line.ts)
    ]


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


def _end(run: Run) -> str:
    """The time from which an election needs no later read, because the run is over.

    That is when the clients finished, if a single command drove the whole run and no fault started later.
    Otherwise, the time at which the cluster started shutting down; "" if a node was still running or was killed.
    """
    clients_end = cover(run).clients_end
    if run.repeat and all(fault.ts < clients_end for fault in run.faults):
        return clients_end
    ends = [_clean_end(log) for log in run.logs]
    return min(ends, default="") if all(ends) else ""


def _clean_end(log: NodeLog) -> str:
    """The time at which the node started shutting down. A leader transfers leadership first."""
    if not log.events or not isinstance(log.events[-1].event, NodeStopped):
        return ""
    last = [(line.ts, line.event) for line in log.events if isinstance(line.event, CoreEvent)][-2:]
    begun = [ts for ts, event in last if isinstance(event, SteppedDown) and event.reason == "transferred"]
    return min([*begun, log.events[-1].ts])
