"""An empty disk never returns with its old identity (rule 15)."""

import pytest

from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.stored import Stored
from raft_zmq.events import PeerReincarnated
from tests.raft_zmq.core.raft_group import Group
from tests.raft_zmq.core.raft_server import Server, append_reply, leader, members, names, patient

THREE = ("n1", "n2", "n3")


def test_reply_from_another_disk_commits_nothing():
    server = Server(voters=("n1", "n2", "n3", "n4", "n5"))
    server.become_leader(votes=("n2", "n3"))
    for follower in ("n2", "n3"):
        server.receive(follower, append_reply(1, 1), disk="another disk")
    assert server.commit_index == 0
    server.acknowledge("n4")
    assert server.commit_index == 0
    server.acknowledge("n5")
    assert server.commit_index == 1


def test_late_reply_does_not_bring_an_old_disk_back():
    """Otherwise the leader would demote a healthy voter, while the cluster may need its vote."""
    server = leader()

    def reply(disk: str, request: int) -> str:
        server.receive("n2", append_reply(1, 1, read_token=request), disk=disk)
        return server.raft.state.progress["n2"].incarnation

    old = server.raft.state.progress["n2"].incarnation
    reply("new disk", 0)
    newest = server.raft.state.read_token
    assert reply("new disk", newest) == "new disk"
    assert reply(old, newest) == "new disk"
    assert reply(old, server.raft.state.read_token) == old  # somebody put it back


def test_new_disk_loses_its_vote_at_once():
    """Until then, the cluster may not tolerate another failure."""
    server = leader()
    for _ in range(2):
        server.receive("n2", append_reply(1, 1, read_token=server.raft.state.read_token), disk="new disk")
    server.wait(0.0)
    assert names(server.raft.state.membership) == ("n1 n3", "n1 n2 n3", "n2")


@pytest.mark.parametrize("wiped", ["n2", "n1"])
def test_wiped_server_returns_as_learner_and_is_promoted(wiped):
    """This applies to a follower and to the leader."""
    group = Group(*THREE)
    group.elect("n1")
    group.propose(b"before")
    group.await_agreement()
    group.stop(wiped)
    group.await_leader(*(set(THREE) - {wiped}))
    group.start(wiped, incarnation="new disk")
    server = group[wiped]

    def promoted() -> bool:
        return server.raft.state.may_vote() and not server.raft.state.membership.joint

    group.run_until(promoted)
    (event,) = [event for event in group.leader().events if isinstance(event, PeerReincarnated)]
    assert (event.recorded, event.found) == (f"disk-of-{wiped}", "new disk")
    assert server.raft.state.membership.member(wiped) == Member(wiped, incarnation="new disk")
    group.propose(b"after")
    group.await_agreement()
    assert server.commands() == [b"before", b"after"]
    group.stop(next(iter(set(THREE) - {wiped})))
    group.await_leader()
    group.propose(b"with its vote")
    group.run_until(lambda: server.commands()[-1] == b"with its vote")


def test_wiped_majority_elects_no_leader():
    """Only the third server still has the acknowledged entry."""
    group = Group(*THREE)
    group.elect("n1")
    group.isolate("n3")
    group.propose(b"acknowledged")
    group.await_agreement("n1", "n2")
    group.stop("n2")
    group.stop("n1")
    group.heal()
    for node_id in ("n1", "n2"):
        group.start(node_id, incarnation=f"new disk of {node_id}")
    group.run(60.0)
    assert group.leader() is None


def test_a_voter_that_was_promoted_by_hand_returns_by_itself_with_a_new_disk():
    server = Server(stored=Stored(snapshot_membership=Membership((*members("n1", "n2"), *patient("n3")))))
    server.become_leader()
    server.acknowledge("n2")

    server.receive("n3", append_reply(1, 0), disk="new disk")
    server.wait(0.0)

    assert server.raft.state.membership.learners == (Member("n3", incarnation="new disk", auto_promote=True),)
