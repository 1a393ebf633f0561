"""Evidence that is incomplete is named, and the results that a run recorded count in its verdict."""

import pytest

from raftlab.verdict.check import check_run
from raftlab.verdict.checks.clients import scenario
from raftlab.verdict.checks.inputs import expectations, members, node_logs, simulator
from raftlab.verdict.facts import Expectation, FaultScenario, Histories, Run, Simulated
from raftlab.verdict.findings import NodeCrashed
from raftlab.verdict.parsers.evidence_file import MANIFEST_FILE, Diagnosis, Manifest, Period
from raftlab.verdict.reading.gather import read_node_log
from raftlab.verdict.verdict import Violation
from raftlab.verdict.words import utc
from tests.raftlab.experiments.operations import put
from tests.raftlab.verdict.logged import applies, event, follows, leads, log, logs, started, votes


def collected(*node_logs, **fields):
    """The logs of a release's pods."""
    manifest = Manifest(context="c", namespace="n", release="r", collected=utc(99), files=(), **fields)
    return Run(logs=[*node_logs], manifest=manifest)


# -- node logs ---------------------------------------------------------------------------------------------------------


def test_complete_logs_are_counted():
    found = node_logs(logs(a=[started(), started()], b=[started(), follows(1)]))
    assert (found.checked, found.detail, found.missing) == (2, "2 nodes, 3 process runs, 4 lines", [])


def test_each_node_that_was_ever_a_member_needs_a_log():
    change = event("membership_changed", 1, index=5, voters=["a", "c"], outgoing=["b", "d"], learners=["e"])
    run = logs(a=[started(members=["a", "b"]), change])

    assert members(run) == dict.fromkeys("ab", "a.log:1") | dict.fromkeys("cde", "a.log:2")
    assert [sentence.partition(",")[0] for sentence in node_logs(run).missing] == [
        f"{node}.log is missing" for node in "bcde"
    ]


def test_period_needs_only_the_logs_of_its_members():
    period = Period(begin=utc(0), members=("a", "b"))
    run = collected(log("a"), log("removed"), log("rotated", follows(1)), period=period)

    assert node_logs(run).missing == [
        "a.log is empty.",
        f"b.log is missing, although {MANIFEST_FILE} lists b as a member.",
    ]


def test_problems_of_the_collection_are_missing_evidence():
    diagnosis = Diagnosis(summary="No pod starts.", command="kubectl get pods")
    run = collected(diagnosis=diagnosis, period=Period(begin=utc(0), problems=("No client ran.",)))

    assert node_logs(run).missing == ["No pod starts.", "No client ran."]


def test_invalid_event_is_missing_evidence():
    (problem,) = node_logs(logs(a=[started(), event("vote_granted", 1)])).missing
    assert problem.startswith("a.log:2: not a valid event")


def test_long_last_line_is_shortened():
    (problem,) = node_logs(Run(logs=[read_node_log("a", [("a.log:1", "ñ" * 401)])])).missing
    assert problem.endswith(f'"{"ñ" * 400}…"')


@pytest.mark.parametrize(("clients_s", "gaps"), [(4, 1), (5, 0), (6, 0)])
def test_gap_in_a_pods_log_matters_only_after_the_clients_have_started(clients_s, gaps):
    run = collected(log("a", follows(1, at_s=5)))
    run.histories = Histories([put("a", clients_s)])

    assert len(node_logs(run).missing) == gaps


@pytest.mark.parametrize(("begin_s", "gaps"), [(4, 1), (6, 0)])
def test_gap_before_the_period_does_not_matter(begin_s, gaps):
    run = collected(log("a", follows(1, at_s=5)), period=Period(begin=utc(begin_s), members=("a",)))
    run.histories = Histories([put("a", 7)])

    assert len(node_logs(run).missing) == gaps


def test_each_gap_matters_if_the_clients_use_another_clock():
    run = logs(a=[started(1, last_log_index=5, at_s=5), applies(1, 8, at_s=6)])
    run.histories = Histories([put("a", 1000)])

    assert node_logs(run).missing[0].startswith("a has no log before 00:00:05.000")


def test_saved_log_must_begin_with_the_nodes_start():
    run = logs(a=[follows(1)])
    run.histories = Histories([put("a", 3)])

    assert node_logs(run).missing == ["a.log does not begin with a node_started event: older lines are missing."]


# -- recorded results --------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("check", [expectations, scenario, simulator])
def test_check_does_not_apply_to_a_run_without_its_file(check):
    assert check(Run()) is None


def test_simulator_has_checked_each_of_its_steps():
    assert simulator(Run(simulated=Simulated(steps=12))).checked == 12


def test_failed_expectation_is_a_violation_and_an_open_one_is_missing_evidence():
    recorded = [
        Expectation("voters: 3", "failed", "2 voters"),
        Expectation("lost_writes: 0", "passed", "none"),
        Expectation("reach: failover", "inconclusive", "not reached"),
        Expectation("works_again", "failed", "n1 exited", findings=(NodeCrashed("n1", 2),)),
    ]

    found = expectations(Run(expectations=recorded))

    assert (found.checked, found.missing) == (4, ["reach: failover: not reached"])
    assert [(each.expectation, each.finding) for each in found.violations] == [
        ("voters", None),
        ("", NodeCrashed("n1", 2)),
    ]
    assert found.violations[0].what == "Expected voters: 3. Found: 2 voters."


@pytest.mark.parametrize(
    ("results", "violations"),
    [
        (["passed, 3 of 3 steps passed"], 0),
        (["passed, 3 of 3 steps held"], 0),
        (["passed, 2 of 3 steps passed"], 1),
        (["failed, 3 of 3 steps passed"], 1),
        (["failed, 0 of 3 steps passed", "failed, 1 of 3 steps passed", "passed, 3 of 3 steps passed"], 0),
    ],
)
def test_last_run_of_the_client_scenario_must_pass_every_step(results, violations):
    found = scenario(Run(client=["Step 1", *(f"RESULT: {result}" for result in results)]))
    assert (found.checked, len(found.violations), found.missing) == (3, violations, [])


@pytest.mark.parametrize("lines", [[], [" "], ["Step 1"]])
def test_client_scenario_without_a_result_has_checked_nothing(lines):
    found = scenario(Run(client=lines))
    assert (found.checked, len(found.missing)) == (0, 1)


def test_log_of_a_workload_is_no_client_scenario():
    assert scenario(Run(client=["300 operations"])) is None


@pytest.mark.parametrize(
    ("log_of_b", "status"),
    [
        ([started(), votes(1, "a")], "pass"),
        ([votes(1, "a")], "inconclusive"),
        ([started(), event("log_lines_dropped", 0, lines=3), votes(1, "a")], "inconclusive"),
        ([votes(1, "a"), votes(1, "c")], "fail"),
    ],
)
def test_rule_does_not_pass_on_a_log_that_may_have_lost_its_violation(log_of_b, status):
    verdict = check_run(logs(a=[started(), leads(1)], b=log_of_b))
    check = next(check for check in verdict.checks if check.name == "One vote per term")
    assert (check.status, bool(check.missing)) == (status, status == "inconclusive")


@pytest.mark.parametrize(
    ("violations", "last", "gaps"),
    [
        ([Violation(what="No majority had the writes.")], event("node_stopped", 1, reason="SIGTERM"), 0),
        ([Violation(what="No majority had the writes.")], follows(1), 1),
        ([], event("node_stopped", 1, reason="SIGTERM"), 1),
    ],
)
def test_log_that_lacks_the_writes_of_a_broken_cluster_has_no_gap_if_it_has_its_end(violations, last, gaps):
    run = logs(a=[started(), applies(1, 1), last])
    run.histories = Histories([put("a", at_s) for at_s in range(1, 5)])
    run.fault_scenario = FaultScenario(violations=violations)
    assert len(node_logs(run).missing) == gaps
