"""Learners (thesis 4.2.1): servers that receive the log but have no vote, and their promotion."""

from raft_zmq.core.interface import Role
from raft_zmq.core.progress import ProgressState
from tests.raft_zmq.core.raft_server import (
    ELECTION_TIMEOUT_S,
    HEARTBEAT_INTERVAL_S,
    Server,
    append_reply,
    change,
    leader,
    log,
    members,
    names,
    patient,
    reasons,
    vote,
)


def test_learner_gets_the_log_and_has_no_vote():
    server = Server(learners=("n4",))
    server.campaign()
    server.receive("n4", vote(1))
    assert server.role is Role.CANDIDATE
    server.receive("n2", vote(1))
    server.acknowledge("n4")
    assert (server.role, server.commit_index) == (Role.LEADER, 0)
    learner = Server("n4", learners=("n4",))
    learner.wait(5 * ELECTION_TIMEOUT_S[1])
    assert (learner.role, learner.term, learner.sent) == (Role.FOLLOWER, 0, [])


def test_learner_is_promoted_after_it_caught_up():
    server = leader()
    server.propose(b"x")
    change(server, members("n1", "n2", "n3"), members("n4"))
    server.acknowledge("n2")
    assert names(server.raft.state.membership) == ("n1 n2 n3", "", "n4")
    server.acknowledge("n4")
    server.wait(HEARTBEAT_INTERVAL_S)
    assert names(server.raft.state.membership) == ("n1 n2 n3 n4", "n1 n2 n3", "")


def test_a_learner_that_lags_is_not_promoted():
    """a learner's promotion while it lags: the leader rejects the request"""
    server = leader(entries=log(1, 1, 1), term=1)
    change(server, members("n1", "n2", "n3"), patient("n4"))
    server.acknowledge("n2")
    server.acknowledge("n4", 3)
    change(server, members("n1", "n2", "n3", "n4"))
    assert reasons(server) == ["not_ready"]
    assert names(server.raft.state.membership) == ("n1 n2 n3", "", "n4")
    server.acknowledge("n4")
    change(server, members("n1", "n2", "n3", "n4"))
    assert server.raft.state.membership.joint


def test_a_learner_that_fell_behind_is_not_promoted():
    """a learner's promotion while it lags: it had caught up earlier, but is now an election timeout behind"""
    server = leader(learners=("n4",))
    for _ in range(4):
        server.propose(b"x")
        server.acknowledge("n2")
        server.wait(ELECTION_TIMEOUT_S[1] / 3)
    server.acknowledge("n4", 2)
    assert server.raft.state.progress["n4"].state is ProgressState.REPLICATE
    change(server, members("n1", "n2", "n3", "n4"))
    assert reasons(server) == ["not_ready"]


def test_learner_with_new_disk_is_promoted():
    """The promotion is for the new data directory."""
    server = leader()
    voters = server.raft.state.membership.voters

    def acknowledge_all(disk: str) -> None:
        last_index = server.raft.state.log.last_index
        for _ in range(3):  # the first replies from a new disk show that it is new, and where the logs agree
            token = server.raft.state.read_token
            server.receive("n4", append_reply(server.term, last_index, read_token=token), disk=disk)
            server.acknowledge("n2")
            server.wait(HEARTBEAT_INTERVAL_S)

    change(server, voters, patient("n4"))
    acknowledge_all("old")
    change(server, voters, (*server.raft.state.membership.learners, *patient("n5")))  # records the disk of n4
    acknowledge_all("old")
    assert server.raft.state.membership.member("n4").incarnation == "old"
    acknowledge_all("new")
    n4, n5 = server.raft.state.membership.learners
    change(server, (*voters, n4), (n5,))
    assert server.raft.state.membership.joint
    assert server.raft.state.membership.member("n4").incarnation == "new"
