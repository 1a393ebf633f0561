"""In the period of playbooks/check.yml, the statuses that the nodes reported count as evidence beside their logs."""

import pytest

from raftlab.base import rules
from raftlab.verdict.checks.check_playbook import judge_period
from raftlab.verdict.parsers.evidence_file import MANIFEST_FILE, Observation, Period
from raftlab.verdict.verdict import Checked, Violation

LOGGED = Violation(what="The logs show it.")


def status(node, **fields):
    return Observation(
        **({"ts": f"time of {node}", "node": node, "term": 2, "leader": "a", "applied": 9, "digest": "same"} | fields)
    )


def judged(rule, *statuses, members="abc", logged=None):
    """The client's last write is entry 9."""
    period = Period(begin="", members=tuple(members), written_index=9, observations=statuses)
    results, _ = judge_period(period, {rule: logged})
    return results[rule]


def places(checked):
    return [(found.node, found.term, found.ts, found.evidence) for found in checked.violations]


def test_each_term_may_have_its_own_leader():
    found = judged(rules.ELECTION_SAFETY, status("a"), status("b"), status("c", term=3, leader="c"))
    assert (found.checked, found.violations) == (2, [])


def test_two_leaders_of_a_term_are_reported_once():
    statuses = status("a"), status("b", leader="b"), status("c", leader="b")
    later = status("a", term=3), status("c", term=3, leader="c")

    found = judged(rules.ELECTION_SAFETY, *statuses, *later)

    assert places(found) == [("b", 2, "time of b", (MANIFEST_FILE,)), ("c", 3, "time of c", (MANIFEST_FILE,))]
    assert found.violations[0].what == "a and b are both leaders of term 2."


@pytest.mark.parametrize("applied", [8, 9])
def test_digests_at_the_same_index_must_be_equal(applied):
    statuses = status("a", applied=applied), status("b", applied=applied), status("c", applied=applied, digest="other")

    found = judged(rules.STATE_MACHINE_SAFETY, *statuses)

    assert places(found) == [("c", 2, "time of c", (MANIFEST_FILE,))]
    assert found.violations[0].what == f"a and c applied different entries up to entry {applied}."


@pytest.mark.parametrize(
    ("nodes_by_index", "not_compared"),
    [
        ({9: "abcde"}, ""),
        ({9: "ab", 10: "cd", 11: "bce"}, ""),  # through others
        ({9: "abc", 10: "de"}, "de"),
        ({9: "de", 10: "abc"}, "de"),
        ({9: "abcd", 10: "ee"}, "e"),
        ({8: "abcde"}, "abcde"),  # before the last write
        ({9: "a"}, "abcde"),
    ],
)
def test_all_members_must_be_compared_after_the_last_write(nodes_by_index, not_compared):
    statuses = [
        status(node, applied=index, digest=str(index)) for index, nodes in nodes_by_index.items() for node in nodes
    ]

    found = judged(rules.STATE_MACHINE_SAFETY, *statuses, members="abcde")

    assert "".join(sentence[0] for sentence in found.missing) == not_compared
    assert (found.checked, found.violations) == (5 - len(not_compared), [])


def test_single_member_has_nobody_to_be_compared_with():
    assert judged(rules.STATE_MACHINE_SAFETY, status("a"), members="a") is None
    assert len(judged(rules.STATE_MACHINE_SAFETY, status("a"), members="ab").missing) == 2


@pytest.mark.parametrize("rule", [rules.ELECTION_SAFETY, rules.STATE_MACHINE_SAFETY])
def test_statuses_add_to_what_the_logs_show(rule):
    statuses = status("a"), status("b", leader="b", digest="other")
    alone = judged(rule, *statuses)

    found = judged(rule, *statuses, logged=Checked(4, "", [LOGGED], ["A log is missing."]))

    assert found.checked == 4 + alone.checked
    assert (found.violations, found.missing) == ([LOGGED, *alone.violations], ["A log is missing.", *alone.missing])


@pytest.mark.parametrize(
    "logged", [Checked(1, ""), Checked(0, "", [LOGGED]), Checked(0, "", missing=["-"]), Checked(0, "", untested="-")]
)
def test_rule_keeps_whatever_the_logs_say_about_it(logged):
    assert judged(rules.LEADER_COMPLETENESS, logged=logged) == logged


def test_rule_that_nothing_could_have_violated_is_listed_as_not_tested():
    of_logs = {rules.ONE_VOTE_PER_TERM: Checked(0, ""), rules.LOG_MATCHING: Checked(1, "")}

    results, not_tested = judge_period(Period(begin=""), of_logs)

    assert results[rules.ONE_VOTE_PER_TERM] is None
    assert [rule.title in " ".join(not_tested) for rule in of_logs] == [True, False]
