"""Admin requests go through the core, and get a response when their change is complete."""

import msgspec
import pytest

from raft_zmq.core import inputs
from raft_zmq.core import membership as memberships
from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.requests.administration import BOOTSTRAP_ID_BYTES
from raft_zmq.requests.responses import RETRY_AFTER_S
from raft_zmq.wire.client_messages import BootstrapCluster, Busy, ChangeMembers, Done, Rejected, Transfer, Unknown
from raft_zmq.wire.commands import Put
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION
from tests.raft_zmq.core.raft_server import ELECTION_TIMEOUT_S, append, members, names
from tests.raft_zmq.requests.serving_node import Node, encode, leading_node


def test_a_new_cluster_gets_a_random_id_and_the_newest_protocol():
    node = Node()
    node.requests.receive([(b"client", "client", [BootstrapCluster(1)])], 0.0)
    assert node.requests.has_work

    (item,) = node.requests.begin_turn()
    assert item == inputs.Bootstrap(item.ticket, "00" * BOOTSTRAP_ID_BYTES, NODE_PROTOCOL_VERSION)


def test_the_client_learns_why_the_core_rejected_its_request():
    node = Node()
    node.submit(BootstrapCluster(1))
    assert node.take_responses() == [Rejected(1, "already_formed", node.rejected[0].detail)]


def test_one_change_adds_promotes_and_removes_members():
    node = leading_node(learners=("n4", "n5", "n6"))
    node.submit(ChangeMembers(1, add=(Member("n7"),), promote=("n4",), remove=("n3", "n5")))
    assert names(node.raft.status().membership) == ("n1 n2 n4", "n1 n2 n3", "n6 n7")


@pytest.mark.parametrize(
    "change",
    [{"promote": ("n8", "n9")}, {"remove": ("n8", "n9")}, {"add": (Member("n2"), Member("n3"))}],
    ids=["promote", "remove", "add"],
)
def test_a_change_with_the_wrong_members_names_them(change):
    node = leading_node()
    (response,) = node.call(ChangeMembers(1, **change))

    assert response.kind == "invalid"
    assert ("n2, n3" if "add" in change else "n8, n9") in response.message


def test_a_change_is_done_when_its_final_configuration_is_committed():
    """§6: the joint configuration is not enough"""
    node = leading_node()
    node.submit(ChangeMembers(1, remove=("n3",)))

    node.acknowledge("n2")
    assert node.take_responses() == []

    node.acknowledge("n2")
    assert node.take_responses() == [Done(1, encode(None))]


def test_a_change_of_learners_is_done_with_its_own_entry():
    node = leading_node()
    assert node.call(ChangeMembers(1, add=(Member("n4"),))) == [Done(1, encode(None))]


@pytest.mark.parametrize(("term_offset", "response"), [(0, Done), (1, Unknown)], ids=["own", "of the next leader"])
def test_a_change_that_is_committed_but_not_applied_survives_the_leadership(term_offset, response):
    """A leader that removes itself steps down before it applies the change. A write can be retried instead."""
    node = leading_node()
    node.submit(node.write(Put(b"key", b"value")), ChangeMembers(7, add=(Member("n4"),)))
    final = memberships.encode(Membership(members("n2", "n3")))

    node.requests.leadership_lost(
        [Entry(node.raft.log.last_index, node.term + term_offset, EntryKind.CONFIGURATION, final)]
    )

    assert {found.request_id: type(found) for found in node.take_responses()} == {1: Unknown, 7: response}


def test_a_transfer_responds_with_the_new_leader():
    node = leading_node()
    assert node.call(Transfer(1, "n2")) == []
    assert node.raft.state.transfer.target == "n2"

    node.receive("n2", append(node.term + 1))
    (done,) = node.take_responses()
    assert msgspec.msgpack.decode(done.body) == "n2"


def test_a_transfer_that_times_out_is_rejected():
    node = leading_node()
    node.submit(Transfer(1, "n2"))
    node.wait(ELECTION_TIMEOUT_S[1])

    (response,) = node.take_responses()
    assert response.kind == "not_ready"
    assert "did not become leader" in response.message


def test_a_write_during_a_transfer_is_retried_soon():
    node = leading_node()
    node.submit(Transfer(7, "n2"))
    assert node.call(node.write(Put(b"key", b"value"))) == [Busy(1, RETRY_AFTER_S)]
