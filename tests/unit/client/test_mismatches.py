"""A node with different keys cannot respond, so only its peers can tell it from a node that is down."""

import msgspec

from raft_zmq.client.config import Endpoint
from raft_zmq.client.leader import ClusterView
from raft_zmq.client.mismatches import mismatches
from tests.unit.node_status import STATUS


def test_only_the_node_with_different_keys_is_a_mismatch():
    view = ClusterView([Endpoint("", "service:1"), Endpoint("n2", "b:1"), Endpoint("n3", "c:1")])
    view.surveyed = {"service:1": msgspec.structs.replace(STATUS, other_keys=("n2",)), "b:1": None, "c:1": None}
    problems = mismatches(view)
    assert list(problems) == ["n2"]
    assert "`cluster.secret`" in problems["n2"]
