"""What a run's evidence covers: the time span and the elections."""

from raft_zmq.events import BecameLeader, Event
from raftlab.verdict.facts import Run
from raftlab.verdict.inferences.gaps import cover_node
from raftlab.verdict.parsers.node_events import Line
from raftlab.verdict.times import to_utc
from raftlab.verdict.verdict import Coverage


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
