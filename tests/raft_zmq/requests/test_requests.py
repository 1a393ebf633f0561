"""Requests wait for the log, the read index or the leadership, and then get a response."""

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_zmq.core import inputs
from raft_zmq.core import membership as memberships
from raft_zmq.core.interface import Role
from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.core.ready import Accepted, ReadGranted, Ready, Rejected
from raft_zmq.measures import Measures
from raft_zmq.node.forwarding import Forwarding
from raft_zmq.requests import requests
from raft_zmq.requests.reads import QUERY_BYTES_MAX
from raft_zmq.requests.requests import Requests
from raft_zmq.requests.responses import OVERLOADED_RETRY_S, Admission, Pending, Responses
from raft_zmq.requests.writes import MemoryShortage, WriteQueue
from raft_zmq.state_machine.replica import SESSION_EXPIRED
from raft_zmq.wire.client_messages import (
    Busy,
    ChangeMembers,
    Done,
    Forward,
    Read,
    Redirect,
    Status,
    Transfer,
    Unknown,
    Write,
)
from raft_zmq.wire.client_messages import Rejected as RejectedResponse
from raft_zmq.wire.commands import Delete, Increment, OpenSession, Operation, Put, SessionCommand
from raft_zmq.wire.frames import COMMAND_BYTES_MAX
from tests.raft_zmq.core.raft_server import Server

CLIENT = b"routing id"
NOW_S = 7.0
COMMAND = msgspec.msgpack.encode(OpenSession(b"nonce"))


@pytest.fixture(autouse=True)
def whole_turns(monkeypatch: pytest.MonkeyPatch) -> None:
    """On a busy machine, a turn could end before the first read."""
    monkeypatch.setattr("raft_zmq.requests.fair_queue.WORK_S", float("inf"))


class World:
    """The requests of one node; the test is the core and the state machine."""

    def __init__(self, most: int = 10, most_of_client: int = 6, waiting_bytes_max: int = 1 << 20) -> None:
        self.stepped: list[inputs.Input] = []
        self.others: list[object] = []
        raft = Server().raft
        self.state = raft.state
        self.state.memberships = [(0, Membership(voters=(Member("n2", "host:1", "host:2", "disk"),)))]
        self.admission = Admission(most, most_of_client)
        self.measures = Measures()
        self.responses = Responses(self.admission, self.measures.counters)
        self.requests = Requests(
            raft, self.responses, self.measures, lambda query: b"found " + query, waiting_bytes_max
        )

    def receive(self, *requests, memory_full=None):
        self.others += self.requests.receive([(CLIENT, "client", list(requests))], NOW_S, memory_full)

    def begin_turn(self):
        self.stepped += self.requests.begin_turn()

    def ask(self, *requests, memory_full=None):
        """Returns the tickets of the newest inputs."""
        self.receive(*requests, memory_full=memory_full)
        self.begin_turn()
        return [item.ticket for item in self.stepped[-2:]]

    def decide(self, last_applied=0, **decisions):
        """The core's decisions: accepted, rejected, reads."""
        self.requests.decided(Ready(**decisions), last_applied)

    def accept(self, ticket, first_index, term=1):
        self.decide(accepted=[Accepted(ticket, first_index, term)])

    def reject(self, ticket, reason):
        self.decide(rejected=[Rejected(ticket, reason)])

    def grant(self, ticket, read_index, last_applied):
        self.decide(reads=[ReadGranted(ticket, read_index)], last_applied=last_applied)

    def take_responses(self):
        return self.responses.take().get(CLIENT, [])


@pytest.fixture
def world():
    return World()


def test_a_read_waits_until_its_index_is_applied(world):
    """rule 18 (§8, thesis 6.4)"""
    (ticket,) = world.ask(Read(7, b"key"))
    world.grant(ticket, read_index=5, last_applied=3)
    world.requests.applied([Entry(4, 1, EntryKind.NOOP, b"")], [None], last_applied=4, committed_s=NOW_S)
    assert world.take_responses() == []
    world.requests.applied([Entry(5, 1, EntryKind.NOOP, b"")], [None], last_applied=5, committed_s=NOW_S)
    assert world.take_responses() == [Done(7, b"found key")]


def test_writes_get_responses_after_they_are_applied(world):
    """§5.3: respond after the entry is applied to the state machine"""
    (ticket,) = world.ask(Write(1, COMMAND), Write(2, COMMAND), Write(3, COMMAND))
    world.accept(ticket, 8)
    assert world.take_responses() == []
    entries = [Entry(index, 1, EntryKind.COMMAND, COMMAND) for index in (8, 9, 10)]
    world.requests.applied(entries, [b"one", SESSION_EXPIRED, b"three"], last_applied=10, committed_s=NOW_S)
    done, expired, third = world.take_responses()
    assert (done, third) == (Done(1, b"one"), Done(3, b"three"))
    assert isinstance(expired, RejectedResponse)
    assert (expired.request_id, expired.kind) == (2, "session_expired")


def command(operation: Operation) -> bytes:
    return msgspec.msgpack.encode(SessionCommand(5, 1, 0, msgspec.msgpack.encode(operation)))


def test_full_memory_rejects_growing_writes_only(world):
    world.state.role = Role.LEADER
    full = MemoryShortage("the leader's memory is full")
    world.ask(
        Write(1, command(Put(b"k", b"v"))), Write(2, command(Increment(b"k", 1))), Read(3, b"key"), memory_full=full
    )
    assert [(response.request_id, response.kind) for response in world.take_responses()] == [
        (1, "memory_full"),
        (2, "memory_full"),
    ]
    world.ask(Write(4, command(Delete(b"k"))), Write(5, COMMAND), memory_full=full)
    assert [type(item) for item in world.stepped] == [inputs.Read, inputs.Propose]
    assert len(world.stepped[-1].commands) == 2, "a delete, and the session that a client needs for it"


def test_follower_with_full_memory_redirects_writes(world):
    """another node may have a higher limit"""
    (ticket,) = world.ask(Write(1, command(Put(b"k", b"v"))), memory_full=MemoryShortage("the memory is full"))
    world.reject(ticket, "not_leader")
    assert [type(response) for response in world.take_responses()] == [Redirect]


def test_write_of_a_lost_leader_is_unknown(world):
    """rule 24 (rule 22): it may yet be committed; and another leader's entry at its index is no response"""
    (ticket,) = world.ask(Write(1, COMMAND))
    world.accept(ticket, 8)
    world.requests.leadership_lost()
    (response,) = world.take_responses()
    assert isinstance(response, Unknown)
    world.requests.applied([Entry(8, 2, EntryKind.COMMAND, COMMAND)], [b"another's"], last_applied=8, committed_s=NOW_S)
    assert world.take_responses() == []


def test_entry_of_another_leader_acknowledges_no_write(world):
    """rules 22, 24: one message may bring it and end this leadership; it is applied before anyone hears of the end"""
    write, change = world.ask(Write(1, COMMAND), Write(2, COMMAND), ChangeMembers(4))
    world.accept(write, 8)
    world.accept(change, 10)
    entries = [
        Entry(8, 1, EntryKind.COMMAND, COMMAND),
        Entry(9, 2, EntryKind.COMMAND, COMMAND),
        Entry(10, 2, EntryKind.CONFIGURATION, memberships.encode(Membership())),
    ]
    world.requests.applied(entries, [b"its own", b"another's", None], last_applied=10, committed_s=NOW_S)
    assert world.take_responses() == [Done(1, b"its own")]
    world.requests.leadership_lost()
    assert [(type(response), response.request_id) for response in world.take_responses()] == [
        (Unknown, 2),
        (Unknown, 4),
    ]


def test_follower_names_the_leader(world):
    """thesis 6.2"""
    (write, read) = world.ask(Write(1, COMMAND), Read(2, b"key"))
    world.reject(write, "not_leader")
    assert world.take_responses() == [Redirect(1, "", "")]
    world.state.leader_id = "n2"
    world.reject(read, "not_leader")
    assert world.take_responses() == [Redirect(2, "n2", "host:2")]


def test_request_accepted_during_a_turn_waits_for_next(world):
    """what may take long waits for a turn's own time"""
    world.receive(Write(1, COMMAND), Read(2, b"a"), Status(3))
    assert world.stepped == []
    assert world.requests.has_work
    world.begin_turn()
    assert [type(item) for item in world.stepped] == [inputs.Propose, inputs.Read]
    assert [pending.request for pending in world.others] == [Status(3)], "the node handles it by itself"
    assert not world.requests.has_work


def ask_for_five_writes(world, monkeypatch):
    """Two of them are proposed at once."""
    monkeypatch.setattr(requests, "PROPOSAL_WRITES_MAX", 2)
    world.ask(*(Write(number, COMMAND) for number in range(1, 6)))


def test_turn_proposes_a_limited_number_of_writes(world, monkeypatch):
    ask_for_five_writes(world, monkeypatch)
    assert world.requests.has_work
    world.begin_turn()
    world.begin_turn()
    assert not world.requests.has_work
    assert [len(proposal.commands) for proposal in world.stepped] == [2, 2, 1]


def test_full_disk_rejects_waiting_writes(world, monkeypatch):
    monkeypatch.setattr(requests, "PROPOSAL_WRITES_MAX", 2)
    world.ask(*(Write(number, COMMAND) for number in range(1, 4)))
    world.receive(Write(4, COMMAND), Read(5, b"query"))
    world.requests.reject_waiting("disk_full", "no space")
    assert [(response.request_id, response.kind) for response in world.take_responses()] == [
        (3, "disk_full"),
        (4, "disk_full"),
        (5, "disk_full"),
    ]


def test_waiting_writes_have_a_bound_in_bytes():
    world = World(waiting_bytes_max=2000)
    large = msgspec.msgpack.encode(OpenSession(bytes(1000)))
    world.ask(*(Write(number, large) for number in (1, 2, 3)))
    assert world.take_responses() == [Busy(2, OVERLOADED_RETRY_S), Busy(3, OVERLOADED_RETRY_S)]
    (proposal,) = world.stepped
    assert proposal.commands == [large]
    assert world.requests.levels()["pending_requests"] == 1


@pytest.mark.parametrize(
    ("request_", "expected"),
    [
        (Write(1, command(Put(b"k", bytes(COMMAND_BYTES_MAX)))), f"at most {COMMAND_BYTES_MAX} bytes"),
        (Write(1, b"nonsense"), "an encoded client command"),
        (Read(1, bytes(QUERY_BYTES_MAX + 1)), f"at most {QUERY_BYTES_MAX} bytes"),
    ],
    ids=["large write", "unreadable write", "large query"],
)
def test_invalid_request_is_rejected_at_once(world, request_, expected):
    """A larger entry would keep all later ones from being replicated."""
    world.ask(request_)
    (response,) = world.take_responses()
    assert (response.kind, world.stepped) == ("invalid", [])
    assert expected in response.message


def test_too_many_requests_of_one_client_are_rejected(world):
    (ticket,) = world.ask(*(Write(number, COMMAND) for number in range(1, 10)))
    assert world.take_responses() == [Busy(number, OVERLOADED_RETRY_S) for number in (7, 8, 9)]
    world.accept(ticket, 1)
    assert world.requests.levels() == {"pending_requests": 6, "queued_writes": 0, "uncommitted_writes": 6}
    world.requests.leadership_lost()
    assert world.requests.levels() == {"pending_requests": 0, "queued_writes": 0, "uncommitted_writes": 0}
    assert len(world.take_responses()) == 6


def test_every_kind_of_response_ends_its_request(world):
    """A request that was counted and never discounted would in the end shut out everyone."""
    for _ in range(10):
        write, read = world.ask(Write(1, COMMAND), Read(2, b"key"), Write(3, b"nonsense"), Read(4, bytes(20_000)))
        world.reject(write, "busy")
        world.grant(read, read_index=0, last_applied=0)
        assert len(world.take_responses()) == 4
    world.receive(Write(1, COMMAND), Transfer(2, "n2"))
    world.requests.reject_waiting("disk_full", "no space")
    assert len(world.take_responses()) == 2
    assert world.admission.pending == 0


def test_unforwarded_request_gets_a_redirect():
    """Without a connection to the other node, the client can send it again."""
    responses = []
    forwarding = Forwarding("n1", lambda peer, message: False, lambda client, sent: responses.extend(sent))
    assert forwarding.send_on([(CLIENT, "client", [Forward(2, "n2", Read(2, b"key"))])]) == []
    assert responses == [Redirect(2, "", "")]


ARRIVALS = st.lists(st.tuples(st.sampled_from([b"a", b"b"]), st.sampled_from([1, 2000])), max_size=10)


@given(turns=st.lists(ARRIVALS, max_size=5), count=st.integers(2, 8))
def test_writes_of_a_connection_keep_their_order(turns, count):
    writes = WriteQueue(World().responses, 1 << 20, lambda: 3, is_store=True)
    added = []
    taken = []

    for arrivals in turns:
        for connection, size_bytes in arrivals:
            operation = msgspec.msgpack.encode(Put(b"key", bytes(size_bytes)))
            command = msgspec.msgpack.encode(SessionCommand(1, 1, 0, operation))
            added.append(Pending(connection, "client", Write(len(added), command), NOW_S))
            writes.add(added[-1], command, "")
        taken += writes.take(count)
    while proposal := writes.take(count):
        taken += proposal

    assert sorted(taken, key=lambda write: write.connection) == sorted(added, key=lambda write: write.connection)


def test_requests_that_the_core_has_not_decided_are_kept_apart(world):
    asked = (Write(0, COMMAND), Write(1, COMMAND), Read(2, b"key"), Read(3, b"key"), Transfer(4), Transfer(5))
    tickets = [world.ask(request)[-1] for request in asked]

    for number, ticket in enumerate(tickets):
        world.reject(ticket, "not_leader")
        assert world.take_responses() == [Redirect(number, "", "")]


def test_the_entries_of_the_node_itself_get_no_response(world):
    """It proposes the steps of the cluster's clock, and a new leader applies the entries of earlier terms first."""
    (ticket,) = world.ask(Write(1, COMMAND))
    world.accept(ticket, 9, term=2)
    world.accept(0, 8, term=2)
    world.reject(0, "busy")
    entries = [Entry(index, term, EntryKind.COMMAND, COMMAND) for index, term in ((7, 1), (8, 2), (9, 2))]

    world.requests.applied(entries, [b"earlier", b"clock", b"its own"], last_applied=9, committed_s=NOW_S)

    assert world.take_responses() == [Done(1, b"its own")]
