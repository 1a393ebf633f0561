"""The lab's fault scenario passes every legal design, and each check that it claims to test can fail."""

from pathlib import Path

import pytest

from raftlab import rules
from raftlab.checker import printed_verdict
from raftlab.fault_scenario import driver, run, situations
from raftlab.fault_scenario.phases import PHASES
from raftlab.learning.runtime.load import load
from tests.sampling import sample
from tests.simulation.nodes.lab_mistakes import MISTAKES, example_with
from tests.simulation.nodes.simulated_lab import SimulatedLab

SIMULATION = Path(__file__).parents[1]

SEEDS = (1, 2, 3)  # which of several rules a mistake breaks may depend on the timing
NO_VOLUMES = "no volumes"

EARNED_BY = {
    (situations.PODS_DELETED, rules.STATE_SURVIVES_RESTARTS): NO_VOLUMES,
    (situations.ISOLATED_LEADER_WRITES, rules.ACKNOWLEDGED_BY_A_MAJORITY): "commits alone",
    (situations.CONFLICTING_CANDIDATE, rules.LEADER_COMPLETENESS): "longer log wins",
    (situations.CONFLICTING_CANDIDATE, rules.COMMITTED_ENTRIES_STAY): "longer log wins",
    (situations.LOG_REPAIR, rules.LOG_MATCHING): "skips the consistency check",
    (situations.LOG_REPAIR, rules.STATE_MACHINE_SAFETY): "skips the consistency check",
    (situations.LOG_REPAIR, rules.COMMITTED_ENTRIES_STAY): "commits before it repairs",
    (situations.DEPOSED_LEADER_READ, rules.LINEARIZABILITY): "reads without a quorum",
    (situations.DEPOSED_LEADER_READ, rules.TERM_NEVER_GOES_BACK): "adopts older terms",
    (situations.DEPOSED_LEADER_READ, rules.LEADER_APPEND_ONLY): "truncates before it checks the term",
    (situations.FOLLOWER_DOWN, rules.STATE_SURVIVES_RESTARTS): "never saves",
    (situations.FOLLOWER_DOWN, rules.TERM_NEVER_GOES_BACK): "never saves",
    (situations.SHORTER_CANDIDATE, rules.LEADER_COMPLETENESS): "last term alone wins",
    (situations.SHORTER_CANDIDATE, rules.ACKNOWLEDGED_WRITES): "last term alone wins",
    (situations.RIVAL_CANDIDATES, rules.ONE_VOTE_PER_TERM): "votes twice",
    (situations.RIVAL_CANDIDATES, rules.ELECTION_SAFETY): "needs no votes",
    (situations.SLOW_SYNCS, rules.ACKNOWLEDGED_BY_A_MAJORITY): "commits on half",
    (situations.POWER_FAILURE, rules.STATE_SURVIVES_RESTARTS): "never saves",
    (situations.POWER_FAILURE, rules.ACKNOWLEDGED_WRITES): "never saves",
    (situations.POWER_FAILURE, rules.LINEARIZABILITY): "never saves",
}
CLAIMS = [
    pytest.param(
        phase,
        situation,
        rule,
        nodes,
        id=f"{situation.title}: {rule.title}, {nodes} nodes",
        marks=() if nodes == 3 else pytest.mark.slow,
    )
    for phase in PHASES
    for situation in phase.situations
    for rule in situation.tests
    for nodes in (3, 4 if phase.needs_failover else 2)
]


def broken_in(folder, situation, nodes, mistake, seed):
    """The IDs of the rules that the verdict reports as broken during the situation."""
    raft = example_with({} if mistake == NO_VOLUMES else MISTAKES[mistake])
    facts, verdict = SimulatedLab(folder, nodes, raft, seed=seed, has_volumes=mistake != NO_VOLUMES).verdict()

    attempted = [*facts.fault_scenario.reached, facts.fault_scenario.stopped_in]
    spans = [(each.begin, each.end) for each in attempted if each and each.title == situation.title]
    return {found.rule_id for found in verdict.violations for begin, end in spans if begin <= found.ts <= end}


@pytest.mark.parametrize(("phase", "situation", "rule", "nodes"), CLAIMS)
def test_mistake_fails_the_check_in_the_situation_that_claims_to_test_it(
    monkeypatch, tmp_path, phase, situation, rule, nodes
):
    monkeypatch.setattr(run, "PHASES", [phase])
    monkeypatch.setattr(driver, "ELECTION_TIMEOUT_S_MAX", 0.375)  # which an earlier phase would have measured

    mistake = EARNED_BY[situation, rule]
    assert any(rule.id in broken_in(tmp_path, situation, nodes, mistake, seed) for seed in SEEDS)


@pytest.mark.parametrize(
    ("mistake", "rule"),
    [
        ("commits alone", rules.ACKNOWLEDGED_BY_A_MAJORITY),
        ("longer log wins", rules.LEADER_COMPLETENESS),
        ("last term alone wins", rules.LEADER_COMPLETENESS),
        ("reads without a quorum", rules.LINEARIZABILITY),
        ("votes twice", rules.ONE_VOTE_PER_TERM),
    ],
)
@pytest.mark.slow
def test_verdict_names_the_cause_before_its_consequences(tmp_path, capsys, mistake, rule):
    _, verdict = SimulatedLab(tmp_path, 3, example_with(MISTAKES[mistake])).verdict()
    assert verdict.violations[0].rule_id == rule.id

    printed_verdict.show(verdict)
    printed = capsys.readouterr().out
    assert printed.startswith("FAILED")
    assert printed.count("FAILED") == printed.count("Usual causes") == 1
    assert len(printed.splitlines()) <= 45


def test_lost_write_follows_the_restart_that_lost_it(monkeypatch, tmp_path):
    monkeypatch.setattr(run, "PHASES", PHASES[-1:])
    _, verdict = SimulatedLab(tmp_path, 3, example_with(MISTAKES["never saves"])).verdict()

    broken = [found.rule_id for found in verdict.violations]
    assert broken.index(rules.STATE_SURVIVES_RESTARTS.id) < broken.index(rules.ACKNOWLEDGED_WRITES.id)


def assert_passes_in_one_attempt(lab):
    facts, verdict = lab.verdict()
    assert verdict.ok, [check for check in verdict.checks if check.status != "pass"]
    assert sum(fault.action == "pause" for fault in facts.faults) == (len(lab.node_ids()) >= 3)


@pytest.mark.parametrize("nodes", sample([3, 1, 2, 4, 5]))
def test_built_in_raft_passes(tmp_path, nodes):
    assert_passes_in_one_attempt(SimulatedLab(tmp_path, nodes))


@pytest.mark.slow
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
        ("legal_designs/b_everything.py", 4),
        ("tick_raft.py", 3),
    ],
)
def test_legal_design_passes(tmp_path, design, nodes):
    assert_passes_in_one_attempt(SimulatedLab(tmp_path, nodes, load(SIMULATION / design)))


@pytest.mark.slow
def test_own_raft_passes_with_slow_timeouts(tmp_path):
    raft = example_with({"(0.25, 0.5)": "(2.5, 5.0)", "HEARTBEAT_S = 0.075": "HEARTBEAT_S = 0.25"})

    assert_passes_in_one_attempt(SimulatedLab(tmp_path, 3, raft))
