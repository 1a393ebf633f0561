"""Safety (§5.4): the election restriction, and commits of entries from earlier terms."""

import pytest

from raft_zmq.core.messages import VoteRequest
from tests.raft_zmq.core.raft_server import HEARTBEAT_INTERVAL_S, Server, append, ask_vote, log

FIVE = ("n1", "n2", "n3", "n4", "n5")


@pytest.mark.parametrize(("terms", "term"), [((1,), 1), ((1, 2), 2)])
def test_vote_request_has_the_last_log_position(terms, term):
    """vote request (§5.4.1)"""
    server = Server(term=term, entries=log(*terms))
    server.campaign()
    request = ask_vote(term + 1, last=(len(terms), terms[-1]))
    assert sorted(server.take_sent(), key=lambda sent: sent[0]) == [("n2", request), ("n3", request)]


@pytest.mark.parametrize(
    ("terms", "last", "granted"),
    [
        ((1,), (1, 1), True),
        ((1,), (2, 1), True),
        ((1, 1), (1, 1), False),
        ((1,), (1, 2), True),
        ((1,), (2, 2), True),
        ((1, 1), (1, 2), True),  # shorter but newer
        ((2,), (1, 1), False),
        ((2,), (2, 1), False),
        ((2,), (9, 1), False),  # longer but older
        ((1, 2), (1, 1), False),
        ((), (0, 0), True),
        ((1,), (0, 0), False),
    ],
)
def test_voter_rejects_an_older_log(terms, last, granted):
    """voter checks (§5.4.1; rule 7: by last term, then by last index)"""
    server = Server(term=2, entries=log(*terms))
    server.receive("n2", ask_vote(3, last=last))
    ((_, reply),) = server.take_sent()
    assert reply.granted is granted
    assert server.raft.state.hard_state().voted_for == ("n2" if granted else "")


@pytest.mark.parametrize(("match_index", "commit_index"), [(1, 0), (2, 0), (3, 3)])
def test_leader_counts_copies_only_of_its_term(match_index, commit_index):
    """leader commits only its own term by counting (§5.4.2; rule 1)"""
    server = Server(term=2, entries=log(1, 2))
    server.become_leader()
    server.acknowledge("n2", match_index)
    assert server.commit_index == commit_index


def test_figure_8_old_entry_can_be_overwritten():
    """Figure 8 (c) and (d), rule 1: n5 replaces an entry of term 2 that is on a majority"""
    s1 = Server("n1", FIVE, term=3, entries=log(1, 2))
    s1.become_leader(votes=("n2", "n3"))
    s1.acknowledge("n2", 2)
    s1.acknowledge("n3", 2)
    assert s1.commit_index == 0, "on a majority, and not committed"
    s3 = Server("n3", FIVE, term=4, entries=log(1, 2))
    s3.receive("n5", ask_vote(5, last=(2, 3)))
    assert s3.take_sent()[0][1].granted, "n5, whose last entry is of term 3, can win"
    s3.receive("n5", append(5, prev=(1, 1), entries=log(1, 3)[1:]))
    assert s3.log_terms() == [1, 3]


def test_figure_8_own_entry_commits_old_ones():
    """Figure 8 (e), rule 1: with n1's entry of term 4 on a majority, n5 cannot be elected"""
    s1 = Server("n1", FIVE, term=3, entries=log(1, 2))
    s1.become_leader(votes=("n2", "n3"))
    s1.acknowledge("n2", 3)
    s1.acknowledge("n3", 3)
    assert [entry.term for entry in s1.applied] == [1, 2, 4]
    s3 = Server("n3", FIVE, term=4, entries=log(1, 2, 4))
    s3.receive("n5", ask_vote(5, last=(2, 3)))
    assert not s3.take_sent()[0][1].granted


def test_only_a_candidate_asks_for_votes():
    """§5.2"""
    server = Server(term=1)
    for _ in range(20):
        server.receive("n2", append(1))
        server.wait(HEARTBEAT_INTERVAL_S)
    assert not any(isinstance(message, VoteRequest) for _, message in server.take_sent())
