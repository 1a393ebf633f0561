"""The safety tests name the root cause of each bug in the engine. test_one_suite.py has those of a student."""

import shlex
import subprocess
from functools import partial

import pytest
from msgspec.structs import replace

from raft_zmq.core import elections
from raft_zmq.core.interface import Role
from raft_zmq.errors import SettingsError
from raftlab.base import rules
from raftlab.learning.safety import engine_run
from raftlab.learning.safety.run import run_tests
from raftlab.simulation.core import known_bugs
from tests.raftlab.learning.planting import changed, first_in_engine
from tests.raftlab.learning.rafts import RAFTS, designs
from tests.raftlab.simulation.core.patched_bugs import patched
from tests.raftlab.simulation.nodes import injected_bugs
from tests.support.sampling import sweep

PLAIN = RAFTS / "figure_2.py"  # Figure 2 alone, without a no-op

ENGINE_BUGS = {  # from docs/develop/known-bugs.md
    "commits_an_earlier_term_by_counting": rules.LEADER_COMMITS_ITS_OWN_TERM,
    "replies_before_the_sync": rules.PROMISE_IS_DURABLE,
    "leader_counts_what_it_has_not_synced": rules.COMMITTED_IS_DURABLE,
    "truncates_without_a_conflict": rules.TRUNCATES_ONLY_A_CONFLICT,
    "commits_beyond_what_was_verified": rules.COMMITS_WHAT_WAS_COMMITTED,
    "counts_votes_by_message": rules.WON_BY_A_MAJORITY,
    "votes_twice": rules.VOTE_NEVER_CHANGES,
    "forgets_its_vote_when_it_follows": rules.VOTE_NEVER_CHANGES,
    "pre_vote_changes_the_term": rules.PRE_VOTE_CHANGES_NOTHING,
    "membership_outlives_its_entry": rules.LATEST_MEMBERSHIP_COUNTS,
    "membership_counts_once_committed": rules.LATEST_MEMBERSHIP_COUNTS,
    "reads_before_the_first_commit_of_the_term": rules.READ_IS_FRESH,
    "late_reply_confirms_a_later_read": rules.READ_IS_FRESH,
    "lease_outlives_a_transfer": rules.READ_IS_FRESH,
    "snapshot_drops_a_log_that_matches": rules.SNAPSHOT_KEEPS_WHAT_MATCHES,
    "snapshot_keeps_a_log_that_differs": rules.LOG_MATCHING,
    "write_vouches_for_truncated_entries": rules.COUNTS_ONLY_WHAT_IS_SYNCED,
    "acknowledges_by_index_alone": rules.ACKNOWLEDGED_WRITES,
    "an_empty_disk_founds_a_cluster": rules.LOG_MATCHING,
    "heartbeat_leaves_the_leader_in_office": rules.NEWER_TERM_IS_ADOPTED,
    "lease_counts_from_the_reply": rules.READ_IS_FRESH,
    "vote_in_known_term_is_not_saved": rules.PROMISE_IS_DURABLE,
    "longer_log_wins_the_vote": rules.ELECTION_RESTRICTION,
}
STORAGE_BUGS = {  # from the same page; the core's simulator does not run their code
    "replaced_entry_is_read_back": rules.LOG_MATCHING,
    "log_is_not_synced": rules.PROMISE_IS_DURABLE,
    "directory_is_not_synced": rules.PROMISE_IS_DURABLE,
    "snapshot_is_not_synced": rules.STATE_SURVIVES_RESTARTS,
    "log_is_cut_before_the_snapshot": rules.STATE_SURVIVES_RESTARTS,
    "vote_is_not_stored": rules.PROMISE_IS_DURABLE,
    "last_record_is_not_rewritten": rules.STATE_SURVIVES_RESTARTS,
    "reply_before_the_sync": rules.PROMISE_IS_DURABLE,
    "snapshot_leaves_the_old_data": rules.EQUAL_STATES,
}
INJECT = {bug.name: partial(patched, bug.name) for bug in known_bugs.BUGS}
INJECT |= {bug.name: bug.injected for bug in injected_bugs.BUGS}


@pytest.mark.slow
def test_figure_8_is_found_without_a_no_op_and_its_replay_runs_as_printed(tmp_path):
    folder = tmp_path / "my files"
    folder.mkdir()
    file = changed(folder, " and self.log[index].term == self.current_term", "", PLAIN)

    first = run_tests(file).violations[0]
    replay = subprocess.run(shlex.split(first.repeat), capture_output=True, text=True)

    assert first.rule_id == rules.LEADER_COMMITS_ITS_OWN_TERM.id
    assert replay.returncode == 1
    assert first.what in " ".join(replay.stdout.split())


@pytest.mark.parametrize("name", sweep(ENGINE_BUGS, "commits_an_earlier_term_by_counting", "replies_before_the_sync"))
def test_bug_in_the_core_fails_at_its_root_cause(name):
    with INJECT[name]():
        assert first_in_engine().rule_id == ENGINE_BUGS[name].id


@pytest.mark.parametrize("name", STORAGE_BUGS)
def test_bug_in_the_storage_fails_at_its_root_cause(name):
    with INJECT[name]():
        assert first_in_engine("Nodes").rule_id == STORAGE_BUGS[name].id


@pytest.mark.nightly
def test_example_runs_every_scenario_to_its_end():
    """tests/ansible/test_site_run.py checks the same for the engine."""
    tests = run_tests(designs.SOLUTION)

    assert (len(tests.passed), tests.violations, tests.not_tested) == (83, [], [])


@pytest.mark.slow
def test_slow_raft_without_optional_features_passes(tmp_path):
    file = changed(tmp_path, "random(0.25, 0.5)", "random(2, 5)", PLAIN)
    changed(tmp_path, "set_timer(0.05)", "set_timer(0.5)", file)

    tests = run_tests(file)

    assert tests.violations == []
    (absent,) = tests.not_tested
    assert absent.startswith("Reads that bypass the log, snapshots and membership changes, which")


@pytest.mark.nightly
def test_wasteful_engine_passes():
    with INJECT["repeats_entries_without_a_reply"]():
        assert first_in_engine() is None


def test_program_that_cannot_start_is_not_tested(tmp_path):
    file = tmp_path / "my_raft"
    file.write_text("#!/bin/sh\nexit 1\n")

    tests = run_tests(file)

    assert (tests.passed, tests.violations) == ([], [])
    assert tests.not_tested[0].startswith("my_raft in the simulator, because it did not start there")


def test_infinite_loop_is_inconclusive(monkeypatch):
    def loop():
        while True:
            pass

    monkeypatch.setattr(engine_run, "SCENARIO_CPU_S_MAX", 0.01)
    monkeypatch.setitem(engine_run.SCENARIOS, "Loop", loop)

    assert "did not finish" in run_tests(None, "Loop").missing[0]


@pytest.mark.nightly
def test_class_that_never_returns_gets_one_result_with_its_function(tmp_path):
    loop = "def on_command(self, command):\n        while True:\n            pass\n"
    file = changed(tmp_path, "def on_command(self, command):\n", loop, PLAIN)

    (found,) = run_tests(file).violations

    assert "Look for an infinite loop" in found.what
    assert found.function.startswith("on_command() in my_raft.py")


def test_unknown_scenario_is_rejected():
    with pytest.raises(SettingsError, match="no scenario 'Nothing'"):
        run_tests(None, "Nothing")


@pytest.mark.slow
def test_pre_vote_that_counts_as_a_vote_is_found(monkeypatch):
    handle = elections.handle_vote_reply

    def count_as_a_vote(state, sender, incarnation, reply):
        is_pre_vote = reply.pre_vote and state.role is not Role.CANDIDATE
        handle(state, sender, incarnation, replace(reply, pre_vote=is_pre_vote))

    monkeypatch.setattr(elections, "handle_vote_reply", count_as_a_vote)

    assert first_in_engine().rule_id == rules.WON_BY_A_MAJORITY.id
