"""Find the node that a command names."""

from raft_zmq.client.client import RaftClient
from raft_zmq.client.survey import surveys_until_one_responds


def find_address(client: RaftClient, node: str) -> str:
    """Like `client.address_of`, but an ID is unknown only once a node has responded, or after the timeout."""
    is_id = node and ":" not in node
    if is_id and not client.engine.view.resolve(node, ""):
        *_, members = surveys_until_one_responds(client.engine, client.timeout_s)
        node = next((member.address for member in members if member.node_id == node), node)
    return client.address_of(node)
