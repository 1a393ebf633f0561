"""Raft basics (§5.1) and Rules for Servers, All Servers (Figure 2): terms."""

import pytest

from raft_zmq.core.interface import Role
from tests.raft_zmq.core.raft_server import Server, append, append_reply, ask_vote, vote


def make(role: Role) -> Server:
    server = Server(term=1)
    if role is not Role.FOLLOWER:
        server.campaign()
    if role is Role.LEADER:
        server.receive("n2", vote(2))
    assert server.role is role
    server.take_sent()
    return server


ROLES = [Role.FOLLOWER, Role.CANDIDATE, Role.LEADER]


@pytest.mark.parametrize("role", ROLES)
def test_every_role_updates_its_term_from_a_message(role):
    """update term from message (§5.1)"""
    server = make(role)
    server.receive("n2", append(term=7))
    assert (server.role, server.term, server.leader_id) == (Role.FOLLOWER, 7, "n2")


@pytest.mark.parametrize("role", [Role.CANDIDATE, Role.LEADER])
def test_newer_term_in_a_reply_makes_it_follower(role):
    server = make(role)
    server.receive("n2", append_reply(9, 0) if role is Role.LEADER else vote(9, granted=False))
    assert (server.role, server.term) == (Role.FOLLOWER, 9)


@pytest.mark.parametrize("role", ROLES)
def test_every_role_rejects_an_append_with_stale_term(role):
    """reject stale term (§5.1; rule 10)"""
    server = make(role)
    term, leader = server.term, server.leader_id
    server.receive("n3", append(term=0))
    assert (server.term, server.leader_id, server.role) == (term, leader, role)
    ((to, reply),) = server.take_sent()
    assert (to, reply.term, reply.ok) == ("n3", term, False)


def test_stale_vote_request_is_rejected_with_newer_term():
    """reject stale term (§5.1)"""
    server = Server(term=5)
    server.receive("n2", ask_vote(term=4))
    ((_, reply),) = server.take_sent()
    assert (reply.term, reply.granted) == (5, False)


def test_server_starts_as_follower():
    """start as follower (§5.2)"""
    assert Server(term=3, voted_for="n1").role is Role.FOLLOWER


def test_only_a_newer_term_clears_the_vote():
    server = Server(term=2, voted_for="n3")
    server.receive("n2", ask_vote(term=2))
    assert server.take_sent()[0][1].granted is False
    server.receive("n2", ask_vote(term=3))
    assert server.take_sent()[0][1].granted is True


def test_a_newer_term_has_no_known_leader():
    server = Server(term=1)
    server.receive("n2", append(1))
    server.receive("n3", ask_vote(2))
    assert server.leader_id == ""
