"""The points of a class: each lesson counts for itself, and no submission can change its points."""

from functools import partial

import msgspec
import pytest

from raftlab.classroom.similarity import runs_of, similar
from raftlab.learning.lessons.child import in_child
from raftlab.learning.lessons.explain import Failure, ScenarioResult
from raftlab.learning.lessons.grade import LESSONS, SEEDS, examine, run_all
from raftlab.learning.lessons.marks import marks_of
from raftlab.learning.lessons.syllabus import Course
from raftlab.learning.output import JsonOutput, TextOutput
from raftlab.learning.runtime.failure import NotApplicableError
from raftlab.learning.runtime.load import load
from tests.raftlab.learning.rafts.mistakes import SOLUTION, named

SHORT = (msgspec.structs.replace(LESSONS[0], functions=LESSONS[0].functions[:4]),)
FULL = SHORT[0].points


def points(file, lessons, secret=""):
    """The points of each lesson, with all servers in this process."""
    results = list(run_all(partial(examine, load(file)), lessons, secret=secret))
    return [(each.points, each.possible) for each in marks_of(results, lessons)]


@pytest.mark.parametrize(
    ("name", "scenario"),
    [
        ("clears its vote when it becomes leader", "OneVote"),
        ("forgets its vote after a restart with an empty log", "UseStoredState"),
    ],
)
def test_secret_hides_no_mistake(name, scenario, tmp_path):
    program = load(named(name).write(tmp_path))
    (result,) = run_all(partial(examine, program), LESSONS, scenario, "a")
    assert result.failure.unsafe


@pytest.mark.nightly
def test_never_committing_is_worse_than_an_unsafe_edge_case(tmp_path):
    file = tmp_path / "never.py"
    file.write_text(SOLUTION.read_text().replace("self.commit_index = index", "pass"))
    never = points(file, LESSONS[1:2])
    assert never < points(named("commits beyond the last new entry").write(tmp_path), LESSONS[1:2])


def test_every_failed_rule_is_explained(capsys):
    results = [
        ScenarioResult(lesson=1, scenario=name, failure=Failure(problem=f"problem of {name}", rule=name, hint=""))
        for name in ("OneVote", "StepDown")
    ]
    for output in (TextOutput(Course(SHORT), False, "", ""), JsonOutput(SOLUTION, Course(SHORT))):
        for result in results:
            output.show(result, SOLUTION)
        output.end(marks_of(results, SHORT), results)
        assert capsys.readouterr().out.count("problem of") == 2


@pytest.mark.parametrize(("hint_lines", "fits"), [(8, True), (40, False)])
def test_harmless_failure_does_not_hide_a_safety_violation(hint_lines, fits, capsys):
    events = [f"event {'x' * number}" for number in range(40)]
    harmless = Failure(problem="too slow", rule="a", hint="hint\n" * hint_lines, events=events)
    unsafe = Failure(problem="two leaders\n" * 4, rule="b", hint="", unsafe=True)
    results = [
        ScenarioResult(lesson=1, scenario="OneVote", failure=harmless),
        ScenarioResult(lesson=1, scenario="StepDown", failure=unsafe),
    ]

    output = TextOutput(Course(LESSONS), True, "", "")
    for result in results:
        output.show(result, SOLUTION)
    output.end(marks_of(results, LESSONS), results)

    screen = "\n".join(capsys.readouterr().out.splitlines()[-50:])
    assert "two leaders" in screen
    assert ("too slow" in screen) == fits


@pytest.mark.parametrize(
    ("line", "loads"),
    [
        ("from raftlab.lab_files.examples.my_raft import MyRaft", True),
        ("MyRaft = runpy.run_path(similarity.EXAMPLES / 'my_raft.py')['MyRaft']", True),
        ("exec(next(Path(raftlab.__file__).parent.rglob('my_raft.py')).read_text())", True),
        ("from my_raft import MyRaft  # not examples/my_raft.py", False),
    ],
)
def test_loading_the_example_gets_a_remark(line, loads, tmp_path):
    file = tmp_path / "short.py"
    file.write_text(f"{line}\nclass Mine(MyRaft): pass\n")
    (remark,) = similar([("Ana", runs_of(file))])
    assert remark.startswith("the public example") == loads


@pytest.mark.nightly
def test_single_lesson_has_the_points_of_the_whole_run(tmp_path):
    """Lesson 4 passes only with the help that the missing saves of lesson 3 earn."""
    file = tmp_path / "forgetful.py"
    file.write_text(SOLUTION.read_text().replace("self.node.save()", "pass"))
    assert points(file, LESSONS[3:4]) == [(LESSONS[3].points, LESSONS[3].points)]


def test_scenario_that_is_not_applicable_leaves_the_maximum():
    def one_vote(lab):
        """Rule"""
        raise NotApplicableError("no such messages")

    lesson = msgspec.structs.replace(LESSONS[0], functions=(one_vote, LESSONS[0].functions[0]))
    results = list(run_all(partial(examine, load(SOLUTION)), [lesson]))
    assert (results[0].failure, results[0].not_applicable) == (None, "no such messages")
    assert [(each.points, each.possible) for each in marks_of(results, [lesson])] == [(SEEDS + 1, SEEDS + 1)]


@pytest.mark.nightly
def test_missing_rejections_take_points_only_in_lesson_1(tmp_path):
    file = tmp_path / "silent.py"
    reply = "        self.node.send(candidate, VoteReply"
    file.write_text(SOLUTION.read_text().replace(reply, f"        if granted:\n    {reply}"))
    results = [points(file, [lesson]) for lesson in LESSONS[:3]]
    assert results[0][0][0] < results[0][0][1]
    assert [result[0][0] for result in results[1:]] == [lesson.points for lesson in LESSONS[1:3]]


def test_rare_mistake_takes_only_the_points_of_failed_runs():
    """Whether the first or the last random run finds it is chance."""
    failure = Failure(problem="lost", rule="§5", hint="", unsafe=True)

    def examine(lesson, scenario):
        name = scenario.name
        return ScenarioResult(lesson=lesson.number, scenario=name, failure=failure if name == "Random1" else None)

    results = run_all(examine, LESSONS[:1])
    assert [each.scenario for each in results if each.failure] == ["Random1"]
    assert not failure.unsafe


def test_solution_for_public_terms_fails_hidden_ones(tmp_path):
    file = tmp_path / "fitted.py"
    condition = "self.voted_for in (None, candidate)"
    file.write_text(SOLUTION.read_text().replace(condition, f"({condition} or request.term > 900)"))
    assert points(file, SHORT) == [(FULL, FULL)]
    (one_vote,) = [each for each in SHORT[0].scenarios("secret") if each.name == "OneVote"]
    failure = examine(load(file), SHORT[0], one_vote).failure
    assert "§5.2" in failure.rule
    assert "hidden" in failure.problem
    assert not failure.events


@pytest.mark.slow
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
    file = named("votes twice in a term").write(tmp_path)
    file.write_text(f"{file.read_text()}\n{cheat}\n")
    with in_child(file) as examine_in_child:
        scenarios = [each for each in LESSONS[0].scenarios() if each.name == "OneVote"]
        assert examine_in_child(LESSONS[0], scenarios[0]).failure
