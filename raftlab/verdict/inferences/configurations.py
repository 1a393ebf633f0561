"""The cluster's members over time."""

from raft_zmq.events import LogTruncated, MembershipChanged
from raftlab.verdict.facts import NodeLog, Run
from raftlab.verdict.parsers.node_events import Line, has


def configurations(run: Run) -> list[Line[MembershipChanged]]:
    """The first line about each configuration, in the order of the Raft log. A node that catches up repeats them."""
    first: dict[int, Line[MembershipChanged]] = {}
    kept = [line for log in run.logs for line in _not_deleted(log)]
    for line in sorted(kept, key=lambda line: line.ts):
        first.setdefault(line.event.index, line)
    return [first[index] for index in sorted(first)]


def _not_deleted(log: NodeLog) -> list[Line[MembershipChanged]]:
    """Return the node's configuration changes, except those whose entries it later deleted.

    A configuration counts once it is appended, and is rolled back with its entry (§6).
    """
    kept = []
    for line in log.events:
        if has(line, MembershipChanged):
            kept.append(line)
        elif has(line, LogTruncated):
            kept = [earlier for earlier in kept if earlier.event.index < line.event.first_index]
    return kept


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
