"""The lessons pass a correct MIT solution, and find each bug that is injected into it."""

import csv
import inspect
import json
import re
from pathlib import Path
from unittest.mock import Mock

import pytest
from click.testing import CliRunner

from raft_zmq.errors import SettingsError
from raftlab.cli import raftlab
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.grade import LESSONS, run_all
from raftlab.learning.lessons.marks import marks_of
from raftlab.learning.lessons.mit import examine as examine_module
from raftlab.learning.lessons.mit import wording
from raftlab.learning.lessons.mit.examine import OTHER_LESSONS, Examiner
from raftlab.learning.lessons.mit.probes import unreachable
from raftlab.learning.lessons.mit.simulation import FRAME
from raftlab.learning.lessons.scenarios import election, replication
from raftlab.learning.lessons.solo import SAVES, Solo
from raftlab.learning.mit.build import build
from raftlab.learning.mit.solution import find_solution, require_solution
from tests.raftlab.base.templates import templates_in
from tests.raftlab.learning.rafts import mit
from tests.raftlab.learning.rafts.mit import BUG_VARIABLE, BUGS, Bug, adding
from tests.support.sampling import nightly, sweep

pytestmark = pytest.mark.go

# Found by a script, a restart, a cluster and a call that does not return.
TELLING_NAMES = ("votes twice", "does not save its vote", "commits alone", "deadlocks in Start")
TELLING_BUGS = [bug for bug in BUGS if bug.name in TELLING_NAMES]

CRASHES = Bug(
    "indexes before its log",
    "|| args.PrevLogIndex < rf.base",
    "|| args.PrevLogIndex < rf.base && !BUG",
    "RequestBeforeTheLog",
    "panic: runtime error: index out of range",
)

# Unusual, but allowed.
HABITS = [
    Bug("starts in term -1", *adding("rf.commitIndex, rf.lastApplied = ", "rf.currentTerm = -1"), "ReElection", ""),
    Bug(
        "deletes a conflict at once",
        "return\n\t}\n\tif bug(",
        "if BUG { rf.log = rf.log[:args.PrevLogIndex-rf.base] }; return\n\t}\n\tif bug(",
        "ConsistencyCheck",
        "",
    ),
    Bug(
        "keeps the last command of a snapshot",
        *adding("log = append(log, rf.log[index+1", "log[0] = rf.log[index-rf.base]"),
        "Compact",
        "",
    ),
    Bug("grants a vote with its old term", *adding("rf.votedFor, reply.VoteGranted", "reply.Term--"), "NewerTerm", ""),
    Bug("sleeps with its lock", *adding("if isDue := ", "time.Sleep(time.Millisecond)"), "ReElection", ""),
    Bug(
        "waits for its first heartbeat",
        *adding("rf.broadcast()\n}", "rf.deadline = rf.deadline.Add(-10 * heartbeat); return"),
        "MajorityCommits",
        "",
    ),
    Bug(
        "repeats a vote without restarting its timer",
        *adding(
            "isFree := ",
            "if rf.votedFor == args.CandidateId && args.Term == rf.currentTerm { reply.VoteGranted = true; return }",
        ),
        "ElectionTimer",
        "",
    ),
    Bug("polls", *adding("var message raftapi.ApplyMsg", "time.Sleep(60 * time.Millisecond)"), "FollowerCommits", ""),
    Bug("seeds", *adding("rf.committed = sync", "rand.Seed(time.Now().UnixNano())"), "InitialElection", ""),
    Bug("prints", *adding("isCurrent := ", 'println("request of term", args.Term)'), "OlderTerm", ""),
]
SPINS = Bug("spins", *adding("go rf.apply(applyCh)", "go func() { for {} }()"), "InitialElection", "busy loop")
STICKY = Bug(
    "sticky",
    *adding("rf.observeTerm(args.Term)\n\treply.Term", "if rf.lastIndex() > 0 { return }"),
    "UpToDateLog",
    "which §6 allows",
)
TERM_1 = Bug("starts in term 1", *adding("rf.restore()", "rf.currentTerm = 1"), "", "")
REJECTS = Bug("rejects entries", *adding("isCurrent := ", "if len(args.Entries) > 1 { return }"), "CommitOwnTerm", "")
PART_A = Bug("has no log", *adding("rf.log = append(rf.log, Entry{rf.currentTerm", "return 0, 0, false"), "", "")


@pytest.fixture(scope="module")
def program(tmp_path_factory):
    folder = mit.write(
        tmp_path_factory.mktemp("mit") / "raft1",
        mit.with_bugs(*BUGS, *HABITS, CRASHES, SPINS, STICKY, TERM_1, REJECTS, PART_A),
    )
    build(require_solution(folder), "lessons", folder.with_name("lessons"))
    return folder.with_name("lessons")


def examine(program, monkeypatch, bug):
    monkeypatch.setenv(BUG_VARIABLE, bug.name)
    (result,) = run_all(Examiner(program).examine, LESSONS, only=bug.scenario)
    return result


def grade(*arguments):
    return CliRunner().invoke(raftlab, ["grade", *map(str, arguments)], catch_exceptions=False)


def test_correct_solution_passes_each_scenario_that_it_can_experience(program, monkeypatch):
    monkeypatch.setenv(BUG_VARIABLE, "none")
    results = list(run_all(Examiner(program).examine, LESSONS))
    assert [(each.scenario, each.failure.problem) for each in results if each.failure] == []
    left_out = [each.scenario for each in results if each.not_applicable and each.lesson not in OTHER_LESSONS]
    assert left_out == ["FollowerAmongBuiltInNodes", "FollowerCopiesLog", "LateReplies"]
    assert not any(each.unreadable or each.excused or each.incomplete for each in results)
    assert all(each.not_applicable for each in results if each.lesson in OTHER_LESSONS)


@pytest.mark.parametrize("bug", sweep(BUGS, *TELLING_BUGS), ids=lambda bug: bug.name)
def test_injected_bug_is_found(program, monkeypatch, bug):
    result = examine(program, monkeypatch, bug)
    assert result.failure, result.not_applicable
    assert bug.problem in result.failure.problem
    assert not wording.OUR_INTERFACE.search(f"{result.failure.problem} {result.failure.hint}")


@pytest.mark.parametrize(
    ("name", "lesson", "is_attempted"),
    [
        ("sends no snapshot", 6, True),
        nightly("keeps its whole log", 6, False),
        ("does not save its vote", 3, True),
        ("commits entries of earlier terms", 4, True),
    ],
)
def test_lesson_with_a_bug_counts_as_attempted(program, monkeypatch, name, lesson, is_attempted):
    monkeypatch.setenv(BUG_VARIABLE, name)
    results = run_all(Examiner(program).examine, [LESSONS[lesson - 1]])
    assert next(each.failure for each in results if each.failure).attempted == is_attempted


@pytest.mark.parametrize("habit", sweep(HABITS, HABITS[0]), ids=lambda habit: habit.name)
def test_unusual_solution_passes(program, monkeypatch, habit):
    result = examine(program, monkeypatch, habit)
    assert (result.failure, result.not_applicable) == (None, "")
    assert ("request of term 7" in result.printed) == (habit.name == "prints")


@pytest.mark.parametrize(
    "name", [nightly("stays leader if the consistency check fails"), "forgets its vote when it steps down"]
)
def test_unsafe_handler_is_named(program, monkeypatch, name):
    failure = examine(program, monkeypatch, next(bug for bug in BUGS if bug.name == name)).failure
    assert failure.unsafe
    assert failure.code.startswith("func (rf *Raft) AppendEntries")


def test_heartbeat_is_not_blamed_for_a_wrong_election(program, monkeypatch):
    result = examine(program, monkeypatch, next(bug for bug in BUGS if bug.name == "counts votes of an earlier term"))
    assert "Raft.RequestVote" in result.failure.code


def test_extension_of_the_paper_is_not_a_failure(program, monkeypatch):
    result = examine(program, monkeypatch, STICKY)
    assert STICKY.problem in result.not_applicable
    (marks,) = marks_of([result], [LESSONS[1]], STICKY.scenario)
    assert marks.possible == 0
    assert "unchecked: UpToDateLog" in marks.warning


def test_solution_that_starts_in_term_1_is_graded(program, monkeypatch):
    monkeypatch.setenv(BUG_VARIABLE, TERM_1.name)
    (result,) = run_all(Examiner(program).examine, LESSONS, only="MajorityCommits")
    assert (result.failure, result.not_applicable) == (None, "")


@pytest.mark.parametrize(
    "name", ["commits with a minority", "commits entries of earlier terms", "votes twice", "does not save its vote"]
)
def test_unsafe_solution_that_starts_in_term_1_fails(program, monkeypatch, name):
    bug = next(bug for bug in BUGS if bug.name == name)
    failure = examine(program, monkeypatch, bug._replace(name=f"{name}+{TERM_1.name}")).failure
    assert failure.unsafe
    assert bug.problem in failure.problem


@pytest.mark.parametrize(("habit", "scenario"), [nightly(REJECTS, "OlderTerm"), (STICKY, "NewerTerm")])
def test_skipped_cases_are_flagged_for_review(program, monkeypatch, habit, scenario):
    result = examine(program, monkeypatch, habit._replace(scenario=scenario))
    (marks,) = marks_of([result], [LESSONS[0]], scenario)
    assert marks.points == 1
    assert f"some of their cases could not run: {scenario}." in marks.warning


def test_skipped_late_replies_are_flagged_for_review(program, monkeypatch):
    monkeypatch.setitem(examine_module.EXTRA_CASES, "MajorityCommits", Mock(side_effect=unreachable()))
    results = run_all(Examiner(program).examine, LESSONS, only="MajorityCommits")
    (marks,) = marks_of(results, [LESSONS[1]], "MajorityCommits")
    assert "could not run: MajorityCommits. The solution cannot be brought" in marks.warning


@pytest.mark.nightly
def test_solution_for_part_a_needs_no_cases_with_a_log(program, monkeypatch):
    result = examine(program, monkeypatch, PART_A._replace(scenario="StepDown"))
    (marks,) = marks_of([result], [LESSONS[0]], "StepDown")
    assert (marks.points, marks.warning) == (1, "")


def test_scenario_that_cannot_be_set_up_stays_in_the_maximum(program, monkeypatch):
    (marks,) = marks_of([examine(program, monkeypatch, REJECTS)], [LESSONS[3]], REJECTS.scenario)
    assert (marks.points, marks.possible, marks.failed) == (0, 1, ())
    assert "initial state" in marks.warning


@pytest.mark.nightly
def test_busy_loop_is_named_and_not_run_again(program, monkeypatch):
    """The course's skeleton of 2021 and 2022 has one."""
    monkeypatch.setenv(BUG_VARIABLE, SPINS.name)
    monkeypatch.setattr(examine_module, "FAILURES_MAX", 1)
    results = run_all(Examiner(program).examine, LESSONS[:1])
    first = next(results).failure
    assert SPINS.problem in first.problem
    assert "for {}" in first.code
    monkeypatch.delenv(BUG_VARIABLE)
    assert all(each.failure for each in results)


def test_frame_without_a_line_is_skipped():
    stack = "lab/raft.Make.func1()\n\t/raft.go:0 +0x1\ncreated by lab/raft.Make in goroutine 11\n\t/raft.go:50 +0x2a5"
    assert FRAME.findall(stack) == [("/raft.go", "50")]


def test_crash_that_only_a_script_causes_is_flagged_for_review(program, monkeypatch):
    (marks,) = marks_of([examine(program, monkeypatch, CRASHES)], [LESSONS[5]], CRASHES.scenario)

    assert (marks.failed, marks.not_run) == ((), (CRASHES.scenario,))
    assert re.search(rf"{CRASHES.problem}.*raft.go:\d+.*AppendEntries .*PrevLogIndex.: 1", marks.warning)


def test_failure_names_the_line_in_the_original_file(program, monkeypatch):
    monkeypatch.setattr(Examiner, "_is_caused_by_script", lambda *_: False)
    failure = examine(program, monkeypatch, CRASHES).failure
    assert Path(failure.file).resolve() == program.with_name("raft1") / "raft.go"
    assert failure.code.startswith("func (rf *Raft) termAt")
    assert re.match(r"replication.go:\d+: if rf.termAt\(args.PrevLogIndex\)", failure.callers[0])


@pytest.mark.nightly
def test_unknown_field_makes_scripted_scenarios_not_applicable(tmp_path):
    files = mit.edited(mit.edited(mit.sources(), "LastLogIndex", "Height"), ") Snapshot(", ") Compact(")
    build(require_solution(mit.write(tmp_path, files)), "lessons", tmp_path / "lessons")
    examiner = Examiner(tmp_path / "lessons")
    (scripted,) = run_all(examiner.examine, LESSONS, only="UpToDateLog")
    assert scripted.not_applicable.startswith("RequestVote has no field whose name resembles Figure 2's lastLogIndex.")
    (candidate,) = run_all(examiner.examine, LESSONS, only="StartElection")
    assert candidate.not_applicable == scripted.not_applicable
    (cluster,) = run_all(examiner.examine, LESSONS, only="Persist3")
    assert (cluster.failure, cluster.not_applicable) == (None, "")
    assert not next(each.failure for each in run_all(examiner.examine, [LESSONS[5]]) if each.failure).attempted


@pytest.mark.nightly
def test_scenarios_with_unreadable_rpcs_stay_in_the_maximum(tmp_path, monkeypatch):
    """Only those scenarios would find the bug of this solution."""
    monkeypatch.chdir(tmp_path)
    unsafe = mit.edited(mit.sources(), "LeaderCommit, verified)", "LeaderCommit, max(verified, rf.lastIndex()))")
    mit.write(Path("class/ana"), mit.edited(unsafe, "LeaderCommit", "Lc"))
    Path("raft-course.yaml").write_text("lessons: 2\nmaximum: 10\n", encoding="utf-8")
    single, whole_class = grade("class/ana"), grade("class", "--table", "marks.csv", "--jobs", "1")
    (row,) = csv.DictReader(Path("marks.csv").read_text(encoding="utf-8-sig").splitlines())
    assert (row["points"], row["possible"]) == ("5", "10")
    assert "9 of 18 points" in single.stdout
    assert re.search(r"Review\s.*\sana", whole_class.output, re.DOTALL)
    for text in (" ".join(single.stdout.split()), row["first problem"], row["automated feedback"]):
        assert "Scenarios that could not run earn no points (9 in lesson 2)." in text
        assert "resembles Figure 2's leaderCommit" in text
        assert "ask your teacher" in text
        assert "failed" not in text.lower()


@pytest.mark.nightly
def test_struct_that_json_cannot_represent_is_no_crash(tmp_path):
    files = mit.edited(mit.sources(), "VoteGranted bool", "VoteGranted bool; Done chan bool")
    build(require_solution(mit.write(tmp_path, files)), "lessons", tmp_path / "lessons")
    (result,) = run_all(Examiner(tmp_path / "lessons").examine, LESSONS, only="OneVote")
    assert "as JSON" in result.not_applicable
    assert result.unreadable


@pytest.mark.nightly
def test_repository_of_an_earlier_year_without_snapshots(tmp_path):
    repository = mit.write(tmp_path, mit.before_2025())
    before = {path: path.read_bytes() for path in repository.rglob("*") if path.is_file()}
    report = json.loads(grade(repository, "--lesson", "3,5,6", "--json").stdout)
    found = [(each["lesson"], each["points"], each["possible"], each["attempted"]) for each in report["lessons"]]
    assert found == [(3, 10, 10, True), (5, 0, 0, True), (6, 0, 12, False)]
    assert {path: path.read_bytes() for path in repository.rglob("*") if path.is_file()} == before


def test_any_file_of_the_package_names_the_solution(tmp_path):
    folder = mit.write(tmp_path, mit.before_2025()) / "src"
    for path in (tmp_path, folder / "raft", folder / "raft/raft.go", folder / "raft/election.go"):
        assert find_solution(path).file == folder / "raft/raft.go"
    assert find_solution(folder / "main") is None


def test_two_solutions_are_named(tmp_path):
    for name in ("raft", "raft1"):
        mit.write(tmp_path / name, mit.sources())
    with pytest.raises(SettingsError, match=r"several MIT lab solutions.*raft/raft.go, .*raft1/raft.go. Specify one"):
        find_solution(tmp_path)


def test_compiler_error_has_the_original_path_and_line(tmp_path):
    files = mit.edited(mit.sources(), "votes := 1", "votes := missing")
    line = files["election.go"].partition("votes := missing")[0].count("\n") + 1
    with pytest.raises(SettingsError, match=f"{re.escape(str(tmp_path))}/election.go:{line}: undefined: missing"):
        grade(mit.write(tmp_path, files) / "raft.go")


def test_solution_is_not_a_raft_for_our_nodes():
    with pytest.raises(SettingsError, match="raftlab server new --like mit"):
        raftlab.main(
            ["experiment", "run", "leader-killed", "--raft", str(mit.SOLUTION / "raft.go")], standalone_mode=False
        )


def test_reworded_texts_still_exist():
    source = inspect.getsource(election) + inspect.getsource(replication) + inspect.getsource(Solo)
    assert [each for each in wording.PROBLEMS.keys() - templates_in(source) if each not in source] == []
    hints = {each.name: each.hint for lesson in LESSONS for each in lesson.scenarios()}
    assert [name for name in wording.HINTS if not wording.OUR_INTERFACE.search(hints[name])] == []
    assert wording.hint(SAVES[1], "SaveVote") == wording.PERSIST
    assert wording.hint(advice.SNAPSHOT_REPLY[1], "SendSnapshot") == wording.AFTER_SNAPSHOT


@pytest.mark.nightly
def test_class_table_has_repositories_and_single_files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    mit.write(Path("class/ana"), mit.before_2025())
    bodies = [text[text.index("\ntype ") :] for name, text in mit.sources().items() if name != "raft.go"]
    single = mit.sources()["raft.go"].replace('"sync"', '"slices"; "sync"') + "".join(bodies)
    Path("class/bo.go").write_text(single.replace("&& isFree", "&& (isFree || true)"), encoding="utf-8")
    grade("class", "--table", "marks.csv", "--lesson", "1", "--jobs", "1")
    ana, bo = Path("marks.csv").read_text(encoding="utf-8-sig").splitlines()[1:]
    assert ana.startswith("ana,15,15,")
    assert "Noticed in line" in bo
    assert "(bo.go): `func (rf *Raft) RequestVote" in bo
