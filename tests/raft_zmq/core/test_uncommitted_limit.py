"""The limit on uncommitted entries: beyond it, the leader rejects proposals as busy."""

import pytest

from raft_zmq.core import inputs
from raft_zmq.core.messages import Entry, EntryKind
from tests.raft_zmq.core.raft_server import Server, append, members

LIMIT_BYTES = 100


def leader(**options: object) -> Server:
    server = Server(**{"uncommitted_bytes_max": LIMIT_BYTES, **options})
    server.become_leader()
    return server


def busy(server: Server) -> list[int]:
    return [rejection.ticket for rejection in server.rejected if rejection.reason == "busy"]


def test_proposals_beyond_the_limit_are_rejected():
    """uncommitted-size limit"""
    server = leader()
    server.propose(b"x" * 60, ticket=1)
    server.propose(b"x" * 1_000, ticket=2)  # passes the limit, which the next one then meets
    server.propose(b"x", ticket=3)
    assert busy(server) == [3]
    assert [accepted.ticket for accepted in server.accepted] == [1, 2]
    assert server.raft.state.log.last_index == 3


@pytest.mark.parametrize(("match_index", "rejected"), [(1, [3]), (2, []), (3, [])])
def test_what_is_committed_makes_room(match_index, rejected):
    """uncommitted-size limit"""
    server = leader()
    server.propose(b"x" * 60, ticket=1)
    server.propose(b"x" * 60, ticket=2)
    server.acknowledge("n2", match_index)
    server.propose(b"x", ticket=3)
    assert busy(server) == rejected


def test_entries_of_earlier_leaders_make_no_room():
    """uncommitted-size limit: they were not counted when they came, so they are not when they are committed"""
    inherited = [Entry(1, 1, EntryKind.COMMAND, b"x" * 500)]
    server = leader(term=1, entries=inherited)
    server.propose(b"x" * 101, ticket=1)
    server.acknowledge("n2", 2)
    assert server.commit_index == 2
    server.propose(b"x", ticket=2)
    assert busy(server) == [2]


def test_membership_change_ignores_the_limit():
    """uncommitted-size limit: a change may be what brings back the majority"""
    server = leader()
    server.acknowledge("n2")
    server.propose(b"x" * 1_000, ticket=1)
    server.step(inputs.ChangeMembership(2, members("n1", "n2"), ()))
    assert [accepted.ticket for accepted in server.accepted] == [1, 2]


def test_new_term_resets_the_uncommitted_size():
    """uncommitted-size limit"""
    server = leader()
    server.propose(b"x" * 1_000, ticket=1)
    server.receive("n3", append(2))
    server.become_leader()
    server.propose(b"x", ticket=2)
    assert busy(server) == []
