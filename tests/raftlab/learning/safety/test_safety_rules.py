"""The safety tests take their scenarios from the lessons, and check the persistent state after every call."""

from unittest.mock import MagicMock

import pytest
from msgspec.structs import replace

from raftlab.base import rules
from raftlab.learning import AppendEntries, Entry
from raftlab.learning.lessons.checks.every_call import broken_by_call, broken_by_start
from raftlab.learning.lessons.checks.reads import PendingRead
from raftlab.learning.lessons.checks.state import Knowledge, StateAfterCall
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.runtime.failure import expect
from raftlab.learning.runtime.program import ProgramError
from raftlab.learning.safety import from_lessons, lost_entries, own_raft
from raftlab.learning.safety.run import outcome_of, run_tests
from raftlab.simulation.core.checker import ViolationError
from tests.raftlab.learning.planting import changed, scenarios_in_this_process
from tests.raftlab.learning.rafts.designs import REPEATS_CONFIGURATION, SOLUTION
from tests.raftlab.learning.rafts.mistakes import Mistake

LOG = [Entry(0, 0), Entry(1, 1), Entry(2, 1)]
LEADER = StateAfterCall(role="leader", term=2, vote="n1", log=LOG, commit_index=1)


def test_new_scenario_of_a_lesson_is_included_by_itself(monkeypatch):
    def born_leader(lab):
        """§0: a server starts as the leader.

        Hint: Lead.
        """
        expect(lab.server().raft.role == "leader", "n1 follows.")

    monkeypatch.setattr(own_raft, "LESSONS", (replace(LESSONS[0], functions=(born_leader,)), *LESSONS[1:]))

    (found,) = run_tests(SOLUTION, "BornLeader").violations

    assert (found.what, found.claim) == ("n1 follows.", "A server starts as the leader.")
    assert found.usual_causes == ("Lead.",)


def test_tables_name_only_scenarios_that_exist():
    in_lessons = {scenario.name for lesson in LESSONS for scenario in lesson.scenarios()}
    random_runs = {f"Lesson{lesson.number}Random" for lesson in LESSONS}
    included = {scenario.name for lesson in LESSONS for scenario in from_lessons.included(lesson)}

    assert from_lessons.EXCLUDED.keys() <= in_lessons | random_runs
    assert from_lessons.ROOT_CAUSES.keys() <= included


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
    return run_tests(Mistake(scenario, old, new).write(directory), scenario)


@pytest.mark.slow
def test_read_that_joins_an_earlier_round_fails(tmp_path):
    old = "self.send_to_all()\n            self.reads[read]"
    (found,) = result_with(old, f"self.reads or {old}", "Clients", tmp_path).violations
    assert "had confirmed its leadership" in found.what


@pytest.mark.slow
@pytest.mark.parametrize("alone", ["return", "1 / 0", "self.commit_index = self.log[-1].index; return"])
def test_class_that_fails_only_as_a_single_server_is_not_accused(alone, tmp_path):
    """It stalls, crashes, or commits before it saves."""
    old = "        self.node.save()\n        self.send_to_all()\n"
    file = changed(tmp_path, old, f"        if not self.peers: {alone}\n{old}")
    pairs = {f"LostEntries{seed}" for seed in lost_entries.SEEDS if lost_entries.servers_for(seed) == 2}

    with scenarios_in_this_process(file) as scenarios:
        outcomes = [outcome_of(scenario) for scenario in scenarios if scenario.name in pairs]

    assert not any(outcome.violation for outcome in outcomes)
    assert any(outcome.not_reached.startswith(lost_entries.SINGLE_SERVER) for outcome in outcomes)


@pytest.mark.nightly
def test_leader_that_refuses_its_own_removal_is_not_accused(tmp_path):
    old = "len(self.members.symmetric_difference"
    result = result_with(old, f"self.me in new.members and {old}", "ChangeEveryServer", tmp_path)

    assert not result.violations
    assert "The change was not committed" in result.not_tested[0]


def test_leader_may_repeat_its_configuration_as_its_first_entry(tmp_path):
    ((old, new),) = REPEATS_CONFIGURATION

    assert result_with(old, new, "ReElection", tmp_path).passed == ["ReElection"]


def test_crash_is_not_excused_if_the_cluster_never_had_one_member():
    assert not lost_entries.LostEntries(MagicMock())._is_excused(ProgramError("It crashed."))


@pytest.mark.parametrize(("members", "is_excused"), [({"n1"}, True), ({"n2"}, False), ({"n1", "n2"}, False)])
def test_violation_is_excused_only_on_the_single_server(members, is_excused):
    run = MagicMock()
    run.world.servers = {"n1", "n2"}
    run.cluster.configuration_of.return_value = members
    error = MagicMock(ViolationError, violation=MagicMock(node="n1"))

    assert lost_entries.LostEntries(run)._is_excused(error) == is_excused
