"""A node that cannot reach a majority must not acknowledge writes."""

import pytest

from raftlab.experiments.judging.majority import check_majority, unconfirmed
from raftlab.experiments.plan.experiment_format import Step
from raftlab.experiments.plan.targets import Effect, TargetedFault, links
from tests.raftlab.experiments.operations import NODES, get, operation, put


def cluster(size):
    return [f"n{number}" for number in range(1, size + 1)]


def fault(action, nodes, among=NODES, at_s=10.0, **fields):
    """It acts for 10 s."""
    step = Step(action=action)
    return TargetedFault(step, tuple(nodes), links(step, nodes, among), at_s=at_s, acted_s=(at_s, at_s + 10), **fields)


def three_writes(node, at_s=11):
    return [put(node, at_s + delay_s) for delay_s in range(3)]


ISOLATION = fault("partition", ["n1"])


@pytest.mark.parametrize(
    ("size", "reachable", "is_quorum"),
    [(2, 1, False), (3, 1, False), (3, 2, True), (4, 2, False), (4, 3, True), (5, 2, False), (5, 3, True)],
)
@pytest.mark.parametrize("action", ["partition", "kill", "pause"])
def test_quorum_is_more_than_half_of_the_nodes(action, size, reachable, is_quorum):
    nodes = cluster(size)

    found = check_majority(three_writes("n1"), [fault(action, nodes[reachable:], nodes)], nodes)

    assert (found is None or found.status == "passed") == is_quorum


def test_finding_names_the_nodes_and_the_write_that_was_acknowledged_first():
    nodes = cluster(5)
    writes = [put("n2", 11, took_s=5), put("n1", 12), put("n1", 13)]

    status, detail, (finding,) = check_majority(writes, [fault("partition", ["n1", "n2"], nodes)], nodes)

    assert (status, finding.nodes, finding.count, finding.first) == ("failed", ("n1", "n2"), 3, writes[1])
    assert "n1 and n2" in detail


@pytest.mark.parametrize(
    ("third", "status"),
    [
        (put("n1", 10), "failed"),
        (put("n1", 19, took_s=1), "failed"),
        (put("n1", 9.9, took_s=1), "passed"),  # it may have been committed before the fault
        (put("n1", 19.5, took_s=1), "passed"),  # or after it
        (put("n1", 15, result="fail"), "passed"),
        (get("n1", 15), "passed"),
        (operation("cas", "n1", 15, output=False), "passed"),
    ],
)
def test_proof_needs_three_successful_writes_within_the_fault(third, status):
    assert check_majority([put("n1", 11), put("n1", 12), third], [ISOLATION], NODES).status == status


def test_fault_without_effect_does_not_hide_a_later_one():
    missed = fault("partition", ["n1"], at_s=0.0, effect=Effect("skipped"))
    assert check_majority(three_writes("n1"), [missed, ISOLATION], NODES).status == "failed"


@pytest.mark.parametrize(("reader", "is_tested"), [("n1", True), ("n2", False)])
def test_value_that_crosses_the_partition_shows_that_it_separated_nothing(reader, is_tested):
    writes = three_writes("n1")

    found = check_majority([*writes, get(reader, 15, output=writes[0].value)], [ISOLATION], NODES)

    assert (found is not None) == is_tested


def test_older_value_on_the_other_side_excuses_nothing():
    operations = [*three_writes("n1"), get("n2", 15, output="older")]
    assert check_majority(operations, [ISOLATION], NODES).status == "failed"


def test_increment_cannot_be_recognized_by_its_amount():
    increments = [operation("incr", "n1", at_s, value=1, output=at_s) for at_s in (11, 12, 13)]
    assert check_majority([*increments, get("n2", 15, output=1)], [ISOLATION], NODES).status == "failed"


def test_nodes_are_voters_from_the_start_unless_the_platform_says_otherwise():
    assert check_majority(three_writes("n1", 1), [fault("partition", ["n1"], at_s=0.0)], NODES).status == "failed"


def test_early_writes_are_excused_if_the_formed_cluster_rejects_them():
    faults = [ISOLATION, fault("partition", ["n1"], at_s=30.0), fault("partition", ["n1"], at_s=50.0)]
    assert check_majority(three_writes("n1"), faults, NODES, formed_s=50.0).status == "passed"


def test_fault_with_the_most_doubtful_writes_is_repeated():
    later = fault("partition", ["n1"], at_s=30.0)
    assert unconfirmed([put("n1", 11), *three_writes("n1", 31)], [ISOLATION, later], NODES) is later


@pytest.mark.parametrize("writes", [[], [*three_writes("n1"), put("n2", 15)]], ids=["passed", "failed"])
def test_clear_result_needs_no_repetition(writes):
    assert unconfirmed(writes, [ISOLATION], NODES) is None
