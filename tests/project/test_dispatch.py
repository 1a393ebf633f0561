"""An action that is declared but not implemented fails, and a message that does not fit a role is ignored."""

from typing import get_args
from unittest.mock import MagicMock

import pytest
from msgspec.structs import replace

from raft_zmq.core import inputs
from raft_zmq.core.messages import AppendEntries, AppendReply, InstallSnapshot, SnapshotReply, TimeoutNow
from raftlab.base import actions
from raftlab.experiments.fault_injectors import DiskFaults, ProcessFaults
from raftlab.experiments.our_nodes.raft_nodes import NodeFaults
from raftlab.experiments.our_nodes.simulated_faults import SimulatedFaults
from raftlab.experiments.our_nodes.simulator import Simulator
from raftlab.experiments.plan import catalog
from raftlab.experiments.plan.experiment_format import Step
from raftlab.experiments.plan.targets import TargetedFault
from raftlab.experiments.run import run
from raftlab.servers.network.injector import NetworkFaults
from raftlab.servers.platforms.running_pods import PodFaults
from tests.raft_zmq.core.raft_server import Server


@pytest.fixture
def melt(monkeypatch):
    """A step whose action is declared, but that no injector implements."""
    monkeypatch.setitem(actions.ACTIONS, "melt", actions.Action("Melt the target.", "melted"))
    monkeypatch.setattr(SimulatedFaults, "actions", frozenset(actions.ACTIONS))
    return Step(action="melt")


def test_closed_types_are_complete():
    assert get_args(actions.ActionName) == tuple(actions.ACTIONS)
    assert set(get_args(inputs.CoreInput)) == set(inputs.Input.__subclasses__())


def test_unimplemented_action_does_not_pass(melt, tmp_path):
    experiment = replace(catalog.read(catalog.find("three-writes")), steps=(melt,))
    with pytest.raises(AssertionError, match="unreachable, but got: 'melt'"):
        run(experiment, Simulator(), 1, tmp_path, print)


@pytest.mark.parametrize("injector", [ProcessFaults, DiskFaults, NetworkFaults, NodeFaults, PodFaults])
def test_injector_does_not_substitute_another_action(melt, injector):
    parts = [MagicMock()] * (1 if injector is PodFaults else 2)
    with pytest.raises(AssertionError, match="unreachable, but got: 'melt'"):
        injector(*parts).begin(TargetedFault(melt, ("n1",), frozenset(), False, False, 0.0))


@pytest.mark.parametrize(
    ("is_leader", "message"),
    [
        (False, AppendReply(term=1, ok=True, match_index=9)),
        (False, SnapshotReply(term=1, last_index=9, last_term=1, installed=True)),
        (True, AppendEntries(term=1, prev_log_index=0, prev_log_term=0, entries=(), leader_commit=0, read_token=0)),
        (True, InstallSnapshot(term=1, last_index=9, last_term=1, membership=b"", offset=0)),
        (True, TimeoutNow(term=1)),
    ],
)
def test_message_for_another_role_is_ignored(is_leader, message):
    server = Server(term=0 if is_leader else 1)
    if is_leader:
        server.become_leader()
    before = server.raft.status(), len(server.sent)
    server.receive("n2", message)
    assert (server.term, server.raft.status(), len(server.sent)) == (1, *before)
