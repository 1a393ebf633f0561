"""In the lab's fault scenario, from 10 s to 30 s, only the lab stops nodes, and it never removes a disk."""

import pytest

from raftlab.base import rules
from raftlab.verdict.checks.fault_scenario import completed, majority_commits, writes_need_majority
from raftlab.verdict.checks.restarts import state_survives_restarts
from raftlab.verdict.facts import NO_EFFECT, Fault, FaultScenario, Reached, Restart, Run
from raftlab.verdict.verdict import Violation
from raftlab.verdict.words import utc
from tests.raftlab.verdict.logged import applies, campaigns, follows, log, places, started, votes


def fault(action="kill", node="a", **fields):
    return Fault(ts=utc(15), end_ts=utc(20), action=action, nodes=(node,), **fields)


def scenario(*lines, faults=(), **fields):
    """With these lines in the log of a. b never restarts."""
    logs = [log("a", *lines), log("b", started())]
    return Run(logs=logs, faults=[*faults], fault_scenario=FaultScenario(begin=utc(10), end=utc(30), **fields))


def restart(term=2, at_s=20, **loaded):
    return started(term, at_s=at_s, **({"last_log_index": 8, "voted_for": "b"} | loaded))


def situation(rule):
    return Reached("title", "proof", (rule.id,))


def observed(rule):
    return Violation(rule_id=rule.id, what="The scenario saw it.")


@pytest.mark.parametrize("check", [completed, majority_commits, state_survives_restarts, writes_need_majority])
def test_other_runs_get_none_of_these_checks(check):
    assert check(Run(logs=[log("a", started(), started(incarnation="new"))])) is None


# -- what only the scenario can observe --------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("check", "rule"),
    [
        (completed, rules.FAULT_SCENARIO),
        (majority_commits, rules.MAJORITY_COMMITS),
        (writes_need_majority, rules.ACKNOWLEDGED_BY_A_MAJORITY),
    ],
)
def test_observed_violation_fails_its_own_check(check, rule):
    run = scenario(violations=[observed(rules.LOG_MATCHING), observed(rule)])
    assert check(run).violations == [observed(rule)]


def test_majority_is_checked_only_if_a_situation_kept_writes_from_it():
    assert writes_need_majority(scenario(reached=[situation(rules.LOG_MATCHING)])) is None

    found = writes_need_majority(scenario(reached=[situation(rules.ACKNOWLEDGED_BY_A_MAJORITY)]))
    assert (found.checked, found.violations) == (1, [])


def test_progress_has_no_check_of_its_own_unless_it_stalled():
    assert majority_commits(scenario()) is None


def test_scenario_is_incomplete_if_it_missed_a_situation():
    found = completed(scenario(reached=[situation(rules.LOG_MATCHING)], missed=["No failover."]))
    assert (found.checked, found.missing) == (1, ["No failover."])


# -- who stopped a node ------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("faults", "is_explained"), [([fault()], True), ([fault("pause")], False), ([fault(node="b")], False), ([], False)]
)
@pytest.mark.parametrize("restarts", [[Restart("a", "disk", 2, 8)], None], ids=["current", "0.4.0"])
def test_restart_needs_a_fault_that_ended_the_process(restarts, faults, is_explained):
    found = completed(scenario(started(), restart(), faults=faults, restarts=restarts))
    assert ["a.log:2" in sentence for sentence in found.missing] == ([] if is_explained else [True])


def test_one_fault_does_not_explain_two_restarts():
    (doubt,) = completed(scenario(faults=[fault()], restarts=[Restart("a", "disk", 2, 8)] * 2)).missing
    assert doubt.startswith("a restarted 2 times, although the lab stopped it 1 time.")


@pytest.mark.parametrize(("at_s", "doubts"), [(9, 0), (13.5, 1), (14.5, 0), (20.5, 0), (21.5, 1), (31, 0)])
def test_old_run_matches_a_restart_to_its_fault_by_time(at_s, doubts):
    """The clocks may differ by a second."""
    assert len(completed(scenario(started(), restart(at_s=at_s), faults=[fault()])).missing) == doubts


@pytest.mark.parametrize(
    ("faults", "missed", "doubts"),
    [
        ([fault()], [], 0),
        ([fault(), fault()], [], 1),
        ([fault(), fault(node="b")], [], 1),
        ([fault(), fault(effect=f"{NO_EFFECT}it was down")], [], 0),
        ([fault(), fault()], ["a did not return."], 0),  # `completed` reports it
    ],
)
def test_each_stop_must_show_as_a_restart(faults, missed, doubts):
    assert len(state_survives_restarts(scenario(started(), restart(), faults=faults, missed=missed)).missing) == doubts


def test_durability_is_not_listed_if_no_node_was_stopped():
    assert state_survives_restarts(scenario(started(at_s=20))) is None
    assert state_survives_restarts(scenario(started(), faults=[fault()])).missing


# -- what a node loads (Figure 2: persistent state) --------------------------------------------------------------------


@pytest.mark.parametrize(
    ("loaded", "violations"),
    [
        ({}, []),
        ({"incarnation": "new"}, [("a", 0, "a.log:6 a.log:7")]),
        ({"last_log_index": 7}, [("a", 8, "a.log:5 a.log:7")]),
        ({"voted_for": ""}, [("a", 0, "a.log:4 a.log:7")]),
        ({"voted_for": None}, []),  # an older version does not log it
        ({"voted_for": "", "term": 3}, []),
    ],
)
@pytest.mark.parametrize("vote", [votes(2, "b"), campaigns(2)])
def test_node_must_restart_with_its_disk_its_applied_entries_and_its_vote(vote, loaded, violations):
    before = started(), votes(1, "a"), votes(1, "a"), vote, applies(2, 8), applies(2, 4, name="snapshot_taken")

    found = state_survives_restarts(scenario(*before, restart(**loaded)))

    assert (found.checked, places(found)) == (1, violations)


def test_node_that_never_voted_restarts_without_a_vote():
    assert state_survives_restarts(scenario(started(), follows(2), restart(voted_for=""))).violations == []


def test_disk_of_a_process_whose_start_is_not_in_the_log_is_unknown():
    found = state_survives_restarts(scenario(follows(2), restart()))
    assert (found.checked, found.violations) == (1, [])
