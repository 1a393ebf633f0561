"""The lab's fault scenario: what it runs, what counts as a situation, and how its evidence is checked."""

import json
from types import SimpleNamespace

import pytest

from raftlab.base import rules
from raftlab.experiments.fault_scenario import phases, proofs, situations
from raftlab.experiments.fault_scenario.driver import MissedError, ScenarioDriver
from raftlab.experiments.fault_scenario.run import SLOWDOWNS, plan, run_phases
from raftlab.experiments.fault_scenario.watch import last_error
from raftlab.experiments.our_nodes.raft_nodes import NodeFaults
from raftlab.experiments.plan import targets
from raftlab.experiments.plan.experiment_format import Step
from raftlab.verdict.check import CHECKS, check_run
from raftlab.verdict.facts import Fault, FaultScenario, Reached, Restart, Run
from raftlab.verdict.reading.gather import read_node_log
from raftlab.verdict.words import utc
from tests import ROOT


def event(at_s, name, term=2, **fields):
    return {"ts": utc(at_s), "event": name, "term": term, **fields}


def log(node, *events):
    return read_node_log(node, ((f"{node}.log:1", json.dumps({"node": node, **each})) for each in events))


def started(at_s, **changes):
    identity = {"version": "1", "cluster_id": "c", "incarnation": "disk", "members": ["n1"]}
    state = {"last_log_index": 9, "last_log_term": 2, "snapshot_index": 0, "voted_for": "n2"}
    return event(at_s, "node_started", **(identity | state | changes))


def pre_candidate(at_s, index, term=2):
    return event(at_s, "became_pre_candidate", term, last_log_index=index, last_log_term=2)


def candidate(at_s, term):
    return event(at_s, "became_candidate", term, last_log_index=9, last_log_term=2, transfer=False)


# -- what runs ---------------------------------------------------------------------------------------------------------


def test_each_guarantee_is_tested_by_a_local_lab():
    possible, _ = plan(3, has_pods=False, is_new=True)
    tested = {rule for phase in possible for situation in phase.situations for rule in situation.tests}
    guarantees = {rule for rule in CHECKS if rule.section not in ("inputs", "experiment file")}
    assert tested == guarantees - {rules.MAJORITY_COMMITS, rules.TRUNCATES_ONLY_A_CONFLICT}  # listed only if they fail


def test_existing_data_is_never_put_at_risk():
    possible, _ = plan(3, has_pods=True, is_new=False)
    skipped = {phase.run for phase in phases.PHASES if phase not in possible}
    assert skipped == {phases.delete_all_pods, phases.cut_power}


@pytest.mark.parametrize("nodes", [1, 2, 3])
@pytest.mark.parametrize("has_pods", [False, True])
@pytest.mark.parametrize("is_new", [False, True])
def test_each_situation_is_either_attempted_or_listed_as_not_tested(nodes, has_pods, is_new):
    possible, not_tested = plan(nodes, has_pods, is_new)
    for phase in phases.PHASES:
        for situation in phase.situations:
            assert (situation.title in " ".join(not_tested).lower()) == (phase not in possible)


def test_skipped_situation_does_not_read_like_an_event():
    _, not_tested = plan(3, has_pods=False, is_new=True)
    assert not_tested == ['The situation "all pods deleted", because this lab runs without Kubernetes.']


def test_manual_lists_each_situation_with_its_checks():
    page = (ROOT / "docs" / "lab" / "lab.md").read_text()
    for situation in (situation for phase in phases.PHASES for situation in phase.situations):
        (row,) = (line for line in page.splitlines() if line.startswith(f"| {situation.title} |"))
        assert row.endswith(f"| {', '.join(rule.title for rule in situation.tests)} |")


class HealthyDriver(ScenarioDriver):
    def __init__(self):
        super().__init__(SimpleNamespace(control=None, node_ids=list, now_s=float, active=[]), FaultScenario(), print)
        self.log_reads = 0

    def settle(self):
        pass

    def logs(self):
        self.log_reads += 1
        return {}


@pytest.mark.parametrize(("needed_slowdown", "is_reached"), [(1, True), (4, True), (max(SLOWDOWNS) + 1, False)])
def test_phase_is_repeated_more_slowly_until_it_reaches_its_situation(needed_slowdown, is_reached):
    def phase(lab):
        lab.begin(situations.LOG_REPAIR)
        if lab.slowdown < needed_slowdown:
            raise MissedError("too fast")
        lab.reached(proofs.Proof("proof"))

    lab = HealthyDriver()
    run_phases(lab, [phases.Phase(phase, [situations.LOG_REPAIR])])
    assert lab.has_reached(situations.LOG_REPAIR.title) == is_reached
    assert ("repair of a diverged log; too fast" in str(lab.scenario.missed)) != is_reached


@pytest.mark.parametrize("misses", [0, 2])
def test_logs_are_read_after_each_miss_and_after_the_last_phase(misses):
    outcomes = iter([True] * misses)

    def phase(_):
        if next(outcomes, False):
            raise MissedError("too fast")

    lab = HealthyDriver()
    run_phases(lab, [phases.Phase(phase, [])] * 3)
    assert lab.log_reads == misses + 1


def test_healing_a_partition_leaves_the_links_of_another_cut():
    nodes = ["n1", "n2", "n3"]
    requests = []
    control = SimpleNamespace(statuses=lambda: nodes, fault=lambda node, _, peers, **__: requests.append((node, peers)))
    injector = NodeFaults(control, add_node=None)
    step = Step(action="partition", until="failover")
    first, second = (targets.TargetedFault(step, (node,), targets.links(step, [node], nodes)) for node in nodes[:2])
    injector.begin(first)
    injector.begin(second)

    requests.clear()
    injector.end(first)
    assert requests == [("n1", ["n3"]), ("n3", ["n1"])]


# -- proofs ------------------------------------------------------------------------------------------------------------


def fault(at_s, kind, duration_s):
    return event(at_s, "fault_injected", kind=kind, peers=[], share=1.0, seconds=0.0, duration_s=duration_s)


STALE = [pre_candidate(12, index=5), pre_candidate(13, index=5)]
VOTER = [pre_candidate(11, index=9)]
UNTESTED_CANDIDACIES = {
    "still open": (STALE[:1], VOTER),
    "before the link healed": ([pre_candidate(9, index=5), STALE[1]], [pre_candidate(8, index=9)]),
    "equal logs": (STALE, [pre_candidate(11, index=5)]),
    "voter in a newer term": (STALE, [pre_candidate(11, index=9, term=3)]),
    "voter with a leader": (STALE, [*VOTER, event(11.5, "leader_elected", leader_id="n3")]),
    "voter not connected": (STALE, [*VOTER, event(11.5, "peer_lost", peer="n1", address="")]),
    "candidate not connected": ([started(11), *STALE], VOTER),
}


def candidacy(stale, voter):
    stale = sorted([*stale, fault(10, "drop_vote_requests", 0.001)], key=lambda line: line["ts"])
    logs = {"n1": log("n1", *stale).events, "n2": log("n2", *voter).events}
    return proofs.stale_candidacy(logs, "n1", ["n2"], position=0)


def test_stale_candidacy_names_both_logs():
    assert candidacy(STALE, VOTER).text == "n1 requested votes with entry 5 (term 2); n2 had entry 9 (term 2)"


@pytest.mark.parametrize("case", UNTESTED_CANDIDACIES)
def test_candidacy_counts_only_if_the_log_decided_it(case):
    assert candidacy(*UNTESTED_CANDIDACIES[case]) is None


def test_repeated_pre_vote_counts_even_if_the_candidate_never_learns_the_term():
    voter = [pre_candidate(11, index=9, term=3)]
    assert candidacy([*STALE, pre_candidate(14, index=5)], voter) is not None


def test_position_that_lags_does_not_count_dropped_requests():
    dropped = [fault(11.5, "drop_vote_requests", 60), *STALE]
    logs = {"n1": log("n1", *dropped).events, "n2": log("n2", *VOTER).events}
    assert proofs.stale_candidacy(logs, "n1", ["n2"], position=0) is None


def test_election_timeout_is_measured_only_between_uninterrupted_timeouts():
    follows = event(6, "leader_elected", 4, leader_id="n2")
    lines = log("n1", candidate(1, 2), candidate(4, 3), follows, pre_candidate(20, 9, 4), candidate(20.5, 5)).events
    assert proofs.election_timeouts_s({"n1": lines}) == [3]


def rivals(second_term=3, now_s=20, later=()):
    logs = {
        "n1": log("n1", fault(10, "partition", 60), event(12, "vote_granted", 3, candidate_id="n2"), *later).events,
        "n2": log("n2", candidate(11, 3)).events,
        "n3": log("n3", candidate(11.5, second_term)).events,
    }
    return proofs.rival_candidates(logs, "n1", term=2, silent_s=now_s - 10, latency_s=1)


def test_rivals_count_once_both_requests_have_arrived_in_their_term():
    assert rivals().text == "n2 and n3 both asked n1 for its vote in term 3, and it voted for n2"
    assert rivals(second_term=4) is None
    assert rivals(now_s=12.4) is None
    assert rivals(later=[candidate(12.2, 4)]) is None


@pytest.mark.parametrize("is_late", [False, True])
def test_isolated_leader_must_sync_a_write_while_it_leads(is_late):
    steps = [
        event(1, "write_appended", 2, index=8, entry_term=2, command="put k=v"),
        event(1, "stepped_down", 2, reason="no_quorum", last_log_index=8),
    ]
    lines = log("n1", *(steps[::-1] if is_late else steps)).events

    [write] = proofs.first_write_after(lines, index=7, term=2)
    assert proofs.had_stepped_down(lines, 2, write) == is_late


def test_only_an_error_at_the_end_of_a_log_suggests_a_crash():
    traceback = "Traceback (most recent call last):\n  File x\nAssertionError: gap\n"
    assert last_error(log("n1"), f'\n{{"ts": 1}}\n{traceback}') == traceback.strip()
    assert last_error(log("n1"), f'{traceback}{{"ts": 1}}\n') == ""
    assert last_error(log("n1", event(1, "node_stopped", reason="SIGTERM")), "") == ""
    assert last_error(log("n1", event(1, "node_stopped", reason="corrupt log")), "") == "corrupt log"


# -- the verdict -------------------------------------------------------------------------------------------------------


def run_with(restart):
    vote = event(2, "vote_granted", candidate_id="n2")
    applied = event(3, "applied", index=9, entry_term=2, digest="00")
    reached = Reached("power failure", "proof", (rules.STATE_SURVIVES_RESTARTS.id,))
    return Run(
        repeat="make lab",
        logs=[log("n1", started(1, last_log_index=0), vote, applied, restart)],
        faults=[Fault(ts=utc(11), end_ts=utc(13), action="power_failure", nodes=("n1",))],
        fault_scenario=FaultScenario(begin=utc(10), end=utc(20), reached=[reached], not_tested=["Pods."]),
    )


def check_of(run, rule):
    return next((check for check in check_run(run).checks if check.rule_id == rule.id), None)


def test_verdict_says_what_tested_a_check_and_what_was_not_tested():
    run = run_with(started(12))
    check = check_of(run, rules.STATE_SURVIVES_RESTARTS)
    assert (check.status, check.tested_by) == ("pass", ("power failure",))
    assert check_of(run, rules.FAULT_SCENARIO).status == "pass"
    assert "Pods." in check_run(run).not_tested


@pytest.mark.parametrize("loss", [{"incarnation": "new"}, {"last_log_index": 8}, {"voted_for": ""}])
def test_restart_without_persistent_state_fails(loss):
    assert check_of(run_with(started(12, **loss)), rules.STATE_SURVIVES_RESTARTS).status == "fail"


def test_conflict_with_a_committed_entry_fails_a_safety_rule():
    conflict = event(12, "committed_entry_conflict", 3, index=9, own_term=2, leader_term=3)
    assert check_of(run_with(conflict), rules.STATE_MACHINE_SAFETY).status == "fail"


def test_difference_is_dated_by_the_node_that_applied_later():
    logs = [
        log(node, event(at_s, "applied", index=9, entry_term=2, digest=node)) for node, at_s in [("a", 5), ("b", 3)]
    ]
    assert {found.ts for found in check_run(Run(logs=logs)).violations} == {utc(5)}


def test_disk_that_is_replaced_after_the_scenario_is_no_violation():
    assert check_run(run_with(started(25, incarnation="new"))).violations == ()


def test_restart_that_the_lab_did_not_cause_is_inconclusive():
    assert check_of(run_with(started(18)), rules.FAULT_SCENARIO).status == "inconclusive"


@pytest.mark.parametrize(("restarts", "status"), [(1, "pass"), (2, "inconclusive")])
def test_each_fault_explains_one_restart_at_any_time(restarts, status):
    run = run_with(started(500, term=3))
    run.fault_scenario.restarts = [Restart("n1", "disk", 3, 9)] * restarts

    assert check_of(run, rules.STATE_SURVIVES_RESTARTS).status == "pass"
    assert check_of(run, rules.FAULT_SCENARIO).status == status


def test_restart_that_the_log_lacks_is_inconclusive():
    check = check_of(run_with(pre_candidate(12, index=9)), rules.STATE_SURVIVES_RESTARTS)
    assert check.missing == ("The lab stopped n1 1 time, but its log shows 0 restarts.",)


def test_missed_situation_is_inconclusive():
    run = run_with(started(12))
    run.fault_scenario.missed.append("Not reached.")
    assert check_of(run, rules.FAULT_SCENARIO).status == "inconclusive"


def test_run_without_the_scenario_gets_none_of_its_checks():
    run = run_with(started(12, incarnation="new"))
    run.fault_scenario = None
    for rule in (rules.FAULT_SCENARIO, rules.STATE_SURVIVES_RESTARTS, rules.ACKNOWLEDGED_BY_A_MAJORITY):
        assert check_of(run, rule) is None
