"""The points of a class: each lesson counts for itself, and no submission can change its points."""

import json
from functools import partial

import msgspec
import pytest

from raftlab.learning.lessons.child import in_child
from raftlab.learning.lessons.explain import Failure, Result
from raftlab.learning.lessons.grade import LESSONS, SEEDS, examine, run_all, run_lesson
from raftlab.learning.lessons.marks import marks_of
from raftlab.learning.runtime.load import load
from raftlab.playground import own_raft
from raftlab.site import grading
from raftlab.texts import Text, from_json
from tests.simulation.mistakes import MISTAKES, SOLUTION

SHORT = (msgspec.structs.replace(LESSONS[0], functions=LESSONS[0].functions[:4]),)
FULL = SHORT[0].points


def points(file, lessons, secret=""):
    """The points of each lesson, with all servers in this process."""
    results = list(run_all(partial(examine, load(file)), lessons, secret=secret))
    return [(each.points, each.possible) for each in marks_of(results, lessons)]


def write_mistake(name, folder):
    file = folder / "mistake.py"
    file.write_text(next(each.source() for each in MISTAKES if each.name == name))
    return file


@pytest.mark.parametrize(
    ("name", "lesson"),
    [
        ("does not start its timer", 1),
        ("lets the commit index go back", 2),
        ("does not count its own copy", 2),
        ("counts a removed leader", 7),
    ],
)
def test_mistake_takes_points_only_in_its_lesson(name, lesson, tmp_path):
    new_raft = load(write_mistake(name, tmp_path))
    marks = marks_of(run_all(partial(examine, new_raft), LESSONS, explain=False), LESSONS)
    assert [each.lesson for each in marks if each.failed] == [lesson]


def test_missing_save_takes_no_points_of_later_lessons(tmp_path):
    file = write_mistake("acknowledges entries before it saves them", tmp_path)
    (recovery, partitions) = points(file, LESSONS[2:4])
    assert recovery[0] < recovery[1]
    assert partitions[0] == partitions[1]


def test_missing_save_takes_no_points_of_a_lesson_with_another_mistake(tmp_path):
    file = tmp_path / "two_mistakes.py"
    source = SOLUTION.read_text().replace("def on_snapshot(", "def no_snapshot(")
    file.write_text(source)
    (snapshots,) = points(file, LESSONS[5:6])
    file.write_text(source.replace("self.node.save()", "pass"))
    assert 0 < snapshots[0] < snapshots[1]
    assert points(file, LESSONS[2:6])[3] == snapshots


def test_single_lesson_has_the_points_of_the_whole_run(tmp_path):
    file = tmp_path / "forgetful.py"
    file.write_text(SOLUTION.read_text().replace("self.node.save()", "pass"))
    whole = points(file, LESSONS)
    assert whole[3] == (LESSONS[3].points, LESSONS[3].points)
    assert [points(file, [lesson]) for lesson in LESSONS] == [[each] for each in whole]


def test_missing_rejections_take_points_only_in_lesson_1(tmp_path):
    file = tmp_path / "silent.py"
    reply = "        self.node.send(candidate, VoteReply"
    file.write_text(SOLUTION.read_text().replace(reply, f"        if granted:\n    {reply}"))
    results = [points(file, [lesson]) for lesson in LESSONS[:3]]
    assert results[0][0][0] < results[0][0][1]
    assert [result[0][0] for result in results[1:]] == [lesson.points for lesson in LESSONS[1:3]]


def test_rare_mistake_takes_only_the_points_of_failed_runs():
    """Whether the first or the last random run finds it is chance."""
    failure = Failure(problem="lost", rule="§5", hint="")

    def examine(lesson, scenario):
        name = scenario.name
        return Result(lesson=lesson.number, scenario=name, failure=failure if name == "Random1" else None)

    results = run_all(examine, LESSONS[:1])
    assert [each.scenario for each in results if each.failure] == ["Random1"]


@pytest.mark.parametrize("lesson", LESSONS, ids=lambda lesson: lesson.title)
def test_example_passes_hidden_scenarios(lesson):
    scenarios = list(lesson.scenarios("secret"))[:-SEEDS]
    assert [each.name for each in scenarios if examine(load(SOLUTION), lesson, each).failure] == []


def test_solution_for_public_terms_fails_hidden_ones(tmp_path):
    file = tmp_path / "fitted.py"
    condition = "self.voted_for in (None, candidate)"
    file.write_text(SOLUTION.read_text().replace(condition, f"({condition} or request.term > 60)"))
    assert points(file, SHORT) == [(FULL, FULL)]
    (one_vote,) = [each for each in SHORT[0].scenarios("secret") if each.name == "OneVote"]
    failure = examine(load(file), SHORT[0], one_vote).failure
    assert "§5.2" in failure.rule
    assert "hidden" in failure.problem
    assert not failure.events


@pytest.mark.parametrize(
    "cheat",
    [
        "print('{\"points\": 137}')\nimport os\nos._exit(0)",
        "import raftlab.learning.lessons.grade as g\ng.examine = g.run_all = lambda *a, **k: None",
        "import raftlab.learning.lessons.explain as e\ne.attempt = e._run = lambda *a, **k: None",
        "import os\nos.write(1, b'{\"handles\": []}')\nos.kill(os.getpid(), 9)",
    ],
)
def test_submission_cannot_change_its_points(cheat, tmp_path):
    file = write_mistake("votes twice in a term", tmp_path)
    file.write_text(f"{file.read_text()}\n{cheat}\n")
    with in_child(file) as examine_in_child:
        scenarios = [each for each in LESSONS[0].scenarios() if each.name == "OneVote"]
        assert examine_in_child(LESSONS[0], scenarios[0]).failure


def test_web_page_gives_the_same_result(tmp_path, monkeypatch):
    """There, the class runs without a process of its own, and the page ends with the first failure."""
    file = write_mistake("sends heartbeats too rarely", tmp_path)
    monkeypatch.setattr(own_raft, "FILE", tmp_path / "page" / "my_raft.py")
    monkeypatch.setattr(grading, "RUNS", tmp_path / "runs")
    monkeypatch.setattr(grading, "LESSONS", LESSONS[:1])
    reports = []
    assert grading.Grader().grade(file.read_text(), reports.append) == "null"
    results = [(each["scenario"], each["failure"]) for each in map(json.loads, reports)]
    page = [(scenario, failure and from_json(Text, failure["problem"])) for scenario, failure in results]
    with in_child(file) as examine_in_child:
        results = list(run_lesson(examine_in_child, LESSONS[0]))
    assert page == [(each.scenario, each.failure and each.failure.problem) for each in results]
    assert page[-1][1] is not None
