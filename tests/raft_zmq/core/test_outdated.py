"""A server whose cluster was recovered from other data keeps its own, but neither votes nor serves clients."""

import pytest

from raft_zmq.core import inputs
from raft_zmq.core.config import Config
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import HardState
from raft_zmq.core.outdated import OutdatedRaft
from raft_zmq.core.ready import Rejected
from raft_zmq.core.stored import Stored
from raft_zmq.errors import OUTDATED_DATA
from tests.raft_zmq.core.raft_server import Server, append, ask_vote, incarnation, log, members


@pytest.fixture
def server():
    old = Membership(members("n1", "n2", "n3"), bootstrap_id="old", predecessors=("oldest",))
    stored = Stored(hard_state=HardState(1, "", 2), snapshot_membership=old, entries=log(1, 1))
    config = Config(node_id="n1", incarnation=incarnation("n1"), trailing_entries=0)

    server = Server()
    server.raft = OutdatedRaft("recovered", config, stored, min, 0.0)
    server.work()
    return server


def test_it_ignores_messages_and_starts_no_election(server):
    server.receive("n2", ask_vote(5, last=(9, 4)))
    server.receive("n2", append(5))
    server.step_at(1000.0, inputs.Tick())

    assert (server.term, server.sent, server.rejected) == (1, [], [])
    assert server.raft.wake_at_s() == float("inf")


@pytest.mark.parametrize("item", [inputs.Propose(7, [b"x"]), inputs.Read(7), inputs.Bootstrap(7, "new")])
def test_it_rejects_every_request(server, item):
    server.step(item)
    assert server.rejected == [Rejected(7, "not_ready", f"this node has {OUTDATED_DATA}")]


def test_it_still_compacts_its_log(server):
    server.step(inputs.SnapshotWritten(2, 1, 0))
    assert server.raft.log.first_index == 3


def test_it_names_the_recovered_cluster_for_other_outdated_servers(server):
    membership = server.raft.status().membership
    assert (membership.bootstrap_id, membership.predecessors) == ("recovered", ("oldest", "old"))
