"""What each key under `expect` demands of a run. Its first step begins at 10 s, and its clients stop at 30 s."""

import pytest

from raftlab.experiments.judging.expectations import Evidence, Observed, Result, compare
from raftlab.experiments.judging.situations import Election
from raftlab.experiments.plan.experiment_format import Expectations, Experiment, Step
from raftlab.experiments.plan.targets import TargetedFault
from raftlab.verdict.facts import Expectation, Histories, Primary
from raftlab.verdict.findings import NodeCrashed
from raftlab.verdict.verdict import Violation
from tests.raftlab.experiments.operations import NODES, get, put


def results(expect, operations=(), faults=(), time_factor=1.0, **evidence):
    experiment = Experiment(name="mine", lesson="-", steps=(), expect=Expectations(**expect))
    observed = Observed(Evidence(histories=Histories([*operations]), **evidence), faults, 10.0, 30.0)
    return compare(experiment, observed, time_factor)


def result(expect, *arguments, **evidence):
    """That of the one expectation."""
    return results(expect, *arguments, **evidence)[-1]


def kill(at_s=10.0, **fields):
    """Of the leader, for 4 s."""
    step = Step(action="kill", duration="4s")
    return TargetedFault(step, ("n1",), **({"unseats": True, "at_s": at_s, "end_s": at_s + 4} | fields))


def elected(*times_s):
    return [Election(at_s, "n2", term) for term, at_s in enumerate(times_s, start=2)]


def lost_write(key="k"):
    return [put("n1", 5, key=key, value="a"), *(get(node, 31, key=key, output=None) for node in NODES)]


KEPT_WRITE = [put("n1", 5, value="a"), get("n1", 31, output="a")]
STALE_READ = [put("n1", 5, value="a"), get("n2", 6, output=None), *(get(node, 31, output="a") for node in NODES)]

# -- what is always checked --------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("evidence", "status", "detail"),
    [
        ({"rules_checked_on": "9 lines"}, "passed", "checked on 9 lines"),
        ({"missing": ["n1.log is empty", "n2.log too"]}, "inconclusive", "n1.log is empty; n2.log too"),
        (
            {"violations": [Violation(what="First.", rule="A"), Violation(what="Second.", rule="B")], "missing": ["-"]},
            "failed",
            "First. Violated rules: A, B.",
        ),
    ],
)
def test_nodes_that_log_events_must_follow_the_rules_of_raft(evidence, status, detail):
    assert results({}, **evidence) == [Result("raft_rules", status, detail)]


@pytest.mark.parametrize(("status", "has_finding"), [("failed", True), ("inconclusive", False), ("passed", False)])
def test_any_other_server_must_work_again(status, has_finding):
    crash = (NodeCrashed("n1", 2),)

    found = results({}, recovery=(status, "why"), findings=crash)

    assert found == [Result("works_again", status, "why", findings=crash if has_finding else ())]


def test_expectations_about_events_are_omitted_for_a_server_that_logs_none():
    expect = {"new_leader_within": "1s", "same_leader": True, "voters": 3, "acknowledged_writes": 1}
    assert [found.kind for found in results(expect, recovery=("passed", ""))] == ["works_again", "acknowledged_writes"]


@pytest.mark.parametrize(("formed_s", "status", "findings"), [(0.0, "failed", 1), (None, "inconclusive", 0)])
def test_writes_need_a_majority_in_every_experiment(formed_s, status, findings):
    stopped = TargetedFault(Step(action="pause"), ("n2", "n3"), at_s=10.0, acted_s=(10.0, 20.0))

    found = result({}, [put("n1", at_s) for at_s in (11, 12, 13)], [stopped], nodes=NODES, formed_s=formed_s)

    assert (found.kind, found.status, len(found.findings)) == ("writes_need_majority", status, findings)
    assert "n1" in found.detail


def test_result_is_recorded_with_its_label_kind_and_value():
    recorded = result({"same_leader": True}).recorded()
    assert recorded == Expectation("same_leader: true", "passed", recorded.detail, (), "same_leader", "true")


# -- elections ---------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("times_s", "status"),
    [([10.5], "passed"), ([12], "passed"), ([12.5], "failed"), ([9], "failed"), ([10], "failed"), ([11, 25], "passed")],
)
def test_new_leader_must_follow_the_fault_in_time(times_s, status):
    assert result({"new_leader_within": "2s"}, [], [kill()], elections=elected(*times_s)).status == status


@pytest.mark.parametrize(
    ("times_s", "status"), [([10.2, 20.3], "passed"), ([10.7, 20.3], "failed"), ([10.2], "failed")]
)
def test_slowest_failover_decides(times_s, status):
    assert (
        result({"new_leader_within": "500ms"}, [], [kill(), kill(20.0)], elections=elected(*times_s)).status == status
    )


def test_failover_time_needs_a_fault_of_the_leader():
    found = result({"new_leader_within": "2s"}, [], [kill(unseats=False)], elections=elected(11))
    assert found.status == "inconclusive"


@pytest.mark.parametrize(("at_s", "status"), [(15, "failed"), (16.5, "passed"), (19, "passed"), (19.5, "failed")])
def test_without_a_majority_the_failover_time_starts_when_the_nodes_are_back(at_s, status):
    """The step is held until 16 s, and the last node responds at 17 s."""
    stopped = kill(stops_majority=True, held_s=2.0, end_s=17.0)
    assert result({"new_leader_within": "2s"}, [], [stopped], elections=elected(at_s)).status == status


@pytest.mark.parametrize(("at_s", "status"), [(16, "passed"), (16.5, "failed")])
def test_real_nodes_get_a_longer_time_limit(at_s, status):
    found = result({"new_leader_within": "2s"}, [], [kill()], 3.0, elections=elected(at_s))

    assert found.status == status
    assert found.detail == f"n2 became leader of term 2 after {at_s - 10:.2f} s (limit with real nodes: 6 s)"


@pytest.mark.parametrize(
    ("expect", "time_factor"), [({"write_gap_above": "1s"}, 3.0), ({"write_gap_below": "1s"}, 1.0)]
)
def test_limit_that_is_not_scaled_is_not_repeated(expect, time_factor):
    assert "real nodes" not in result(expect, KEPT_WRITE, [], time_factor).detail


@pytest.mark.parametrize(("at_s", "is_same"), [(9, True), (10, False), (20, False)])
@pytest.mark.parametrize("expected", [True, False])
def test_only_an_election_after_the_first_step_changes_the_leader(at_s, is_same, expected):
    found = result({"same_leader": expected}, elections=elected(at_s))
    assert found.status == ("passed" if is_same == expected else "failed")


@pytest.mark.parametrize(("voters", "status"), [(2, "failed"), (3, "passed"), (4, "failed")])
def test_number_of_voters_must_match(voters, status):
    assert result({"voters": 3}, voters=voters).status == status


# -- writes ------------------------------------------------------------------------------------------------------------


def acknowledged_at(*times_s):
    return [put("n1", at_s - 0.5, took_s=0.5) for at_s in times_s]


@pytest.mark.parametrize(
    ("times_s", "gap_s"),
    [
        ([1, 14, 22, 26], 8),
        ([9, 18, 24], 8),  # from the first step
        ([10, 16, 22, 45], 8),  # until the clients stop
        ([1, 14, 18, 22, 26], 4),
    ],
)
def test_write_gap_is_the_longest_time_without_an_acknowledgment(times_s, gap_s):
    def status(**expect):
        return result(expect, acknowledged_at(*times_s)).status

    assert (status(write_gap_below=f"{gap_s}s"), status(write_gap_below=f"{gap_s}.1s")) == ("failed", "passed")
    assert (status(write_gap_above=f"{gap_s}s"), status(write_gap_above=f"{gap_s}.1s")) == ("passed", "failed")


def test_write_gap_may_be_shorter_than_a_second():
    writes = acknowledged_at(*(tenth / 10 for tenth in range(90, 300, 2)))
    assert result({"write_gap_below": "300ms"}, writes).status == "passed"


@pytest.mark.parametrize("times_s", [[], [11, 12]])
def test_write_gap_says_nothing_about_a_server_that_did_not_work_before(times_s):
    assert result({"write_gap_above": "1s"}, acknowledged_at(*times_s)).status == "inconclusive"


def test_late_acknowledgment_does_not_end_an_expected_outage():
    """The write may have been committed before the fault. For its client, the gap still ends."""
    writes = [put("n1", 5), put("n1", 9, took_s=11)]

    assert result({"write_gap_above": "15s"}, writes, [kill()]).status == "passed"
    assert result({"write_gap_below": "15s"}, writes, [kill()]).status == "passed"


def test_late_acknowledgment_does_not_end_a_short_outage_either():
    writes = [put("n1", 9, took_s=1.3), *acknowledged_at(*(half / 2 for half in range(20, 61) if half != 21))]
    assert result({"write_gap_above": "900ms"}, writes, [kill()]).status == "passed"


def test_write_during_the_fault_ends_an_expected_outage():
    assert result({"write_gap_above": "15s"}, [put("n1", 5), put("n1", 10, took_s=10)], [kill()]).status == "failed"


@pytest.mark.parametrize(("expected", "status"), [(1, "passed"), (2, "passed"), (3, "failed")])
def test_only_successful_writes_count_as_acknowledged(expected, status):
    operations = [put("n1", 1), put("n1", 9, took_s=2), put("n1", 12, result="fail"), get("n1", 13)]
    assert result({"acknowledged_writes": expected}, operations, [kill()], 3.0).status == status


# -- the history -------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("operations", "allowed", "status"),
    [
        (KEPT_WRITE, 0, "passed"),
        (STALE_READ, 0, "passed"),
        (lost_write(), 0, "failed"),
        (lost_write(), 1, "passed"),
        (KEPT_WRITE[:1], 0, "inconclusive"),
    ],
)
def test_lost_writes_are_counted_by_later_reads(operations, allowed, status):
    assert result({"lost_writes": allowed}, operations).status == status


@pytest.mark.parametrize(("keys", "ending"), [("ab", "is lost."), ("abc", "is lost. 1 more violation.")])
def test_only_two_lost_writes_are_listed(keys, ending):
    operations = sorted((each for key in keys for each in lost_write(key)), key=lambda operation: operation.call)

    found = result({"lost_writes": 0}, operations)

    assert (found.status, found.detail.count("is lost"), found.detail.endswith(ending)) == ("failed", 2, True)


@pytest.mark.parametrize(
    ("operations", "expected", "status"),
    [
        (KEPT_WRITE, True, "passed"),
        (KEPT_WRITE, False, "failed"),
        (STALE_READ, True, "failed"),
        (STALE_READ, False, "passed"),
        (KEPT_WRITE[:1], True, "inconclusive"),
        (KEPT_WRITE[:1], False, "inconclusive"),
    ],
)
def test_experiment_can_expect_a_history_that_is_linearizable_or_one_that_is_not(operations, expected, status):
    assert result({"linearizable": expected}, operations).status == status


def test_server_may_allow_stale_reads_but_no_loss():
    expect = {"linearizable": True, "lost_writes": 0}

    stale = results(expect, STALE_READ, allows_stale_reads=True)[1:]
    assert [(found.value, found.status) for found in stale] == [("0", "passed"), ("except stale reads", "passed")]
    assert result({"lost_writes": 0}, lost_write(), allows_stale_reads=True).status == "failed"


@pytest.mark.parametrize("expect", [{"lost_writes": 0}, {"linearizable": True}])
def test_only_asynchronous_replication_may_lose_writes(expect):
    assert result(expect, lost_write(), primary=Primary(asynchronous=False)).status == "failed"

    found = result(expect, lost_write(), primary=Primary(asynchronous=True))
    assert (found.value, found.status) == ("not promised", "passed")


def test_asynchronous_server_is_not_required_to_break_a_promise():
    assert result({"linearizable": False}, KEPT_WRITE, primary=Primary(asynchronous=True)).status == "passed"
