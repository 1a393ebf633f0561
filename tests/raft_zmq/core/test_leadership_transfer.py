"""Leadership transfer (thesis 3.10)."""

import pytest

from raft_zmq.core import inputs
from raft_zmq.core.interface import Role
from raft_zmq.core.messages import AppendEntries, InstallSnapshot, TimeoutNow
from raft_zmq.core.ready import Rejected, TransferDone
from tests.raft_zmq.core.raft_group import Group, Machine
from tests.raft_zmq.core.raft_server import (
    ELECTION_TIMEOUT_S,
    HEARTBEAT_INTERVAL_S,
    Server,
    append,
    ask_vote,
    change,
    leader,
    members,
)

TICKET = 5
THREE = ("n1", "n2", "n3")


def transfer(server: Server, target: str, ticket: int = TICKET) -> None:
    server.step(inputs.TransferLeadership(ticket, target))


def led_group(**options: object) -> tuple[Group, Machine]:
    group = Group("n1", "n2", "n3", **options)
    return group, group.elect("n1")


def test_transfer_to_an_up_to_date_server():
    """transfer to an up-to-date node: told at once, elected in spite of the others' leader (rule 11)"""
    group, old = led_group()
    begun_s = group.now_s
    group.step("n1", inputs.TransferLeadership(TICKET, "n2"))
    group.run_until(lambda: group["n2"].role is Role.LEADER)
    assert group.now_s - begun_s < ELECTION_TIMEOUT_S[0], "no election timeout is waited for"
    group.await_agreement()
    assert old.transfers == [TransferDone(TICKET, "n2")]
    assert old.role is Role.FOLLOWER


def test_transfer_waits_for_a_slow_server():
    """transfer to a slow node: told once its log equals the leader's"""
    server = leader()
    server.propose(b"x", b"y")
    transfer(server, "n2")
    assert server.sent_to("n2", TimeoutNow) == []
    server.acknowledge("n2", 2, read_token=1)
    assert server.sent_to("n2", TimeoutNow) == []
    server.acknowledge("n2", 3, read_token=1)
    server.acknowledge("n2", 3, read_token=1)
    assert server.sent_to("n2", TimeoutNow) == [TimeoutNow(term=1)], "told once"


def test_transfer_to_a_snapshotting_server():
    """transfer to a snapshotting node: it leads once it has the snapshot and the entries after it"""
    group, leader_ = led_group(trailing_entries=0)
    group.isolate("n3")
    group.propose(*(b"%d" % number for number in range(30)))
    group.await_agreement("n1", "n2")
    leader_.take_snapshot()
    group.propose(b"after the snapshot")
    group.await_agreement("n1", "n2")
    group.heal()
    group.run_until(lambda: any(isinstance(message, InstallSnapshot) for _, _, message in group.delivered))
    group.step("n1", inputs.TransferLeadership(TICKET, "n3"))
    assert group["n3"].role is not Role.LEADER
    group.run_until(lambda: group["n3"].role is Role.LEADER, limit_s=ELECTION_TIMEOUT_S[1])
    group.await_agreement()
    assert leader_.transfers == [TransferDone(TICKET, "n3")]
    assert len(group["n3"].commands()) == 31


@pytest.mark.parametrize(("voters", "target"), [(THREE, "n4"), (THREE, "n9"), (("n1",), "")])
def test_transfer_needs_another_voter(voters, target):
    """transfer to a removed node, to a learner (thesis 3.10), and in a cluster of one"""
    server = leader(voters, learners=("n4",))
    transfer(server, target)
    assert [(rejection.ticket, rejection.reason) for rejection in server.rejected] == [(TICKET, "invalid")]
    assert target in server.rejected[0].detail
    server.propose(b"x")
    assert server.accepted, "it goes on leading"


def test_transfer_to_an_unreachable_server_is_given_up():
    """transfer to an unreachable node: after an election timeout the leader takes proposals again"""
    group, leader_ = led_group()
    group.isolate("n3")
    group.propose(b"x")
    group.step("n1", inputs.TransferLeadership(TICKET, "n3"))
    group.run(ELECTION_TIMEOUT_S[1] - 0.01)
    assert leader_.transfers == []
    group.run(0.02)
    assert leader_.transfers == [TransferDone(TICKET, "")]
    group.propose(b"y")
    group.await_agreement("n1", "n2")
    assert leader_.role is Role.LEADER
    assert leader_.commands() == [b"x", b"y"]


def test_transfer_with_proposals_in_flight():
    """transfer with proposals in flight: those before it are kept, new ones are rejected without a trace"""
    group, old = led_group()
    group.propose(b"in flight 1", b"in flight 2")
    group.step("n1", inputs.TransferLeadership(TICKET, "n2"))
    group.step("n1", inputs.Propose(7, [b"too late"]))
    assert [(rejection.ticket, rejection.reason) for rejection in old.rejected] == [(7, "transferring")]
    group.await_leader("n2")
    group.await_agreement()
    assert [server.commands() for server in group.servers.values()] == [[b"in flight 1", b"in flight 2"]] * 3


def test_a_second_transfer_during_the_first():
    """a second transfer during the first: rejected, and the first goes on"""
    group, old = led_group()
    group.isolate("n3")
    group.propose(b"x")
    group.step("n1", inputs.TransferLeadership(TICKET, "n3"))
    group.step("n1", inputs.TransferLeadership(TICKET + 1, "n2"))
    assert [(rejection.ticket, rejection.reason) for rejection in old.rejected] == [(TICKET + 1, "transferring")]
    group.heal()
    group.run_until(lambda: bool(old.transfers))
    assert old.transfers == [TransferDone(TICKET, "n3")]


def test_no_membership_change_begins_during_a_transfer():
    """rule 12 and thesis 3.10: no new entries while leadership is handed over"""
    server = leader()
    server.propose(b"x")
    transfer(server, "n2")
    server.step(inputs.ChangeMembership(6, members("n1", "n2"), ()))
    assert [(rejection.ticket, rejection.reason) for rejection in server.rejected] == [(6, "transferring")]


def test_transfer_to_oneself_is_done_at_once():
    server = leader()
    transfer(server, "n1")
    assert server.transfers == [TransferDone(TICKET, "n1")]
    server.propose(b"x")
    assert server.accepted


def test_transfer_prefers_the_most_up_to_date_voter():
    """thesis 3.10"""
    server = leader(learners=("n4",))
    server.propose(b"x")
    server.acknowledge("n4")
    server.acknowledge("n3")
    transfer(server, "")
    server.acknowledge("n3")
    assert not server.sent_to("n3", TimeoutNow), "this reply may be old"
    server.acknowledge("n3", read_token=1)
    assert server.sent_to("n3", TimeoutNow)


def test_follower_names_the_leader():
    server = Server(term=1)
    server.receive("n2", append(1))
    transfer(server, "n3")
    server.read()
    assert [rejection.reason for rejection in server.rejected] == ["not_leader"] * 2
    assert server.raft.status().leader_id == "n2"


@pytest.mark.parametrize(("node_id", "term"), [("n4", 1), ("n1", 0)], ids=["learner", "old leader"])
def test_timeout_now_may_be_ignored(node_id, term):
    """thesis 3.10, rule 8"""
    server = Server(node_id, learners=("n4",), term=1)
    server.receive("n2", TimeoutNow(term=term))
    assert (server.role, server.term) == (Role.FOLLOWER, 1)


def test_transfer_result_names_the_new_leader():
    """thesis 3.10: stepping down says only that somebody else tries"""
    server = leader()
    transfer(server, "n2")
    server.receive("n2", ask_vote(2, last=(1, 1), transfer=True))
    assert (server.role, server.transfers) == (Role.FOLLOWER, [])
    server.receive("n3", append(3))
    assert server.transfers == [TransferDone(TICKET, "n3")], "it was another, and that is what is told"


@pytest.mark.parametrize("condition", [{"disk_full": True}, {"backlog_full": True}, {"installing": True}])
def test_a_target_is_told_only_when_it_can_take_entries(condition):
    """rule 38"""
    server = leader()
    transfer(server, "n2")
    server.acknowledge("n2", read_token=1, **condition)
    server.acknowledge("n3", read_token=1)
    assert [to for to, message in server.sent if isinstance(message, TimeoutNow)] == []

    server.acknowledge("n2", read_token=1)
    assert server.sent_to("n2", TimeoutNow)


def test_each_transfer_needs_a_new_reply_of_its_target():
    """A paused target would get TimeoutNow after the transfer was given up, and depose the leader."""
    server = leader()
    server.read()
    transfer(server, "n2")

    server.acknowledge("n2", read_token=1)
    assert not server.sent_to("n2", TimeoutNow)

    server.acknowledge("n2", read_token=server.sent_to("n2", AppendEntries)[-1].read_token)
    assert server.sent_to("n2", TimeoutNow)


def test_a_transfer_chooses_no_silent_voter():
    server = leader()
    server.wait(2 * ELECTION_TIMEOUT_S[1])
    transfer(server, "")
    assert "no other responsive voter" in server.rejected[0].detail

    server.acknowledge("n2")
    transfer(server, "")
    assert server.raft.state.transfer.target == "n2"


def test_a_follower_rejects_a_transfer_by_its_ticket():
    server = Server()
    transfer(server, "n2")
    assert server.rejected == [Rejected(TICKET, "not_leader")]


def test_timeout_now_is_stale_after_the_election_timeout():
    server = Server(term=1)
    server.step_at(ELECTION_TIMEOUT_S[0], inputs.Received("n2", "disk", TimeoutNow(term=1)))
    assert server.role is Role.FOLLOWER


def test_no_learner_is_promoted_during_a_transfer():
    server = leader()
    change(server, members(*THREE), members("n4"))
    server.acknowledge("n2")
    server.acknowledge("n4")

    transfer(server, "n3")
    server.wait(HEARTBEAT_INTERVAL_S)

    assert not server.raft.state.membership.joint


def test_a_transfer_ends_at_its_deadline_even_between_heartbeats():
    server = leader(heartbeat_interval_s=0.75)
    transfer(server, "n2")
    server.wait(ELECTION_TIMEOUT_S[1])
    assert server.transfers == [TransferDone(TICKET, "")]
