"""The survey asks all nodes, starting with the known ones."""

import msgspec
import pytest

from raft_zmq.client.client import RaftClient
from raft_zmq.errors import SettingsError
from raft_zmq.wire.client_messages import Done
from tests.raft_zmq.client.fake_nodes import FakeNode, config, status
from tests.support.waiting import TIMEOUT_S


@pytest.fixture
def nodes(nodes: list[FakeNode]) -> list[FakeNode]:
    """Each node names all three."""
    addresses = {node.node_id: node.address for node in nodes}
    for node in nodes:
        own = msgspec.structs.replace(status(node.node_id, leader=nodes[0]), client_addresses=addresses)
        node.responder = lambda request, own=own: Done(request.request_id, msgspec.msgpack.encode(own))
    return nodes


def test_one_known_node_leads_to_all(nodes, connect):
    found = connect(nodes[1]).survey(timeout_s=TIMEOUT_S)
    assert [(node.node_id, node.address) for node in found] == [(node.node_id, node.address) for node in nodes]


def test_unnamed_service_is_not_listed_as_a_node(nodes):
    service = config(nodes[1])
    endpoint = msgspec.structs.replace(service.endpoints[0], node_id="")
    with RaftClient(msgspec.structs.replace(service, endpoints=(endpoint,))) as client:
        assert [found.node_id for found in client.survey(timeout_s=TIMEOUT_S)] == ["a", "b", "c"]


def test_silent_node_has_no_status(nodes, connect):
    nodes[2].responder = lambda request: None
    client = connect(nodes[0])
    assert [found.status is None for found in client.survey()] == [False, False, True]


def test_node_with_an_old_configuration_hides_no_member(nodes, connect):
    """Its log may lack the newest entries, for example on a full disk."""
    old = msgspec.structs.replace(status("b", leader=nodes[0]), client_addresses={"b": nodes[1].address})
    nodes[1].responder = lambda request: Done(request.request_id, msgspec.msgpack.encode(old))
    assert [found.node_id for found in connect(*nodes[:2]).survey(timeout_s=TIMEOUT_S)] == ["a", "b", "c"]


def test_node_is_found_by_id_or_address(nodes, connect):
    client = connect(nodes[0])
    assert client.address_of("b", timeout_s=TIMEOUT_S) == nodes[1].address
    assert client.address_of("10.0.0.1:99") == "10.0.0.1:99"
    with pytest.raises(SettingsError, match=r"Unknown node 'z'. Use host:port or one of a, b, c"):
        client.address_of("z", timeout_s=TIMEOUT_S)
