"""The cluster's members over time."""

from raft_zmq.events import MembershipChanged
from raftlab.checker.facts import Run
from raftlab.checker.formats.node_events import Line


def configurations(run: Run) -> list[Line[MembershipChanged]]:
    """The first line about each configuration, in the order of the Raft log. A node that catches up repeats them."""
    first: dict[int, Line[MembershipChanged]] = {}
    for line in sorted(run.of(MembershipChanged), key=lambda line: line.ts):
        first.setdefault(line.event.index, line)
    return [first[index] for index in sorted(first)]


def members_of(configuration: MembershipChanged) -> set[str]:
    return {*configuration.voters, *configuration.outgoing, *configuration.learners}


def removal(run: Run, node: str) -> Line[MembershipChanged] | None:
    """The configuration since which the node has not been a member; None if it is one."""
    since = None
    for line in reversed(configurations(run)):
        if node in members_of(line.event):
            break
        since = line
    return since
