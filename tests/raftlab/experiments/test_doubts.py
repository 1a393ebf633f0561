"""What keeps a run from passing although the server did nothing wrong, and what the user is told to change."""

import pytest
from msgspec.structs import replace

from raftlab.experiments.judging.expectations import Evidence, Observed
from raftlab.experiments.judging.judge import as_observed, check, verdict, without_effect
from raftlab.experiments.judging.situations import Election, Limits, Observations
from raftlab.experiments.plan.experiment_format import Expectations, Experiment, Step
from raftlab.experiments.plan.targets import Effect, TargetedFault
from raftlab.verdict.facts import Histories, Primary
from raftlab.verdict.findings import WritesUnavailable
from tests.raftlab.experiments.operations import get, put

WORKS = {"recovery": ("passed", "")}  # a server under test; this project's nodes have no such result
HANGS = {"recovery": ("failed", "n1 did not respond")}
COMPLETE = [put("n1", 5), get("n1", 30)]


def fault(action="pause", at_s=10.0, state="installed", **step):
    """Of n1, for 10 s."""
    times = {"at_s": at_s, "end_s": at_s + 10, "acted_s": (at_s, at_s + 10)}
    return TargetedFault(Step(action=action, **step), ("n1",), effect=Effect(state, "nothing"), **times)


def judge(evidence, operations=COMPLETE, faults=(), stall_s=0.0, **experiment):
    """The first step begins at 10 s, and the final reads at 30 s."""
    given = {"name": "mine", "lesson": "-", "steps": tuple(each.step for each in faults), "expect": Expectations()}
    found = Evidence(histories=Histories(operations), **evidence)
    return check(
        Experiment(**(given | experiment)), Observed(found, faults, 10.0, 30.0, {"clients": stall_s}, Limits())
    )


def doubts(results):
    return {result.expectation: result.detail for result in results if result.status == "inconclusive"}


# -- a stall of the lab ------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(("stall_s", "status"), [(0.2, "failed"), (0.3, "inconclusive")])
def test_short_stall_can_explain_a_failure(stall_s, status):
    results = judge(HANGS, stall_s=stall_s)

    (works_again,) = (result for result in results if result.kind == "works_again")
    assert (verdict(results), works_again.status) == (status, status)


@pytest.mark.parametrize(
    ("duration", "stall_s", "status"),
    [("1s", 2.0, "passed"), ("1s", 2.1, "inconclusive"), ("10s", 5.0, "passed"), ("10s", 5.1, "inconclusive")],
)
def test_only_a_stall_that_could_hide_a_fault_prevents_a_pass(duration, stall_s, status):
    results = judge(WORKS, faults=[fault(duration=duration)], stall_s=stall_s)

    (lab,) = (result for result in results if result.kind == "lab")
    assert (verdict(results), lab.status) == (status, status)
    assert f"clients {stall_s:.2f} s" in lab.detail


def test_nodes_that_log_events_pass_however_long_the_lab_stalls():
    assert [(result.kind, result.status) for result in judge({}, stall_s=60.0)] == [("raft_rules", "passed")]


@pytest.mark.parametrize(("time_factor", "status"), [({}, "failed"), ({"time_factor": 2.0}, "passed")])
def test_time_limits_are_scaled_only_on_request(time_factor, status):
    experiment = Experiment(name="mine", lesson="-", steps=(), expect=Expectations(new_leader_within="2s"))
    evidence = Evidence(histories=Histories(), elections=[Election(13, "n2", 2)])

    results = check(experiment, Observed(evidence, [replace(fault(), unseats=True)], 10.0, 30.0), **time_factor)

    assert verdict(results) == status


# -- a fault without effect --------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("findings", "is_over", "status"),
    [
        ((WritesUnavailable(70.0),), True, "failed"),
        ((WritesUnavailable(70.0),), False, "inconclusive"),
        ((), True, "inconclusive"),
    ],
)
def test_fault_without_effect_excuses_any_failure_but_an_outage_after_its_end(findings, is_over, status):
    missed = replace(fault(state="unknown"), is_over=is_over)
    assert verdict(judge(HANGS | {"findings": findings}, faults=[missed])) == status


@pytest.mark.parametrize(
    ("action", "request_", "state"),
    [
        ("pause", get("n1", 10), "skipped"),
        ("kill", get("n1", 19, took_s=1), "skipped"),
        ("pause", get("n1", 9, took_s=2), "installed"),
        ("pause", get("n1", 19, took_s=2), "installed"),
        ("pause", get("n2", 15), "installed"),
        ("partition", get("n1", 15), "installed"),
    ],
)
def test_node_was_not_stopped_if_it_served_a_whole_request_during_the_fault(action, request_, state):
    assert as_observed(fault(action), Observations([request_], None)).effect.state == state


@pytest.mark.parametrize(
    ("other", "at_s", "is_masked"),
    [
        ("kill", 15, True),
        ("kill", 5, True),
        ("kill", 20, False),
        ("kill", 0, False),
        ("failing_disk", 15, True),
        ("slow_disk", 15, False),
    ],
)
def test_random_fault_is_masked_only_while_another_may_silence_its_node(other, at_s, is_masked):
    faults = [fault("drop", state="skipped", target="random_node"), fault(other, at_s), fault("delay", 50)]
    assert without_effect(faults) == ([] if is_masked else ["drop: nothing"])


@pytest.mark.parametrize(("action", "target"), [("drop", "leader"), ("pause", "random_node")])
def test_planned_fault_and_a_stop_are_never_masked(action, target):
    faults = [fault(action, state="skipped", target=target), fault("kill"), fault("delay", 50)]
    assert without_effect(faults) == [f"{action}: nothing"]


# -- a situation that was not reached ----------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("name", "injected", "evidence", "ending"),
    [
        ("failover", fault(state="skipped"), {}, "A fault had no effect."),
        ("failover", fault(state="unknown"), {}, "A fault may have missed its target."),
        ("failover", fault(target="random_node"), {}, "Try another --seed, or a longer --duration."),
        ("failover", fault(until="backlog"), {}, "Add `until: failover` to the step."),
        ("failover", fault(until="failover"), {}, "Increase the step's `duration`."),
        ("rollback", fault(target="random_node"), WORKS, "`in_memory: true` to server.yaml."),
        ("rollback", fault(), {}, "discards all unsynced data."),
    ],
)
def test_missed_situation_comes_with_the_most_likely_fix(name, injected, evidence, ending):
    assert doubts(judge(evidence, faults=[injected], reach=(name,)))[f"reach: {name}"].endswith(ending)


@pytest.mark.parametrize(("second", "status"), [("pause", "passed"), ("kill", "inconclusive")])
def test_each_kind_of_step_must_reach_the_situation_that_it_waits_for(second, status):
    faults = [fault(action, at_s, until="write_during_fault") for action, at_s in [("pause", 10), (second, 20)]]
    assert verdict(judge({}, [*COMPLETE, put("n2", 15)], faults)) == status


def test_any_fault_may_reach_a_situation_that_no_step_waits_for():
    results = judge({}, [*COMPLETE, put("n2", 25)], [fault(), fault("kill", 20)], reach=("write_during_fault",))
    assert (results[-1].status, results[-1].detail) == ("passed", "1 write acknowledged")


# -- a phase that did not complete -------------------------------------------------------------------------------------


@pytest.mark.parametrize(("evidence", "names_setting"), [(WORKS, True), ({}, False)])
def test_only_a_server_under_test_has_a_setting_for_a_slow_start(evidence, names_setting):
    assert ("start_timeout_s" in doubts(judge(evidence, []))["reach: warm_up"]) == names_setting


@pytest.mark.parametrize(
    "read", [get("n1", 31, key="b", result="fail"), get("n1", 29, key="b"), put("n1", 31, key="b")]
)
def test_each_written_key_needs_a_successful_final_read(read):
    found = doubts(judge(WORKS, [*COMPLETE, put("n1", 6, key="b"), read]))
    assert found == {"reach: final_reads": "1 of 2 written keys could not be read at the end."}


def disagreement(at_s):
    return [get("n1", at_s, output="a"), get("n2", at_s, output=None)]


@pytest.mark.parametrize(
    ("promises", "is_doubted"),
    [
        ({"allows_stale_reads": True}, True),
        ({"primary": Primary(asynchronous=True)}, True),
        ({"primary": Primary(asynchronous=False)}, False),  # a stale read is a violation anyway
        ({}, False),
    ],
)
def test_nodes_that_may_lag_must_agree_in_the_end(promises, is_doubted):
    found = doubts(judge(WORKS | promises, [put("n1", 5, value="a"), *disagreement(60)]))
    assert found.get("reach: convergence", "").startswith("n1 and n2 still disagree on key k") == is_doubted


@pytest.mark.parametrize(("written_s", "read_s"), [(5, 30.5), (60, 60.5)])
def test_nodes_get_time_to_converge_after_the_clients_stop_and_after_the_last_write(written_s, read_s):
    operations = [put("n1", 4), put("n1", written_s, value="a"), *disagreement(read_s)]
    assert doubts(judge(WORKS | {"allows_stale_reads": True}, operations)) == {}
