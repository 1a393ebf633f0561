"""A revocation in one node's list reaches the log, and every node that has the entry refuses the client."""

from unittest.mock import Mock

import pytest

from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.keys import key_folder
from raft_zmq.keys.pairs import NODE, ClientRole
from raft_zmq.node.revocations import RETRY_S, Revocations
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire import client_messages as wire
from raft_zmq.wire.commands import Get, Put, Revoke
from raft_zmq.wire.descriptions import describe
from raft_zmq.wire.node_messages import RevokeRequest
from tests.raft_zmq.core.raft_server import append
from tests.raft_zmq.requests.serving_node import Node, encode, leading_node
from tests.raft_zmq.state_machine.applied_log import AppliedLog

REVOCATION = encode(Revoke(("client",)))  # the name of the client in `Node.submit`


@pytest.fixture
def start(tmp_path):
    """Give a node its keys. Its `revocations` then see its entries, as in the node's loop."""

    def start(node, role):
        key_folder.generate(tmp_path, {"client": role})
        node.keys, node.network, node.log = key_folder.KeyRing(tmp_path), Mock(), Mock()
        node.revocations = Revocations(node.keys, node.raft, node.replica, node.requests, node.network, node.log)
        gather = node.gather
        node.gather = lambda ready: (node.revocations.enforce(ready.entries), gather(ready))
        return node

    return start


def check(node):
    node.revocations.check(node.now_s, node.raft.status())
    node.work()


def revocations_in_log(node):
    return [entry for entry in node.raft.log.entries(1, node.raft.log.last_index) if entry.data == REVOCATION]


def kinds(responses):
    return {response.request_id: getattr(response, "kind", "done") for response in responses}


def test_leader_records_a_revocation_once(start):
    node = start(leading_node(), ClientRole.NONE)
    check(node)
    check(node)
    assert node.revocations.status() == wire.RevokedClients(unrecorded=("client",))
    node.replicate()
    node.now_s += RETRY_S
    check(node)
    assert len(revocations_in_log(node)) == 1
    assert node.revocations.status() == wire.RevokedClients(recorded=("client",))


def test_nothing_is_recorded_until_the_upgrade_is_final(start):
    node = start(leading_node(version=3), ClientRole.NONE)
    check(node)
    assert not revocations_in_log(node)


def test_follower_asks_the_leader_until_the_revocation_is_recorded(start):
    node = start(Node(), ClientRole.NONE)
    node.receive("n2", append(1, (1, 1)))
    for _ in range(2):
        check(node)
        node.now_s += RETRY_S
    assert [call.args for call in node.network.to_peer.mock_calls] == [("n2", RevokeRequest(("client",)))] * 2


@pytest.mark.parametrize(("cluster", "recorded"), [("b", 1), ("another", 0)])
def test_leader_with_an_old_list_records_what_its_cluster_asks_for(start, cluster, recorded):
    node = start(leading_node(), ClientRole.ADMIN)
    node.revocations.receive(RevokeRequest(("client",)), cluster)
    check(node)
    assert len(revocations_in_log(node)) == recorded


def test_requests_that_overlap_the_revocation(start):
    """Only a write that precedes it in the log succeeds. The other client's queued writes keep their order."""
    node = start(leading_node(), ClientRole.ADMIN)
    node.call(wire.Watch(101, b"", node.replica.last_applied, 5.0))
    node.submit(logged := node.write(Put(b"a", b"")), wire.Read(102, encode(Get(b"a"))))
    queued, *others = (node.write(Put(b"b", b"%d" % number)) for number in range(4))
    node.requests.receive([(b"client", "client", [queued, wire.Transfer(103)]), (b"other", "other", others)], 0.0)

    node.propose(REVOCATION, ticket=0)
    responses = node.call(relayed := node.write(Put(b"c", b"")), wire.Status(104))

    refused = (queued.request_id, relayed.request_id, 101, 102, 103, 104)
    assert kinds(responses) == {logged.request_id: "done", **dict.fromkeys(refused, "not_allowed")}
    assert node.replica.query(encode(Get(b"b"))) == encode([b"3", None])
    assert node.responses.admission.pending == 0


@pytest.mark.parametrize(("version", "refused"), [(4, {"client"}), (2, set())])
def test_starting_node_enforces_an_entry_that_it_has_not_applied(start, version, refused):
    """In version 2, a client could have sent these bytes."""
    node = Node(version=version)
    node.receive("n2", append(1, (1, 1), [Entry(2, 1, EntryKind.COMMAND, REVOCATION)]))
    assert start(node, ClientRole.ADMIN).keys.revoked == refused


def test_reused_name_is_reported_once(start):
    node = start(leading_node(), ClientRole.ADMIN)
    node.propose(REVOCATION, ticket=0)
    node.replicate()
    check(node)
    check(node)
    (call,) = node.log.message.mock_calls
    assert "still gives a role to client. That name has been revoked and cannot be used again." in call.args[1]
    assert node.revocations.status().still_listed == ("client",)


def test_client_cannot_revoke():
    assert kinds(leading_node().call(wire.Write(1, REVOCATION))) == {1: "invalid"}


def test_key_of_the_nodes_cannot_be_revoked(tmp_path):
    key_folder.generate(tmp_path, {})
    (tmp_path / "clients.yaml").write_text(f"node: {{role: none}}\n{NODE.name}: {{role: none}}\n")
    assert NODE.name not in key_folder.load_node_keys(tmp_path).revoked


def test_snapshot_keeps_revocations():
    log, restored = AppliedLog(), Replica(KeyValueStore())
    log.add(Revoke(("a",)))
    log.add(Revoke(("b",)))
    restored.restore(log.replica.snapshot())
    assert restored.revoked == {"a", "b"}


def test_log_shows_the_names():
    assert describe(encode(Revoke(("a", "b")))) == "revoke a, b"
