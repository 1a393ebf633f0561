"""A real core, replica and `Requests` on a simulated clock. The test plays the clients and the other nodes."""

import itertools

import msgspec

from raft_zmq.core import membership as memberships
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.events import SteppedDown
from raft_zmq.measures import Measures
from raft_zmq.requests.requests import Requests
from raft_zmq.requests.responses import Admission, Responses
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire.client_messages import Write
from raft_zmq.wire.commands import OpenSession, Outcome, SessionCommand
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION
from tests.raft_zmq.core.raft_server import Server, members, patient

encode = msgspec.msgpack.encode


class Echo:
    """A custom state machine, which has no keys."""

    def apply(self, operation):
        return operation

    def query(self, query):
        return query


class Node(Server):
    """The follower n1 of three voters."""

    def __init__(self, machine=None, version=NODE_PROTOCOL_VERSION, learners=(), waiting_bytes_max=64 << 20):
        first = Membership(members("n1", "n2", "n3"), (), patient(*learners), "b", version)
        super().__init__(term=1, entries=[Entry(1, 1, EntryKind.CONFIGURATION, memberships.encode(first))])

        self.upgraded = {"n1", "n2", "n3"}
        self.addresses = {}
        self.entry_s = 0.0
        self.is_busy = False
        self.session_id = 1
        self.numbers = itertools.count(1)

        self.replica = Replica(KeyValueStore() if machine is None else machine)
        self.measures = Measures()
        self.responses = Responses(Admission(10_000, 10_000), self.measures.counters)
        self.requests = Requests(
            self.raft,
            self.responses,
            self.measures,
            self.replica.query,
            waiting_bytes_max,
            lambda node_id: self.addresses.get(node_id, ""),
            clock=lambda: self.now_s,
            random_bytes=bytes,
            replica=self.replica,
            are_upgraded=lambda node_ids: self.upgraded.issuperset(node_ids),
            is_busy=lambda: self.is_busy,
        )

    def gather(self, ready):
        super().gather(ready)
        if not hasattr(self, "requests"):  # the core reports its configuration when it starts
            return

        self.requests.decided(ready, self.replica.last_applied)
        if ready.committed:
            results = self.replica.apply(ready.committed)
            self.requests.applied(ready.committed, results, self.replica.last_applied, self.now_s, self.entry_s)
        if any(isinstance(event, SteppedDown) for event in ready.events):
            self.requests.leadership_lost()

    def lead(self):
        self.become_leader()
        self.replicate()

    def replicate(self):
        """The followers acknowledge the whole log, and confirm the leadership."""
        for follower in list(self.raft.state.progress):
            self.acknowledge(follower, read_token=self.raft.state.read_token)

    def turn(self):
        for item in (*self.requests.begin_turn(), *self.requests.take_upgrade()):
            self.step(item)

    def submit(self, *requests, connection=b"client", memory_full=None):
        """Receive requests and take one turn, in which no follower replies."""
        self.requests.receive([(connection, "client", list(requests))], self.now_s, memory_full)
        self.turn()

    def take_responses(self, connection=b"client"):
        return self.responses.take().get(connection, [])

    def call(self, *requests, **options):
        """The responses after one round trip to the followers."""
        self.submit(*requests, **options)
        self.replicate()
        return self.take_responses()

    def write(self, operation, **fields):
        """A request with the next command of the session."""
        number = next(self.numbers)
        encoded = operation if isinstance(operation, bytes) else encode(operation)
        return Write(number, encode(SessionCommand(self.session_id, number, 0, encoded)), **fields)

    @property
    def uncommitted_writes(self):
        return self.requests.levels()["uncommitted_writes"]


def leading_node(*arguments, **options):
    """A leader with an open session."""
    node = Node(*arguments, **options)
    node.lead()

    (opened,) = node.call(Write(0, encode(OpenSession(b"nonce"))))
    node.session_id = outcome(opened).output
    return node


def outcome(done):
    return msgspec.msgpack.decode(done.body, type=Outcome)
