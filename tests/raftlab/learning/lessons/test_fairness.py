"""The grader accuses a class only of its own mistakes, and names the rule that it has violated."""

from functools import partial

import pytest
from click.testing import CliRunner

from raftlab.cli.grade import grade
from raftlab.learning.lessons import run_page
from raftlab.learning.lessons.grade import LESSONS, examine, run_all
from raftlab.learning.lessons.lab import Lab, LessonScenario
from raftlab.learning.lessons.marks import marks_of
from raftlab.learning.runtime.load import load
from raftlab.learning.safety.run import run_tests
from tests.raftlab.learning.planting import first_violation
from tests.raftlab.learning.rafts.designs import EAGER, SOLUTION
from tests.raftlab.learning.rafts.mistakes import named

CHECK_QUORUM = (
    ("            self.reads = {}\n", "            self.reads = {}\n            self.silence = 0\n"),
    ("        self.last_round[peer] =", "        self.silence = 0\n        self.last_round[peer] ="),
    (
        "            self.send_to_all()\n        else",
        "            self.send_to_all()\n"
        "            self.silence += 1\n"
        "            if self.silence > 10:\n"
        "                self.become_follower()  # no quorum\n"
        "        else",
    ),
)


@pytest.fixture
def changed(tmp_path):
    def load_changed(*edits):
        source = SOLUTION.read_text(encoding="utf-8")
        for old, new in edits:
            assert source.count(old) == 1, old
            source = source.replace(old, new)
        file = tmp_path / "changed.py"
        file.write_text(source, encoding="utf-8")
        return load(file)

    return load_changed


def result_of(program, scenario):
    (result,) = run_all(partial(examine, program), LESSONS, scenario)
    return result


@pytest.mark.parametrize("snapshot_entries", [0, 1])
def test_follower_may_truncate_back_to_its_commit_index(changed, snapshot_entries):
    """With a snapshot at that index, no entry remains in the log."""

    def run(lab):
        cluster = lab.cluster(3, snapshot_entries=snapshot_entries, snapshot_s=0.005)
        cluster.one(3)
        cluster.wait()
        old = cluster.leader()
        cluster.disconnect(old)
        cluster.start(old)
        for name in cluster.others(old):  # they must send entries, not snapshots
            cluster.world.servers[name].write_snapshot = lambda _seconds: False

        second = cluster.leader()
        cluster.wait()
        cluster.disconnect(second)
        cluster.connect(old)
        cluster.one(2)

        cluster.crash(old)
        cluster.restart(old)
        cluster.one(2)

    result = examine(changed(*EAGER), LESSONS[5], LessonScenario("Truncate", "rule", "", run, brief=True))
    assert (result.failure, result.not_applicable) == (None, "")


def test_leader_may_step_down_without_a_quorum(changed):
    result = result_of(changed(*CHECK_QUORUM), "StepDown")
    assert (result.failure, result.not_applicable) == (None, "")


@pytest.mark.parametrize("has_no_op", [False, True])
def test_clearing_the_vote_without_a_quorum_is_unsafe_unless_a_no_op_rules_out_rivals(changed, has_no_op):
    no_op = ('self.append_as_leader(b"")', 'self.append_as_leader(b"")' if has_no_op else "self.send_to_all()")
    program = changed(*CHECK_QUORUM, ("  # no quorum", "; self.voted_for = None"), no_op)
    failure = result_of(program, "StepDown").failure
    assert failure.unsafe != has_no_op
    assert "at most one candidate" in failure.rule


def test_committing_the_most_common_match_index_is_unsafe(changed):
    majority = "if self.is_majority({self.me} | {peer for peer, match in self.match_index.items() if match >= index}):"
    most_common = (
        "copies = sorted([self.log[-1].index, *(self.match_index.get(peer, 0) for peer in self.peers)])\n"
        "            if index == max(copies, key=copies.count):"
    )
    assert result_of(changed((majority, most_common)), "MajorityCommits").failure.unsafe


@pytest.mark.parametrize("source", ["VoteReply", "AppendReply", "RequestVote"])
def test_second_vote_is_found_whichever_message_raised_the_term(changed, source):
    is_newer = "        if message.term > self.current_term:\n"
    is_forgotten = f"type(cause := getattr(self, 'cause', None)) is {source} and cause is not request"
    program = changed(
        (is_newer, f"{is_newer}            self.cause = message\n"),
        ("self.voted_for = candidate", f"self.voted_for = self.voted_for if {is_forgotten} else candidate"),
    )

    failure = result_of(program, "OneVote").failure

    assert "votes for both" in failure.problem
    assert failure.unsafe


def test_literal_step_5_is_not_told_to_follow_step_5(changed):
    program = changed(
        (
            "self.commit_index = max(self.commit_index, min",
            "if request.leader_commit > self.commit_index: self.commit_index = (min",
        )
    )
    assert "never decreases" in result_of(program, "FollowerCommits").failure.rule


@pytest.mark.slow
def test_hint_asks_for_the_missing_timer_reset(changed):
    program = changed(("self.node.save()\n            self.restart_election_timer()", "self.node.save()"))
    assert "whenever you grant a vote" in result_of(program, "ElectionTimer").failure.hint


def test_error_in_the_grader_is_neither_a_failure_nor_a_pass(monkeypatch):
    monkeypatch.setattr(Lab, "server", lambda *_, **__: 1 / 0)

    (marks,) = marks_of([result_of(load(SOLUTION), "OneVote")], LESSONS[:1], "OneVote")
    assert (marks.points, marks.possible, marks.failed) == (0, 1, ())
    assert "ZeroDivisionError: division by zero. This is a bug in raftlab" in marks.warning

    command = CliRunner().invoke(grade, [str(SOLUTION), "--only", "OneVote"])
    assert "not run OneVote" in command.output
    assert command.exit_code == 1


def test_error_in_the_report_does_not_abort_grading(changed, monkeypatch, tmp_path):
    monkeypatch.setattr(run_page, "write_run", lambda *_: 1 / 0)
    program = changed(("HEARTBEAT_S = 0.075", "HEARTBEAT_S = 0.6"))

    (result,) = run_all(partial(examine, program, runs=tmp_path), LESSONS, "InitialElection")
    assert "bug in raftlab" in result.failure.page


def test_leader_that_stays_in_the_term_that_it_won_is_not_unsafe(changed):
    newer = "if message.term > self.current_term"
    raft = changed((newer, f"{newer} and not isinstance(message, AppendReply)"))

    assert not result_of(raft, "StepDown").failure.unsafe


@pytest.mark.parametrize(
    ("edit", "fails"),
    [
        (("sorted(self.members -", "sorted({*self.members, *self.peers} -"), False),
        ((":]\n            self.use_latest_configuration()", ":]"), True),
    ],
    ids=["keeps a former member", "does not take a member back"],
)
def test_only_a_missing_peer_fails_the_safety_tests(changed, edit, fails, tmp_path):
    raft = changed(edit)

    assert result_of(raft, "RemovedConfiguration").failure
    assert bool(run_tests(tmp_path / "changed.py", "RemovedConfiguration").violations) == fails


def test_lease_is_not_blamed_on_round_numbers(changed):
    waits = "self.reads[read] = self.round"
    raft = changed((waits, f"{waits} if read == 1 else 0"))

    assert "lease" in result_of(raft, "ReplyBeforeTheRead").failure.hint


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("departure", "lesson", "lost"),
    [
        ("persists a new term only along with a vote or an entry", 3, "SaveVote"),
        ("ignores the term of a reply", 1, "StepDown"),
    ],
)
def test_harmless_departure_costs_neither_the_lesson_nor_safety(departure, lesson, lost, tmp_path):
    file = tmp_path / "my_raft.py"
    file.write_text(named(departure).source(), encoding="utf-8")

    results = run_all(partial(examine, load(file)), [LESSONS[lesson - 1]])

    assert {each.scenario: each.failure.unsafe for each in results if each.failure} == {lost: False}
    assert first_violation(file) is None
