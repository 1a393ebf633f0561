"""What the node does when its core reports an event."""

from raft_zmq import events
from raft_zmq.errors import StorageError
from raft_zmq.node.announcements import Announcements
from raft_zmq.node.maintenance import Maintenance
from raft_zmq.node.parts import Parts
from raft_zmq.storage.errors import RestartError


def react_to(event: events.CoreEvent, parts: Parts, announcements: Announcements, maintenance: Maintenance) -> None:
    """Update the node's components after an event from the core, such as a change of role or membership.

    Raises RestartError or StorageError if the node must not continue with its data.
    """
    if isinstance(event, events.MembershipChanged):
        core = parts.raft.status()
        parts.network.reach(core.membership, [follower.node_id for follower in core.followers])
        announcements.report_waiting()
    elif isinstance(event, events.SteppedDown):
        parts.requests.leadership_lost(parts.backlog)
    elif isinstance(event, events.BecameCandidate):
        parts.measures.counters.elections += 1
    elif isinstance(event, events.BecameLeader):
        maintenance.start_clock(parts.raft.status().term)
    elif isinstance(event, events.SyncedEntriesLost):
        parts.storage.discard()
        raise RestartError(
            f"data_dir {parts.settings.data_dir} holds entries up to {event.last_log_index}, but this node has "
            f"acknowledged entries up to {event.acknowledged_index}: the disk lost them, or it is a stale copy. "
            "Restart the node, and it will rejoin with an empty data directory."
        )
    elif isinstance(event, events.CommittedEntryConflict):
        raise StorageError(
            f"data_dir {parts.settings.data_dir} holds committed entry {event.index}, but the leader has a different "
            f"entry, from term {event.leader_term}, at that index. Unless this Raft has a bug, another node was "
            "started from a stale copy of its data. Stop writing, and keep a copy of all data directories."
        )
