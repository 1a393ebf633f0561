"""A stall fails the lab only if a majority was provably running and connected."""

import pytest

from examples.my_raft import MyRaft
from raftlab.base import rules
from raftlab.experiments.fault_scenario import driver, run
from raftlab.experiments.fault_scenario.phases import PHASES, diverge_and_repair
from tests.raftlab.experiments.fault_scenario.simulated_lab import SimulatedLab
from tests.raftlab.learning.rafts.mistakes import named
from tests.support.sampling import nightly


@pytest.fixture(autouse=True)
def short_wait(monkeypatch):
    monkeypatch.setattr(driver, "RECOVERY_S", 20.0)
    monkeypatch.setattr(driver, "ELECTION_TIMEOUT_S_MAX", 0.5)  # otherwise, the wait is too short to accuse anybody


def verdict_of(phase, monkeypatch, folder, raft=None):
    monkeypatch.setattr(run, "PHASES", [PHASES[1]._replace(run=phase)])
    return SimulatedLab(folder, 3, raft).verdict()[1]


def test_elections_that_keep_failing_are_a_violation(monkeypatch, tmp_path):
    raft = named("votes only for the later term and the longer log").raft()

    (stall,) = verdict_of(diverge_and_repair, monkeypatch, tmp_path, raft).violations

    assert stall.rule_id == rules.MAJORITY_COMMITS.id
    assert "Elections keep failing" in stall.what
    assert stall.why[0].endswith("whose log is at least as up to date.")
    assert "The voter refuses a log" in stall.usual_causes[0]


@pytest.mark.parametrize("action", ["partition", "pause"])
def test_correct_raft_without_a_majority_is_not_accused(monkeypatch, tmp_path, action):
    def lose_the_majority(lab):
        for node in lab.nodes[:2]:
            lab.hold(action, [node])
        lab.write()

    verdict = verdict_of(lose_the_majority, monkeypatch, tmp_path)

    assert (verdict.result, verdict.violations) == ("inconclusive", ())


def deafen_the_leader(lab):
    """Its heartbeats still arrive, so by Figure 2 the others start no election."""
    lab.hold("partition", [lab.leader().node_id], direction="to")
    lab.write()


def send_no_command(lab):
    lab.wait_for_successor(lab.leader())


def sync_slower_than_elections(lab):
    """The disks are slow by themselves, so the lab does not know of a fault."""
    lab.hold("partition", [lab.leader().node_id])
    lab.cluster.active.remove(lab.hold("slow_disk", lab.nodes, latency="0.4s"))
    lab.write()


@pytest.mark.slow
@pytest.mark.parametrize("phase", [deafen_the_leader, nightly(send_no_command), nightly(sync_slower_than_elections)])
def test_majority_that_had_no_chance_to_commit_is_not_accused(monkeypatch, tmp_path, phase):
    verdict = verdict_of(phase, monkeypatch, tmp_path, MyRaft)

    assert (verdict.result, verdict.violations) == ("inconclusive", ())
