"""Compare what the last survey found at each address with what the client's configuration expects there."""

from raft_zmq.client.config import Endpoint
from raft_zmq.client.leader import CANNOT_CONNECT, ClusterView
from raft_zmq.errors import SAME_KEYS


def mismatches(view: ClusterView) -> dict[str, str]:
    """Explain the endpoints at which a node is running with unexpected settings, by node ID or else by address."""
    found = {endpoint.node_id or endpoint.address: _mismatch(view, endpoint) for endpoint in view.endpoints}
    return {name: problem for name, problem in found.items() if problem}


def _mismatch(view: ClusterView, endpoint: Endpoint) -> str:
    status = view.surveyed.get(endpoint.address)
    if status is None:
        return _rejection(view, endpoint)
    if endpoint.node_id in ("", status.node_id):
        return ""
    found = f"{endpoint} responds as {status.node_id}."
    if status.last_log_index:
        return f"{found} Check this address and that node's `node_id`."
    return f"{found} Correct this address, or restart it with `node_id: {endpoint.node_id}` and a new data directory."


def _rejection(view: ClusterView, endpoint: Endpoint) -> str:
    """Explain a missing status. A node with different keys cannot respond, but its peers notice it."""
    statuses = [status for status in view.surveyed.values() if status]
    reason = view.rejection_by(endpoint.address)
    if reason.startswith(CANNOT_CONNECT):
        return f"{endpoint}: {reason}."
    if reason:
        problem, _, _ = reason.partition(". ")  # its advice blames the client, although other nodes may accept it
        return f"{endpoint}: {problem}. Compare its ports, keys and `cluster_id` with the client's."
    if any(endpoint.node_id in status.other_keys for status in statuses):
        return f"{endpoint} has mismatched keys. {SAME_KEYS}."
    return ""


def misnamed(view: ClusterView) -> set[str]:
    """Return the IDs of the nodes that respond only at another node's address."""
    responses = [(endpoint.node_id, view.surveyed.get(endpoint.address)) for endpoint in view.endpoints]
    names = [(expected, status.node_id) for expected, status in responses if expected and status]
    return {found for _, found in names if (found, found) not in names}


def left_out(view: ClusterView, leader_id: str) -> list[str]:
    """Return the correctly named nodes that respond, but are not members of the leader's cluster."""
    statuses = [status for status in view.surveyed.values() if status]
    leader = next(status for status in statuses if (status.node_id, status.role) == (leader_id, "leader"))
    return sorted({status.node_id for status in statuses} - {*leader.every_voter(), *leader.learners, *misnamed(view)})
