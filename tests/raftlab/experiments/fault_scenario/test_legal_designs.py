"""The lab's fault scenario passes every legal design. mistakes.py has what it must catch."""

import json

import pytest

from examples.my_raft import MyRaft
from raftlab.base import rules
from raftlab.experiments.fault_scenario import run
from raftlab.experiments.fault_scenario.phases import PHASES
from raftlab.learning.runtime.load import load
from raftlab.simulation.nodes.cluster import CLIENTS
from tests.raftlab.experiments.fault_scenario.simulated_lab import SimulatedLab
from tests.raftlab.learning.planting import changed
from tests.raftlab.learning.rafts import RAFTS
from tests.raftlab.learning.rafts.mistakes import named
from tests.support.sampling import nightly, slow


def test_deleting_the_pods_shows_that_they_have_no_volumes(monkeypatch, tmp_path):
    monkeypatch.setattr(run, "PHASES", PHASES[:1])
    _, verdict = SimulatedLab(tmp_path, 3, MyRaft, has_volumes=False).verdict()

    assert rules.STATE_SURVIVES_RESTARTS.id in {found.rule_id for found in verdict.violations}


@pytest.mark.slow
def test_scenario_waits_for_its_own_connection_to_a_node_before_it_isolates_it(monkeypatch, tmp_path):
    """DNS can give the lab a deleted pod's address. A partition sent through a peer would cut off its own end."""

    def lose_the_connection_to_the_leader(lab):
        nodes, leader = lab.cluster.cluster, lab.leader().node_id
        nodes.partition([CLIENTS], [leader])
        nodes.network.reset_connections(CLIENTS, leader)
        nodes.scheduler.at(8, nodes.heal)

    monkeypatch.setattr(run, "PHASES", [PHASES[0]._replace(run=lose_the_connection_to_the_leader), PHASES[1]])
    lab = SimulatedLab(tmp_path, 3)
    lab.verdict()

    assert json.loads((lab.evidence_folder / "situations.json").read_text())["missed"] == []


def test_lost_write_follows_the_restart_that_lost_it(monkeypatch, tmp_path):
    monkeypatch.setattr(run, "PHASES", PHASES[-1:])
    _, verdict = SimulatedLab(tmp_path, 3, named("never saves").raft()).verdict()

    broken = [found.rule_id for found in verdict.violations]
    assert broken.index(rules.STATE_SURVIVES_RESTARTS.id) < broken.index(rules.ACKNOWLEDGED_WRITES.id)


def assert_passes_in_one_attempt(lab):
    facts, verdict = lab.verdict()
    assert verdict.ok, [check for check in verdict.checks if check.status != "pass"]
    assert sum(fault.action == "pause" for fault in facts.faults) == (len(lab.node_ids()) >= 3)


@pytest.mark.parametrize("nodes", [3, slow(1), slow(2), nightly(4), nightly(5)])
def test_built_in_raft_passes(tmp_path, nodes):
    assert_passes_in_one_attempt(SimulatedLab(tmp_path, nodes))


@pytest.mark.nightly
def test_built_in_raft_passes_with_slow_timeouts(tmp_path):
    timeouts = {"election_timeout_s_min": 2, "election_timeout_s_max": 5, "heartbeat_interval_s": 0.5}
    assert_passes_in_one_attempt(SimulatedLab(tmp_path, 3, **timeouts))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("design", "nodes"),
    [
        ("legal_designs/c_roles.py", 1),
        ("legal_designs/c_roles.py", 2),
        ("legal_designs/b_everything.py", 3),
        nightly("legal_designs/b_everything.py", 4),
        nightly("configurable_raft.py", 3),
    ],
)
def test_legal_design_passes(tmp_path, design, nodes):
    assert_passes_in_one_attempt(SimulatedLab(tmp_path, nodes, load(RAFTS / design)))


@pytest.mark.nightly
def test_own_raft_passes_with_slow_timeouts(tmp_path):
    file = changed(tmp_path, "(0.25, 0.5)", "(2.5, 5.0)")
    changed(tmp_path, "HEARTBEAT_S = 0.075", "HEARTBEAT_S = 0.25", file)

    assert_passes_in_one_attempt(SimulatedLab(tmp_path, 3, load(file)))
