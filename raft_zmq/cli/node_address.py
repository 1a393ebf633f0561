"""Find the node that a command names."""

from raft_zmq.client.client import RaftClient
from raft_zmq.client.survey import surveys_until_one_responds


def find_address(client: RaftClient, node: str) -> str:
    """The address of a node, which is given by its ID or address, or is "" for the leader.

    The client's configuration may lack an ID. A cluster that is starting responds late, so wait for its members.
    """
    is_id = node and ":" not in node
    if is_id and not client.engine.view.resolve(node, ""):
        *_earlier, members = surveys_until_one_responds(client.engine, client.timeout_s)
        node = next((member.address for member in members if member.node_id == node), node)
    return client.address_of(node)
