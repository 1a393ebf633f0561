"""Check that a node restarts with what it had stored, whatever stopped it."""

from collections.abc import Iterator

import msgspec

from raft_zmq.events import (
    BecameCandidate,
    Checkpoint,
    Event,
    NodeStarted,
    NodeStopped,
    StaleDataFound,
    StorageRepaired,
    SyncedEntriesLost,
    VoteGranted,
)
from raftlab.verdict.checks.fault_scenario import is_of_the_scenario, unseen_restarts
from raftlab.verdict.facts import NodeLog, Run
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.verdict import Checked, Violation
from raftlab.verdict.words import clock, counted, violation


class _Stored(msgspec.Struct):
    """The lines that show what a data directory must contain. A node logs entries and votes only after their sync."""

    applied: Line[Checkpoint] | None = None
    vote: Line[Event] | None = None

    def add(self, line: Line[Event]) -> None:
        if has(line, Checkpoint) and (not self.applied or line.event.index > self.applied.event.index):
            self.applied = line
        elif isinstance(line.event, VoteGranted | BecameCandidate):
            self.vote = line


def state_survives_restarts(run: Run) -> Checked | None:
    """Compare what each node loaded with what it had logged before. The simulator checks its own disks instead."""
    restarts = [] if run.simulated else [loss for log in run.logs for loss in _loss_of_each_restart(run, log)]
    missing = list(unseen_restarts(run))
    if not restarts and not missing:
        return None
    return Checked(len(restarts), counted(len(restarts), "restart"), list(filter(None, restarts)), missing)


def is_repaired(run: Run, start: Line[Event]) -> bool:
    """Whether the node noticed that this data directory had lost entries, so that no majority counts it.

    That excuses nothing in the fault scenario, which harms no disk, so the code must have lost them.
    """
    on_disk = (line for line in run.of(Event) if (line.node, line.incarnation) == (start.node, start.incarnation))
    since_start = [line for line in on_disk if line.process >= start.process]
    notices = (line for line in since_start if has(line, SyncedEntriesLost) or has(line, StaleDataFound))
    notice = min(notices, key=lambda line: line.process, default=None)
    if not notice or is_of_the_scenario(run, start):
        return False
    return notice.process == start.process or _is_same_loss(start, notice, since_start)


def _is_same_loss(
    start: Line[Event], notice: Line[SyncedEntriesLost] | Line[StaleDataFound], since_start: list[Line[Event]]
) -> bool:
    """Whether the entries that a later process missed were already missing at this start, and none was added since.

    A node may crash before it notices a loss. But if its log has grown, it has served the cluster with the stale disk.
    """
    loaded = _index_held(start.event)
    has_grown = any(_index_held(line.event) > loaded for line in since_start if line.process <= notice.process)
    return loaded < notice.event.acknowledged_index and not has_grown


def _index_held(event: Event) -> int:
    """The highest index that the disk holds according to this event; 0 if the event does not say."""
    if isinstance(event, NodeStarted | NodeStopped | StaleDataFound | SyncedEntriesLost):
        return event.last_log_index
    return event.index if isinstance(event, Checkpoint) else 0


def _loss_of_each_restart(run: Run, log: NodeLog) -> Iterator[Violation | None]:
    """Yield a violation or None for each restart. Outside the fault scenario, a new disk makes a new server."""
    disks: dict[str, _Stored] = {}  # by incarnation
    last = None
    for line in log.events:
        if has(line, NodeStarted) and last:
            disk = last.incarnation if is_of_the_scenario(run, line) else line.incarnation
            if disk in disks:
                loss = _loss(run, disks[disk], last, line)
                loss = None if loss and is_repaired(run, line) else loss
                yield loss
                if loss:  # later restarts are not blamed for it again
                    del disks[disk]

        if not has(line, StorageRepaired):  # it precedes the start, so its data directory is unknown
            disks.setdefault(line.incarnation, _Stored()).add(line)
            last = line


def _loss(run: Run, stored: _Stored, last: Line[Event], start: Line[NodeStarted]) -> Violation | None:
    if is_of_the_scenario(run, start) and last.process and last.incarnation != start.incarnation:
        return _lost_identity(last, start)
    if stored.applied and stored.applied.event.index > start.event.last_log_index:
        return _lost_entries(stored.applied, start)
    if stored.vote and stored.vote.term == start.term and start.event.voted_for == "":
        return _lost_vote(stored.vote, start)
    return None


def _lost_identity(last: Line[Event], start: Line[NodeStarted]) -> Violation:
    return violation(
        start,
        f"{start.node} restarted with a new data directory.",
        f"Its incarnation was {last.incarnation}, and is now {start.incarnation}.",
        f"Its log now has {counted(start.event.last_log_index, 'entry', 'entries')}.",
        evidence=[last.place],
    )


def _lost_entries(applied: Line[Checkpoint], start: Line[NodeStarted]) -> Violation:
    return violation(
        start,
        f"{start.node} restarted with a log that ends at entry {start.event.last_log_index}.",
        f"It had applied entry {applied.event.index} at {clock(applied.ts)}.",
        index=applied.event.index,
        evidence=[applied.place],
    )


def _lost_vote(vote: Line[Event], start: Line[NodeStarted]) -> Violation:
    return violation(
        start,
        f"{start.node} restarted without its vote in term {start.term}, so it could vote again.",
        f"It had voted at {clock(vote.ts)}.",
        evidence=[vote.place],
    )
