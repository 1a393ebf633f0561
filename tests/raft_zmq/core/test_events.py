"""A server reports each change of its role, vote, log and configuration. The checker relies on these events."""

import pytest

from raft_zmq import events
from raft_zmq.core import inputs
from raft_zmq.core import membership as memberships
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry, EntryKind, TimeoutNow
from raft_zmq.core.stored import Stored
from tests.raft_zmq.core.raft_server import (
    ELECTION_TIMEOUT_S,
    Server,
    append,
    append_reply,
    ask_vote,
    change,
    leader,
    log,
    members,
    vote,
)

THREE = ("n1", "n2", "n3")


def follower(**options):
    """Its log ends with entry 3 of term 2, and it has committed entry 1."""
    server = Server(term=4, entries=log(1, 2, 2), commit_index=1, **options)
    server.events.clear()
    return server


def reported(server, kind):
    return [event for event in server.events if isinstance(event, kind)]


def test_a_server_reports_its_configuration_when_it_starts():
    assert Server(term=4, learners=("n4",)).events == [
        events.MembershipChanged(term=4, index=0, voters=THREE, outgoing=(), learners=("n4",))
    ]
    assert Server(stored=Stored()).events == []


def test_the_winner_reports_each_step_of_its_election():
    server = follower(pre_vote=True)
    server.campaign()
    server.receive("n3", vote(5, pre_vote=True))
    server.receive("n3", vote(5))

    position = {"last_log_index": 3, "last_log_term": 2}
    assert server.events == [
        events.BecamePreCandidate(term=4, **position),
        events.BecameCandidate(term=5, transfer=False, **position),
        events.BecameLeader(term=5, commit_index=1, votes=("n1", "n3"), **position),
        events.LeaderElected(term=5, leader_id="n1"),
    ]


@pytest.mark.parametrize("transfer", [False, True])
def test_a_candidate_reports_whether_the_leader_asked_it(transfer):
    server = follower()
    if transfer:
        server.receive("n2", TimeoutNow(term=4))
    else:
        server.campaign()

    assert server.events == [events.BecameCandidate(term=5, last_log_index=3, last_log_term=2, transfer=transfer)]


def test_a_voter_reports_its_vote_and_the_leader_once():
    server = follower()
    for message in (ask_vote(5, last=(3, 2)), append(5)):
        server.receive("n2", message)
        server.receive("n2", message)

    assert server.events == [
        events.BecameFollower(term=5, leader_id=""),
        events.VoteGranted(term=5, candidate_id="n2"),
        events.LeaderElected(term=5, leader_id="n2"),
    ]


def refusals(server):
    return [(event.candidate_id, event.pre_vote, event.reason) for event in reported(server, events.VoteRefused)]


def test_a_refusal_names_the_ends_of_both_logs():
    server = follower()
    server.receive("n2", ask_vote(5, last=(7, 1), pre_vote=True))

    (refusal,) = reported(server, events.VoteRefused)
    assert (refusal.term, refusal.candidate_term) == (4, 5)
    assert (refusal.candidate_log_index, refusal.candidate_log_term) == (7, 1)
    assert (refusal.last_log_index, refusal.last_log_term) == (3, 2)


def test_each_reason_is_reported_once_per_candidate_and_term():
    server = follower()
    for candidate, request in [
        ("n2", ask_vote(3)),
        ("n3", ask_vote(3)),
        ("n2", ask_vote(5, pre_vote=True)),
        ("n2", ask_vote(4)),
        ("n3", ask_vote(4, last=(3, 2))),  # granted
        ("n2", ask_vote(4, last=(3, 2))),
        ("n2", ask_vote(5)),
    ]:
        server.receive(candidate, request)
        server.receive(candidate, request)

    assert refusals(server) == [
        ("n2", False, "term"),
        ("n3", False, "term"),
        ("n2", True, "log"),
        ("n2", False, "log"),
        ("n2", False, "voted"),
        ("n2", False, "log"),
    ]


def test_a_candidate_that_hears_nobody_does_not_flood_the_log():
    server = follower(check_quorum=True)
    server.receive("n2", append(4))
    for term in range(5, 50):
        server.receive("n3", ask_vote(term, last=(3, 2)))

    assert refusals(server) == [("n3", False, "leader")]


def test_a_deposed_leader_reports_the_end_of_its_own_term():
    server = leader(term=4, entries=log(1, 2))
    server.events.clear()

    server.receive("n2", append(7))

    assert server.events == [
        events.SteppedDown(term=5, reason="higher_term", last_log_index=3),
        events.BecameFollower(term=7, leader_id="n2"),
        events.LeaderElected(term=7, leader_id="n2"),
    ]


@pytest.mark.parametrize(("target_was_told", "reason"), [(True, "transferred"), (False, "higher_term")])
def test_a_transfer_explains_a_newer_term_only_after_timeout_now(target_was_told, reason):
    server = leader()
    server.step(inputs.TransferLeadership(1, "n2"))
    server.acknowledge("n2", read_token=int(target_was_told))

    server.receive("n2", append(2))

    assert reported(server, events.TransferStarted) == [events.TransferStarted(term=1, target="n2")]
    assert [event.reason for event in reported(server, events.SteppedDown)] == [reason]


def test_a_leader_without_a_majority_says_so_even_during_a_transfer():
    server = leader(("n1", "n2", "n3", "n4", "n5"), check_quorum=True)
    server.wait(ELECTION_TIMEOUT_S[1] * 0.9)
    server.step(inputs.TransferLeadership(1, "n2"))
    server.acknowledge("n2", read_token=1)
    server.events.clear()

    server.wait(2 * ELECTION_TIMEOUT_S[1])

    assert server.events[:2] == [
        events.SteppedDown(term=1, reason="no_quorum", last_log_index=1),
        events.BecameFollower(term=1, leader_id=""),
    ]


def test_a_leader_reports_both_configurations_of_its_removal_and_steps_down():
    server = leader()
    server.events.clear()

    change(server, members("n2", "n3"))
    for follower_id in ("n2", "n3", "n2", "n3"):
        server.acknowledge(follower_id)

    assert server.events == [
        events.MembershipChanged(term=1, index=2, voters=("n2", "n3"), outgoing=THREE, learners=()),
        events.MembershipChanged(term=1, index=3, voters=("n2", "n3"), outgoing=(), learners=()),
        events.SteppedDown(term=1, reason="removed", last_log_index=3),
        events.BecameFollower(term=1, leader_id=""),
    ]


def test_a_follower_reports_the_entries_that_it_removes():
    server = follower()
    server.receive("n2", append(4, prev=(1, 1), entries=log(1, 4)[1:]))
    assert server.events[1:] == [
        events.LogTruncated(term=4, first_index=2, last_index=3, commit_index=1, terms=((2, 2),), leader_term=4)
    ]


def test_a_deletion_names_the_first_entry_of_each_term():
    server = Server(term=4, entries=log(1, 1, 2, 2, 3))
    server.receive("n2", append(4, prev=(1, 1), entries=log(1, 4)[1:]))
    assert reported(server, events.LogTruncated)[0].terms == ((2, 1), (3, 2), (5, 3))


def test_a_follower_reports_a_configuration_that_is_rolled_back():
    server = Server(term=1)
    entry = Entry(1, 1, EntryKind.CONFIGURATION, memberships.encode(Membership(members("n1", "n2"))))
    server.receive("n2", append(1, entries=[entry]))

    server.receive("n3", append(2, entries=log(2)))

    assert [event.voters for event in reported(server, events.MembershipChanged)] == [THREE, ("n1", "n2"), THREE]


def test_a_leader_reports_a_member_with_a_new_disk():
    server = Server()
    server.become_leader()
    server.acknowledge("n2")

    server.receive("n3", append_reply(1, 0), disk="new disk")

    assert reported(server, events.PeerReincarnated) == [
        events.PeerReincarnated(term=1, peer="n3", recorded="disk-of-n3", found="new disk")
    ]
