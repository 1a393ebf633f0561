"""A follower must not delete an entry that the leader of its term has."""

import pytest

from raftlab.base import rules
from raftlab.verdict.check import check_run
from raftlab.verdict.checks.deletions import truncates_only_a_conflict
from tests.raftlab.verdict.logged import applies, leads, logs, places, truncates


def deletes(index, entry_term, leader_term=0):
    return truncates(4, index, 9) | {"terms": [[index, entry_term]], "leader_term": leader_term}


def under_leader(*events):
    """The leader of term 4 was elected with a log up to entry 5 of term 2."""
    return logs(a=[leads(4, last=(5, 2))], b=events)


@pytest.mark.parametrize(
    ("events", "index", "evidence"),
    [
        pytest.param([deletes(3, 1, leader_term=1)], 3, "b.log:1", id="replaced by the same entry"),
        pytest.param([deletes(7, 4)], 7, "b.log:1", id="created by the leader"),
        pytest.param([deletes(5, 2)], 5, "a.log:1 b.log:1", id="in the log that won"),
        pytest.param([applies(4, 6, 4), truncates(4, 7, 9, 6)], 7, "b.log:1 b.log:2", id="an earlier release"),
    ],
)
def test_deleting_an_entry_of_the_leader_is_a_violation(events, index, evidence):
    run = under_leader(*events)

    assert places(truncates_only_a_conflict(run)) == [("b", index, evidence)]
    assert rules.TRUNCATES_ONLY_A_CONFLICT.id in [found.rule_id for found in check_run(run).violations]


@pytest.mark.parametrize(
    "events",
    [
        pytest.param([deletes(6, 2, leader_term=4)], id="a conflict"),
        pytest.param([deletes(8, 2), deletes(7, 2), deletes(6, 2)], id="one conflict after another"),
        pytest.param([deletes(7, 4, leader_term=5)], id="before adopting the next term"),
        pytest.param([deletes(3, 1)], id="the leader's entry is unknown"),
        pytest.param([deletes(1, 4)], id="another attempt to create the cluster"),
        pytest.param([applies(4, 5, 2), truncates(4, 6, 9, 5)], id="no terms"),
        pytest.param([applies(4, 6, 4), truncates(4, 6, 9, 5)], id="the replacement is logged first"),
    ],
)
def test_other_deletions_are_not_reported(events):
    assert truncates_only_a_conflict(under_leader(*events)) is None
