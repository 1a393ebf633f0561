"""What a server has promised decides which anomalies of its history are violations."""

from pathlib import Path

import pytest

from raftlab.verdict.checks.clients import acknowledged_writes, linearizability
from raftlab.verdict.explaining.finding_text import STALE_BY_DESIGN
from raftlab.verdict.facts import Histories, Primary, Run
from raftlab.verdict.inferences.empty_disks import NO_VOLUME
from tests.raftlab.experiments.operations import NODES, get, operation, put
from tests.raftlab.verdict.logged import applies, leads, logs, started

WRITE = put("n1", 3, value="a")
KEPT = [WRITE, get("n1", 9, output="a")]
LOST = [WRITE, *(get(node, 9, output=None) for node in NODES)]
STALE = [WRITE, get("n2", 4, output=None), *(get(node, 9, output="a") for node in NODES)]
INVENTED = [WRITE, get("n1", 4, output="never written"), *(get(node, 9, output="a") for node in NODES)]
BOTH = [acknowledged_writes, linearizability]


def history(operations, **promises):
    return Run(histories=Histories(operations), **promises)


def findings(checked):
    return [found.finding.id for found in checked.violations]


@pytest.mark.parametrize(
    ("promises", "violating"),
    [
        ({}, [LOST, STALE, INVENTED]),
        ({"primary": Primary(asynchronous=False)}, [LOST, STALE, INVENTED]),
        ({"allows_stale_reads": True}, [LOST, INVENTED]),
        ({"primary": Primary(asynchronous=True)}, [INVENTED]),
        ({"allows_lost_writes": True}, []),
    ],
)
def test_anomaly_is_a_violation_unless_the_server_allows_it(promises, violating):
    def fails(operations):
        return any(check(history(operations, **promises)).violations for check in BOTH)

    assert [operations for operations in (KEPT, LOST, STALE, INVENTED) if fails(operations)] == violating


@pytest.mark.parametrize("primary", [None, Primary(asynchronous=False)])
def test_only_a_write_that_no_node_returns_anymore_is_lost(primary):
    found = [findings(acknowledged_writes(history(each, primary=primary))) for each in (LOST, STALE)]
    assert found == [["lost-write"], []]


@pytest.mark.parametrize("check", BOTH)
def test_server_that_may_lose_everything_is_not_tested(check):
    found = check(history(KEPT, allows_lost_writes=True))
    assert (found.checked, bool(found.untested)) == (0, True)


@pytest.mark.parametrize("check", BOTH)
def test_incomplete_history_proves_nothing(check):
    found = check(Run(histories=Histories(LOST, error="Lines are missing.")))
    assert (found.checked, found.violations, found.missing) == (0, [], ["Lines are missing."])


@pytest.mark.parametrize("check", BOTH)
def test_history_needs_a_read(check):
    assert check(history([WRITE, get("n1", 9, result="unknown", output=None)])).missing
    assert not check(history(KEPT)).missing


def test_only_completed_operations_count_as_checked():
    run = history([put("n1", 1, result="fail"), put("n1", 2, result="unknown"), *KEPT])

    assert (acknowledged_writes(run).checked, linearizability(run).checked) == (1, 2)
    assert linearizability(run).detail == "2 operations by 1 client on 1 key; 1 more without a response"


def test_limit_of_a_history_format_is_missing_evidence():
    assert linearizability(Run(histories=Histories(KEPT, limit="It has transactions."))).missing == [
        "It has transactions."
    ]


@pytest.mark.parametrize(("allows_stale_reads", "doubts"), [(True, 1), (False, 0)])
def test_counter_with_stale_reads_needs_a_final_read(allows_stale_reads, doubts):
    first, last = (operation("incr", "n1", at_s, value=1, output=at_s) for at_s in (1, 3))
    histories = Histories([first, get("n1", 2, output="1"), last], model="counter")

    assert len(acknowledged_writes(Run(histories=histories, allows_stale_reads=allows_stale_reads)).missing) == doubts


def test_register_with_stale_reads_may_end_with_a_write():
    assert acknowledged_writes(history([*KEPT, put("n1", 10, key="other")], allows_stale_reads=True)).missing == []


@pytest.mark.parametrize(
    ("operations", "outputs", "is_suggested"),
    [(STALE, {"n1": Path("n1.out")}, True), (STALE, {}, False), (INVENTED, {"n1": Path("n1.out")}, False)],
)
def test_only_a_server_under_test_may_serve_stale_reads_by_design(operations, outputs, is_suggested):
    (found,) = linearizability(history(operations, outputs=outputs)).violations
    assert (STALE_BY_DESIGN in found.usual_causes, STALE_BY_DESIGN in found.cause) == (is_suggested, is_suggested)


# -- with the logs of the nodes ----------------------------------------------------------------------------------------


def with_log(operations, *lines):
    run = logs(n1=[started(), applies(1, 4), *lines])
    run.histories = Histories(operations)
    return run


@pytest.mark.parametrize(("times_s", "terms"), [([2.5], []), ([4], [2]), ([9.005], [2]), ([4, 5, 6, 10], [4])])
def test_loss_names_the_last_election_between_the_write_and_the_read(times_s, terms):
    elections = [leads(term, last=(4, 1), at_s=at_s) for term, at_s in enumerate(times_s, start=2)]

    (found,) = acknowledged_writes(with_log(LOST, *elections, applies(1, 8, at_s=11))).violations

    named = [sentence.partition(" at ")[0] for sentence in found.why if "became the leader" in sentence]
    assert named == [f"n1 became the leader of term {term}" for term in terms]


def test_election_after_the_last_read_may_have_lost_a_write():
    assert acknowledged_writes(with_log(KEPT, leads(2, last=(4, 1), at_s=10))).untested_parts


def wiped(at_s):
    return started(incarnation="new", at_s=at_s)


@pytest.mark.parametrize(("at_s", "is_cause"), [(5, True), (10, False)])
def test_lost_disks_explain_only_a_later_loss(at_s, is_cause):
    (found,) = acknowledged_writes(with_log(LOST, wiped(at_s))).violations
    assert (found.usual_causes == (NO_VOLUME,), found.cause == NO_VOLUME) == (is_cause, is_cause)


def test_write_is_lost_with_the_disks_if_no_read_follows():
    (found,) = acknowledged_writes(with_log(KEPT, wiped(10))).violations
    assert (found.node, found.evidence, found.usual_causes) == ("n1", ("n1.log:3",), (NO_VOLUME,))


def test_write_after_the_loss_of_the_disks_is_not_affected():
    assert acknowledged_writes(with_log([put("n1", 6, value="a"), KEPT[1]], wiped(5))).violations == []


def test_read_of_another_key_after_the_loss_of_the_disks_leaves_a_doubt():
    found = acknowledged_writes(with_log([*KEPT, get("n1", 11, key="other", output=None)], wiped(10)))

    assert found.violations == []
    assert "No later read shows that key k survived" in found.missing[0]
