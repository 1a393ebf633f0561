"""Ask the nodes how they stand. That writes nothing, needs no key, and works with any state machine."""

from collections.abc import Callable

import msgspec

from raft_zmq.waiting import wait
from raft_zmq.wire.client_messages import NodeStatus
from raftlab.verdict.parsers.standing import DELETED_DATA, FULL_DISK, FULL_MEMORY, Standing, working_leaders

RESPONSE_S = 3  # as for the liveness probe
ELECTION_S = 5.0  # ten times the default election timeout
_RETRY_S = 0.5


def after_any_election(ask: Callable[[], list[Standing]]) -> list[Standing]:
    """Ask until the cluster works, or until an election would have ended. Returns the last answers."""
    return wait(ask, ELECTION_S, _RETRY_S, until=lambda standings: not _may_elect(standings))


def _may_elect(standings: list[Standing]) -> bool:
    return len(working_leaders(standings)) != 1 and any(node.state != "down" for node in standings)


def standing_in(response: str | bytes) -> Standing | None:
    """Read a response to GET /status; None if it is something else, as while a node restores its data."""
    try:
        status = msgspec.json.decode(response, type=NodeStatus)
    except msgspec.DecodeError:
        return None

    return Standing(
        node=status.node_id,
        state="running",
        term=status.term,
        leader=status.leader_id,
        voters=status.voters,
        outgoing=status.outgoing,
        learners=status.learners,
        unheard=frozenset(peer.node_id for peer in status.peers if not peer.active),
        obstacle=_obstacle(status),
    )


def _obstacle(status: NodeStatus) -> str:
    if status.outdated:
        return "data from before a recovery"
    if status.memory == "full":
        return FULL_MEMORY
    return {"full": FULL_DISK, "deleted": DELETED_DATA}.get(status.disk, "")
