"""The verdict follows from the kinds and statuses of the results, never from their wording."""

from itertools import permutations

import pytest

from raftlab.experiments.judging.expectations import Result
from raftlab.experiments.judging.judge import verdict
from raftlab.experiments.minimize import kind
from raftlab.verdict.check import check_run
from raftlab.verdict.facts import Expectation, Run
from raftlab.verdict.findings import NodeCrashed


@pytest.mark.parametrize(
    ("passed", "inconclusive", "failed", "expected"),
    [
        ("", "", "", "inconclusive"),
        ("lost_writes reach lab", "", "", "passed"),
        ("lost_writes", "reach", "", "inconclusive"),
        ("lost_writes", "lab", "", "inconclusive"),
        ("lab writes_need_majority", "", "write_gap_below", "failed"),
        ("", "reach healthy_again lost_writes", "works_again", "failed"),
        # A doubt excuses a failure to make progress …
        ("", "lab", "write_gap_below works_again", "inconclusive"),
        ("", "faults", "new_leader_within", "inconclusive"),
        ("", "writes_need_majority", "write_gap_above", "inconclusive"),
        # … but never a safety violation.
        ("", "lab faults", "raft_rules", "failed"),
        ("", "lab faults", "writes_need_majority", "failed"),
        ("", "lab faults", "linearizable", "failed"),
        ("", "lab writes_need_majority", "lost_writes works_again", "failed"),
    ],
)
def test_verdict(passed, inconclusive, failed, expected):
    kinds = {"passed": passed, "inconclusive": inconclusive, "failed": failed}
    results = [Result.of(name, "1", status, "") for status, names in kinds.items() for name in names.split()]
    assert {verdict(order) for order in permutations(results)} == {expected}


def test_stall_does_not_excuse_a_crash():
    crash = Result("works_again", "failed", "", findings=(NodeCrashed("n1", 1),))
    assert verdict([Result("lab", "inconclusive", ""), crash]) == "failed"


@pytest.mark.parametrize(
    "line",
    [Result.of("voters", "3", "failed", "").recorded(), Expectation("voters: 3", "failed", "")],
    ids=["current", "released"],
)
def test_saved_failure_keeps_its_kind(line):
    assert [kind(violation) for violation in check_run(Run(expectations=[line])).violations] == ["voters"]
