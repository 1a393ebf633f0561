"""Find the moment at which a majority of the nodes had lost their logs, as pods without a volume do.

Raft tolerates the loss of a minority's disks, also repeatedly, if each node catches up before the next one is lost.
"""

import heapq

import msgspec

from raft_zmq.events import Checkpoint, Event, MembershipChanged, NodeStarted
from raftlab.verdict.facts import Run
from raftlab.verdict.inferences.short_logs import why_short
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.words import in_order, listed

NO_VOLUME = (
    "The data directory is not on a persistent volume (no claim, an emptyDir, or another mount path), or the nodes do "
    "not save their logs."
)


class EmptyMajority(msgspec.Struct, frozen=True):
    """The `starts` of the nodes that were empty at the same time, the latest last.

    `holders` are the other nodes that had applied as many entries as any node.
    """

    starts: list[Line[Event]]
    holders: list[str]

    @property
    def ts(self) -> str:
        return self.starts[-1].ts

    def __str__(self) -> str:
        nodes = listed(in_order(start.node for start in self.starts))
        return f"{nodes} restarted with {'an empty log' if len(self.starts) == 1 else 'empty logs'}"


def empty_majority(run: Run) -> EmptyMajority | None:
    """Return the latest such moment, if there is one."""
    logs = ([*log.earlier_events, *log.events] for log in run.logs)
    lines = list(
        heapq.merge(*logs, key=lambda line: line.ts)
    )  # keeps each node's order, even if its clock was set back
    has_only_new_pods = run.manifest is not None and not any(map(index_held, lines))

    found = None
    surveyed = run.manifest.standings if run.manifest else ()  # also the members that have no log
    voters = {log.node for log in run.logs} | {standing.node for standing in surveyed}
    applied: dict[str, int] = {}
    empty: dict[str, Line[Event]] = {}
    for line in lines:
        voters = _voters(line) or voters
        if index_held(line):
            empty.pop(line.node, None)
            applied[line.node] = line.event.index if has(line, Checkpoint) else applied.get(line.node, 0)
        elif isinstance(line.event, NodeStarted) and (line.node in applied or has_only_new_pods):
            empty[line.node] = line
            if 2 * len(voters & empty.keys()) > len(voters):
                starts = sorted(empty.values(), key=lambda start: start.ts)
                found = EmptyMajority(starts, _holders(run, voters - empty.keys(), applied))

    return found if found and not (run.period and found.ts < run.period.begin) else None


def index_held(line: Line[Event]) -> int:
    """The index of an entry that the node has, according to this line; 0 if it shows none."""
    match line.event:
        case Checkpoint(index=index) | NodeStarted(last_log_index=index):
            return index
        case _:
            return 0


def _voters(line: Line[Event]) -> set[str]:
    """Return the voters if the line reports a configuration, and otherwise an empty set.

    An empty node's initial configuration may be outdated, so it does not count.
    """
    return set(line.event.voters) if has(line, MembershipChanged) and line.event.index else set()


def _holders(run: Run, others: set[str], applied: dict[str, int]) -> list[str]:
    """Return the nodes among `others` that may still have all applied entries.

    A node whose log shows nothing, or ends early, may have all entries.
    """
    highest = max(applied.values(), default=0)
    unknown = {log.node for log in run.logs if why_short(run, log)}
    return in_order(node for node in others if node in unknown or applied.get(node, highest) == highest)
