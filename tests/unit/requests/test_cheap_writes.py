"""Only writes that are known to be cheap may enter the log in large numbers."""

import pytest
from msgspec.msgpack import encode

from raft_zmq.measures import Measures
from raft_zmq.requests.requests import PROPOSAL_WRITES_MAX, Requests
from raft_zmq.requests.responses import Admission, Responses
from raft_zmq.requests.window import AHEAD_MIN
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire.client_messages import Write
from raft_zmq.wire.commands import Append, Put, SessionCommand
from tests.unit.raft_server import Server

PUTS = [Put(b"key", b"value")] * 500
APPEND = Append(b"key", b"value")


class Subclass(KeyValueStore):
    """Its puts may do anything."""


def leader_of(machine):
    measures = Measures()
    responses = Responses(Admission(10_000, 10_000), measures.counters)
    return Requests(Server().raft, responses, measures, bytes, 1 << 24, replica=Replica(machine))


def proposed(requests, operations):
    """The number of writes in the next proposal, after these have arrived."""
    commands = [encode(SessionCommand(1, number, 0, encode(each))) for number, each in enumerate(operations, 1)]
    requests.receive([(b"connection", "client", [*map(Write, range(len(commands)), commands)])], 0.0)
    (proposal,) = requests.begin_turn()
    return len(proposal.commands)


@pytest.mark.parametrize(
    ("machine", "operations", "count"),
    [
        (KeyValueStore, PUTS, PROPOSAL_WRITES_MAX),
        (KeyValueStore, [*PUTS, APPEND], AHEAD_MIN + 1),
        (Subclass, PUTS, AHEAD_MIN + 1),
    ],
)
def test_first_proposal_of_an_import(machine, operations, count):
    assert proposed(leader_of(machine()), operations) == count


def test_limit_rises_again_once_the_other_write_has_left():
    requests = leader_of(KeyValueStore())

    assert proposed(requests, [APPEND, *PUTS]) == AHEAD_MIN + 1
    assert proposed(requests, []) == PROPOSAL_WRITES_MAX
