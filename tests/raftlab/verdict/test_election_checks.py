"""The shortest logs that break, or just keep, the rules for leaders, votes and terms."""

import pytest

from raftlab.verdict.checks.elections import election_safety, one_vote, terms_never_decrease
from tests.raftlab.verdict.logged import campaigns, event, follows, leads, logs, places, started, steps_down, votes

# -- Election Safety (§5.2) --------------------------------------------------------------------------------------------


def test_each_term_may_have_its_own_leader():
    found = election_safety(logs(a=[leads(1), follows(2), follows(2, "b")], b=[follows(1, "a"), leads(2), follows(3)]))
    assert (found.checked, found.violations) == (2, [])


def test_later_of_two_leaders_in_a_term_is_the_violation():
    found = election_safety(logs(a=[leads(1, voters=["a", "c"], at_s=9)], b=[leads(1, at_s=5)]))

    assert places(found) == [("a", 0, "a.log:1 b.log:1")]
    assert found.violations[0].why[0] == "a was elected at 00:00:09.000 with votes from a and c."


def test_leader_that_counted_no_votes_is_reported_too():
    (found,) = election_safety(logs(a=[leads(1, voters=["a", "c"])], b=[leads(1, voters=[])])).violations
    assert found.why[1] == "b was elected at 00:00:01.000 with votes from no node."


@pytest.mark.parametrize("name", ["became_follower", "leader_elected"])
def test_follower_can_reveal_a_second_leader(name):
    found = election_safety(logs(a=[leads(1)], c=[started(), event(name, 1, leader_id="b")]))

    assert places(found) == [("c", 0, "a.log:1 c.log:2")]
    assert found.violations[0].why[1] == "c reported b as the leader at 00:00:02.000."


# -- one vote per term (§5.2) ------------------------------------------------------------------------------------------


def test_node_may_repeat_its_vote_and_vote_again_in_the_next_term():
    found = one_vote(logs(a=[started(), votes(1, "b"), votes(1, "b"), votes(2, "c")], b=[campaigns(1)]))
    assert (found.checked, found.violations) == (3, [])


def test_candidate_has_voted_for_itself():
    found = one_vote(logs(a=[started(), campaigns(1), votes(1, "b")], b=[started(), started()]))

    assert places(found) == [("a", 0, "a.log:2 a.log:3")]
    assert "a did not restart between the votes." in found.violations[0].why


@pytest.mark.parametrize(
    ("implementation", "after_campaign", "is_safe"),
    [
        ("my_raft.py", [follows(1), votes(1, "b")], True),
        ("my_raft.py", [started(1), votes(1, "b")], True),
        ("my_raft.py", [follows(1), votes(1, "b"), votes(1, "c")], False),
        ("my_raft.py", [follows(1), votes(1, "b"), leads(1)], False),
        ("my_raft.py", [leads(1), started(1), votes(1, "b")], False),
        ("built-in", [follows(1), votes(1, "b")], False),
    ],
)
def test_candidate_may_yield_to_one_rival_if_it_never_wins(implementation, after_campaign, is_safe):
    found = one_vote(logs(a=[started(implementation=implementation), campaigns(1), *after_campaign]))
    assert (not found.violations) == is_safe


def test_restart_does_not_allow_a_second_vote():
    (found,) = one_vote(logs(a=[started(), votes(1, "b"), started(1), votes(1, "c")])).violations
    assert "a restarted between the votes, at 00:00:03.000, and forgot its first vote." in found.why


def test_node_with_a_new_disk_is_another_voter():
    run = logs(a=[started(), votes(1, "b"), started(incarnation="new"), votes(1, "c")], b=[leads(1, voters=["a"])])
    assert one_vote(run).violations == []


def test_evidence_of_two_votes_includes_the_leader_that_counted_one():
    run = logs(a=[votes(1, "b"), votes(1, "c")], b=[leads(1, voters=["a"]), leads(2, voters=["a"])], c=[leads(1)])
    assert places(one_vote(run)) == [("a", 0, "a.log:1 a.log:2 b.log:1")]


@pytest.mark.parametrize(
    ("voter", "violations"),
    [([votes(1, "a")], []), ([votes(1, "c")], [("a", 0, "a.log:1 b.log:1")]), ([votes(2, "c")], []), ([], [])],
)
def test_leader_must_not_count_a_vote_for_another_candidate(voter, violations):
    assert places(one_vote(logs(a=[leads(1, voters=["b"])], b=voter))) == violations


# -- terms never decrease (§5.1) ---------------------------------------------------------------------------------------


@pytest.mark.parametrize(("lower", "has_restarted"), [(follows(1), False), (follows(0), False), (started(0), True)])
def test_term_must_not_decrease(lower, has_restarted):
    found = terms_never_decrease(logs(a=[started(), follows(2), lower], b=[follows(1), follows(1)]))

    assert places(found) == [("a", 0, "a.log:2 a.log:3")]
    assert ("a restarted in between" in found.violations[0].why[1]) == has_restarted


@pytest.mark.parametrize("line", [started(0, incarnation="new"), steps_down(1, 0), event("fault_cleared", 0)])
def test_line_that_does_not_show_this_disks_current_term_is_no_decrease(line):
    assert terms_never_decrease(logs(a=[started(), follows(2), line])).violations == []


@pytest.mark.parametrize(("terms", "checked"), [([0, 0, 1], 0), ([0, 0, 1, 1], 5), ([1, 1], 3)])
def test_terms_are_checked_only_if_one_could_have_decreased(terms, checked):
    assert terms_never_decrease(logs(a=map(follows, terms), b=[follows(1)])).checked == checked
