"""The shortest logs that break, or just keep, the rules of Figure 3 for entries."""

import pytest

from raftlab.base import rules
from raftlab.verdict.checks.logs import (
    committed_entries_stay,
    leader_append_only,
    leader_completeness,
    log_matching,
    state_machine_safety,
)
from tests.raftlab.verdict.logged import applies, event, leads, logs, places, started, steps_down, truncates, votes

# -- Leader Append-Only ------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(("last_index", "deleted"), [(4, "entry 4"), (5, "entries 4 to 5")])
def test_leader_must_not_delete_entries(last_index, deleted):
    found = leader_append_only(logs(a=[leads(2, last=(5, 1)), truncates(2, 4, last_index)]))

    assert places(found) == [("a", 4, "a.log:1 a.log:2")]
    assert f"a deleted {deleted} from" in found.violations[0].what


@pytest.mark.parametrize(("last_log_index", "violations"), [(4, [("a", 5, "a.log:1 a.log:2")]), (5, []), (6, [])])
def test_leader_must_step_down_with_all_its_entries(last_log_index, violations):
    assert places(leader_append_only(logs(a=[leads(2, last=(5, 1)), steps_down(2, last_log_index)]))) == violations


def test_follower_may_delete_entries_even_if_it_was_the_leader():
    found = leader_append_only(logs(a=[leads(2, last=(5, 1)), truncates(3, 4, 5)], b=[truncates(2, 4, 5), leads(3)]))
    assert (found.checked, found.violations) == (2, [])


# -- Log Matching and State Machine Safety -----------------------------------------------------------------------------


@pytest.mark.parametrize("check", [log_matching, state_machine_safety])
def test_node_that_applies_another_entry_later_is_the_violation(check):
    run = logs(a=[applies(1, 4, digest="other", at_s=9)], b=[applies(1, 4)])
    assert places(check(run)) == [("a", 4, "a.log:1 b.log:1")]


def test_entries_of_different_terms_at_an_index_break_only_state_machine_safety():
    run = logs(a=[applies(2, 4, entry_term=1)], b=[applies(2, 4, entry_term=2)])
    assert (places(log_matching(run)), places(state_machine_safety(run))) == ([], [("b", 4, "a.log:1 b.log:1")])


@pytest.mark.parametrize("check", [log_matching, state_machine_safety])
@pytest.mark.parametrize(
    ("first", "second", "checked"),
    [
        ([applies(1, 4)], [applies(1, 4)], 1),
        ([started(), applies(1, 4), started(1), applies(1, 4)], [], 1),
        ([applies(1, 4), applies(1, 4)], [applies(1, 8)], 0),
        ([applies(1, 0)], [applies(1, 0)], 0),
    ],
)
def test_entry_is_checked_only_if_two_processes_applied_it(check, first, second, checked):
    found = check(logs(a=first, b=second))
    assert (found.checked, found.violations) == (checked, [])


def test_difference_names_the_last_common_entry_and_the_leader_that_wrote_both():
    def applied(digest):
        return [applies(1, 1), applies(1, 2), applies(1, 4, digest=digest), applies(1, 8, digest=digest)]

    run = logs(a=applied("a"), b=applied("b"), c=[leads(1), applies(1, 1)], d=[leads(2)])

    _, found = state_machine_safety(run).violations
    assert (found.why[0], found.why[-1]) == (
        "Their logs are identical up to entry 2.",
        "The leader of that term was c.",
    )


def test_terms_within_a_log_must_not_decrease():
    run = logs(a=[applies(2, 4, entry_term=2), applies(2, 8, entry_term=1)], b=[applies(2, 1), applies(2, 2)])
    assert places(log_matching(run)) == [("a", 8, "a.log:1 a.log:2")]


def test_terms_are_compared_by_index_and_only_within_one_log():
    late_snapshot = applies(2, 4, entry_term=1, name="snapshot_taken")
    run = logs(a=[applies(2, 8, entry_term=2), late_snapshot], b=[applies(1, 16, entry_term=1)])
    assert log_matching(run).violations == []


def test_conflict_with_a_committed_entry_breaks_state_machine_safety():
    conflict = event("committed_entry_conflict", 3, index=9, own_term=2, leader_term=3)

    found = state_machine_safety(logs(a=[conflict]))

    assert places(found) == [("a", 9, "a.log:1")]
    assert (
        found.violations[0].what == "a had committed entry 9 (term 2), but the leader of term 3 has entry 9 (term 3)."
    )


# -- Leader Completeness -----------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("last", "is_complete"),
    [
        ((4, 2), True),
        ((5, 2), True),
        ((5, 3), True),
        ((3, 2), False),
        ((4, 1), False),
        ((4, 3), False),
        ((5, 1), False),
    ],
)
def test_leader_must_have_each_entry_that_was_applied_in_an_earlier_term(last, is_complete):
    found = leader_completeness(logs(a=[leads(4, last=last)], b=[applies(2, 4, entry_term=2, at_s=9)]))
    assert (found.checked, places(found)) == (1, [] if is_complete else [("a", 4, "a.log:1 b.log:1")])


@pytest.mark.parametrize("knows", [truncates(1, 5, 5, commit_index=4), leads(1, last=(4, 1), commit_index=4)])
@pytest.mark.parametrize(("last", "violations"), [((3, 1), 1), ((4, 1), 0), ((4, 2), 0)])
def test_commit_index_also_shows_that_an_entry_is_committed(knows, last, violations):
    assert len(leader_completeness(logs(a=[leads(3, last=last)], b=[knows])).violations) == violations


def test_leader_must_have_what_it_knows_to_be_committed():
    assert places(leader_completeness(logs(a=[leads(2, last=(3, 1), commit_index=4)]))) == [("a", 4, "a.log:1")]


def test_leader_need_not_have_the_entries_of_its_own_term_yet():
    assert leader_completeness(logs(a=[applies(2, 4, entry_term=2)], b=[leads(2, last=(3, 1))])).violations == []


@pytest.mark.parametrize(("last", "lacking"), [((7, 2), 8), ((9, 1), 4)])
def test_highest_committed_index_and_highest_committed_term_both_count(last, lacking):
    knows = [applies(2, 4, entry_term=2), truncates(2, 9, 9, commit_index=8), applies(2, 2)]
    (found,) = leader_completeness(logs(a=[leads(3, last=last)], b=knows)).violations
    assert found.index == lacking


def test_only_elections_after_a_commit_test_leader_completeness():
    first = [leads(1), applies(1, 4)]
    assert leader_completeness(logs(a=first)).untested
    assert not leader_completeness(logs(a=[])).untested, "logs without any election are missing evidence"

    found = leader_completeness(logs(a=first, b=[leads(2, last=(4, 1)), leads(3, last=(4, 1))]))
    assert (found.checked, found.untested) == (2, "")
    assert found.detail.startswith("3 leaders, 2 of them")


def test_incomplete_leader_is_explained_by_the_holders_and_the_votes():
    """e has no log, so its vote may be real."""
    run = logs(
        a=[leads(3, last=(3, 1), voters=["a", "b", "c", "e"], at_s=5)],
        b=[applies(1, 2), votes(3, "a"), applies(1, 4, at_s=9)],
        c=[applies(1, 4), votes(2, "a")],
    )

    (found,) = leader_completeness(run).violations

    assert found.why == (
        "a's log ends at entry 3 (term 1).",
        "c had already applied entry 4.",
        "a counted votes from b, c and e.",
        "The log of c does not record this vote.",
    )


# -- committed entries stay --------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "lines",
    [
        [applies(1, 2), applies(1, 8), applies(1, 4)],
        [leads(1, commit_index=2), leads(2, commit_index=8), truncates(3, 9, 9, commit_index=4)],
    ],
)
def test_commit_index_and_applied_index_must_not_decrease(lines):
    found = committed_entries_stay(logs(a=lines))

    assert places(found) == [("a", 4, "a.log:2 a.log:3")]
    assert found.violations[0].rule_id == rules.COMMIT_INDEX_NEVER_GOES_BACK.id


@pytest.mark.parametrize(
    "later",
    [
        [applies(1, 8)],
        [started(1, last_log_index=8), applies(1, 4)],  # a new process applies its log again
        [applies(1, 4, name="snapshot_taken")],
        [leads(2, commit_index=4)],  # the core reports it a moment later
    ],
)
def test_index_may_repeat_or_start_again(later):
    assert committed_entries_stay(logs(a=[started(), applies(1, 8), *later])).violations == []


@pytest.mark.parametrize(("first_index", "violations"), [(4, [("a", 4, "a.log:1")]), (5, [])])
def test_node_must_not_delete_a_committed_entry(first_index, violations):
    assert places(committed_entries_stay(logs(a=[truncates(2, first_index, 6, commit_index=4)]))) == violations


@pytest.mark.parametrize(("incarnation", "violations"), [("disk", [("a", 3, "a.log:2 a.log:4")]), ("new", [])])
def test_entry_stays_committed_across_a_restart_with_the_same_disk(incarnation, violations):
    lines = [started(), applies(1, 4), started(1, last_log_index=6, incarnation=incarnation), truncates(2, 3, 6)]
    assert places(committed_entries_stay(logs(a=lines))) == violations


@pytest.mark.parametrize(("indexes", "checked"), [([4], 0), ([0, 4], 0), ([1, 4], 3), ([1, 4, 8], 4)])
def test_indexes_are_checked_only_if_one_could_have_decreased(indexes, checked):
    run = logs(a=[applies(1, index) for index in indexes], b=[applies(1, 1)])
    assert committed_entries_stay(run).checked == checked
