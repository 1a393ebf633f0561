"""A node with different keys cannot respond, so only its peers can tell it from a node that is down."""

import msgspec
import pytest

from raft_zmq.client.config import Endpoint
from raft_zmq.client.leader import ClusterView
from raft_zmq.client.mismatches import mismatches
from tests.raft_zmq.node_status import STATUS


def test_only_the_node_with_different_keys_is_a_mismatch():
    view = ClusterView([Endpoint("", "service:1"), Endpoint("n2", "b:1"), Endpoint("n3", "c:1")])
    view.surveyed = {"service:1": msgspec.structs.replace(STATUS, other_keys=("n2",)), "b:1": None, "c:1": None}
    problems = mismatches(view)
    assert list(problems) == ["n2"]
    assert "`cluster.secret`" in problems["n2"]


@pytest.mark.parametrize(("entries", "may_start_anew"), [(0, True), (1, False)])
def test_misnamed_node_is_not_told_to_abandon_its_data(entries, may_start_anew):
    view = ClusterView([Endpoint("n2", "b:1")])
    view.surveyed = {"b:1": msgspec.structs.replace(STATUS, node_id="n3", last_log_index=entries)}

    assert ("new data directory" in mismatches(view)["n2"]) == may_start_anew
