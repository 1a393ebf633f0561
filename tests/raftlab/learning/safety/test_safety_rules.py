"""The rules that hold after every call accuse only what is unsafe."""

import pytest
from msgspec.structs import replace

from raftlab.base import rules
from raftlab.learning import AppendEntries, Entry
from raftlab.learning.lessons.checks.every_call import broken_by_call, broken_by_start
from raftlab.learning.lessons.checks.reads import PendingRead
from raftlab.learning.lessons.checks.state import Knowledge, StateAfterCall
from tests.raftlab.learning.planting import changed, safety_in_this_process
from tests.raftlab.learning.rafts.designs import REPEATS_CONFIGURATION
from tests.raftlab.learning.rafts.mistakes import Mistake

LOG = [Entry(0, 0), Entry(1, 1), Entry(2, 1)]
LEADER = StateAfterCall(role="leader", term=2, vote="n1", log=LOG, commit_index=1)


FOLLOWS = {"role": "follower", "term": 3, "vote": None}
CONFLICT = AppendEntries(3, 2, 2, (), 0)


@pytest.mark.parametrize(
    ("change", "received", "broken"),
    [
        ({"term": 1}, None, [rules.TERM_NEVER_GOES_BACK]),
        ({"vote": None, "role": "follower"}, None, [rules.VOTE_NEVER_CHANGES]),
        ({"vote": None, "role": "follower", "log": [*LOG, Entry(3, 2)]}, None, []),
        ({"vote": "n2"}, None, [rules.VOTE_NEVER_CHANGES]),
        ({"log": [*LOG, Entry(4, 2)]}, None, [rules.LOG_MATCHING]),
        ({"log": LOG[:2]}, None, [rules.LEADER_APPEND_ONLY]),
        ({"log": LOG[:1], "role": "follower"}, None, [rules.COMMITTED_ENTRIES_STAY]),
        ({"commit_index": 9}, None, [rules.COMMITS_WHAT_WAS_COMMITTED]),
        ({"log": LOG[1:]}, None, []),
        ({"log": LOG[1:2], "role": "follower"}, None, [rules.SNAPSHOT_KEEPS_WHAT_MATCHES]),
        ({"vote": "n2", "role": "follower"}, AppendEntries(2, 0, 0, (), 0), []),
        ({"log": LOG[:2], **FOLLOWS}, CONFLICT, []),
        ({"log": LOG[:2], **FOLLOWS}, AppendEntries(3, 1, 1, (), 0), [rules.TRUNCATES_ONLY_A_CONFLICT]),
        ({"commit_index": 2, **FOLLOWS}, AppendEntries(3, 2, 1, (), 2), []),
        ({"commit_index": 2, **FOLLOWS}, AppendEntries(3, 1, 1, (), 2), [rules.COMMITS_WHAT_WAS_COMMITTED]),
    ],
)
def test_call_changes_the_state_only_as_in_figure_2(change, received, broken):
    known = Knowledge("n1", LOG[0], led_terms={LEADER.term})
    if received:
        known.receive("n2", received, LEADER.term)

    found = broken_by_call(known, LEADER, replace(LEADER, **change))

    assert [rule.id for rule, _ in found] == [rule.id for rule in broken]


@pytest.mark.parametrize("change", [{"term": 1}, {"vote": None}, {"log": LOG[:2]}])
def test_start_forgets_nothing(change):
    ((rule, _),) = broken_by_start("n1", LEADER, replace(LEADER, **change))

    assert rule.id == rules.STATE_SURVIVES_RESTARTS.id


@pytest.mark.parametrize(
    ("members", "asked", "is_confirmed"),
    [("abc", "b", True), ("abc", "c", False), ("abcd", "b", True), ("bcd", "b", False), ("a", "c", True)],
)
def test_read_needs_round_trips_to_half_of_the_members(members, asked, is_confirmed):
    read = PendingRead("a")
    read.uses(frozenset(members), frozenset(members))
    read.sent_to(asked)
    read.received_from("b")

    assert read.is_confirmed() == is_confirmed


@pytest.mark.parametrize(("committed", "is_confirmed"), [("abd", True), ("abc", False), ("abcde", False)])
def test_read_during_a_change_also_needs_half_of_the_previous_members(committed, is_confirmed):
    read = PendingRead("a")
    read.uses(frozenset("abcd"), frozenset(committed))
    read.sent_to("d")
    read.received_from("d")

    assert read.is_confirmed() == is_confirmed


def result_with(old, new, scenario, directory):
    return safety_in_this_process(Mistake(scenario, old, new).write(directory), scenario)


@pytest.mark.slow
def test_read_that_joins_an_earlier_round_fails(tmp_path):
    old = "self.send_to_all()\n            self.reads[read]"
    (found,) = result_with(old, f"self.reads or {old}", "Clients", tmp_path).violations
    assert "had confirmed its leadership" in found.what


@pytest.mark.parametrize("alone", ["return", "1 / 0"])
def test_class_that_stalls_or_crashes_only_as_a_single_server_passes(alone, tmp_path):
    old = "        self.node.save()\n        self.send_to_all()\n"
    file = changed(tmp_path, old, f"        if not self.peers: {alone}\n{old}")

    assert safety_in_this_process(file, "LatestConfiguration").passed == ["LatestConfiguration"]


@pytest.mark.nightly
def test_leader_that_refuses_its_own_removal_is_not_accused(tmp_path):
    old = "len(self.members.symmetric_difference"
    result = result_with(old, f"self.me in new.members and {old}", "ChangeEveryServer", tmp_path)

    assert not result.violations
    assert "The change was not committed" in result.not_tested[0]


def test_leader_may_repeat_its_configuration_as_its_first_entry(tmp_path):
    ((old, new),) = REPEATS_CONFIGURATION

    assert result_with(old, new, "ReElection", tmp_path).passed == ["ReElection"]
