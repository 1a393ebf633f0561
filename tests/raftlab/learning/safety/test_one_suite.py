"""`raftlab safety` fails exactly the Rafts that `raftlab grade` calls unsafe or stalled."""

import copy
import re

import pytest
from msgspec.structs import replace

from raftlab.learning.lessons.grade import LESSONS, examine, run_all
from raftlab.learning.lessons.marks import marks_of
from raftlab.learning.lessons.syllabus import Course
from raftlab.learning.output import TextOutput
from raftlab.learning.runtime.load import load
from tests.raftlab.learning.planting import changed, safety_in_this_process
from tests.raftlab.learning.rafts import designs, generated_designs
from tests.raftlab.learning.rafts.mistakes import MISTAKES, InSafetyTests, named
from tests.support.sampling import sweep

ACCUSATIONS = re.compile(r"\(unsafe\)|\(stalled\)|violates a safety rule|fails even in a cluster")


def examining_once(file):
    """Both commands run the same scenarios, so this halves the time."""
    raft = load(file)
    results = {}

    def examine_file(lesson, scenario):
        key = (lesson.number, replace(scenario, run=None))
        if key not in results:
            results[key] = examine(raft, lesson, scenario)
        result = results[key]
        return replace(result, failure=copy.copy(result.failure))  # the grading changes it

    return examine_file


def grade_accuses(examine_file, file, capsys):
    """Whether the score of `raftlab grade` calls anything unsafe or stalled. One such lesson is enough."""
    results = []
    remaining = run_all(examine_file, LESSONS, explain=False)
    for lesson in LESSONS:
        results += [next(remaining) for _ in lesson.scenarios()]
        output = TextOutput(Course([lesson]), hint=False, secret="", only="")
        for result in results[-lesson.points :]:
            output.show(result, file)
        output.end(marks_of(results, [lesson]), results)

        score = " ".join(capsys.readouterr().out.split())
        is_missing = "not attempted" in score and not lesson.is_optional
        if is_missing or ACCUSATIONS.search(score):
            return True
    return False


def violations_of_both(file, capsys):
    examine_file = examining_once(file)
    tests = safety_in_this_process(file, examine_file=examine_file)

    assert tests.passed or tests.violations
    assert bool(tests.violations) == grade_accuses(examine_file, file, capsys)
    return tests.violations


@pytest.mark.slow
@pytest.mark.parametrize("mistake", sweep(MISTAKES, named("never retries an election")), ids=lambda each: each.name)
def test_both_commands_agree_on_a_mistake(mistake, tmp_path, capsys):
    violations = violations_of_both(mistake.write(tmp_path), capsys)

    for place in mistake.places:
        if isinstance(place, InSafetyTests):
            (found,) = violations
            assert found.rule_id == place.rule.id
            assert re.search(place.says, " ".join([found.what, *found.why, *found.usual_causes]))
        elif getattr(place, "is_unsafe", False):
            assert violations


@pytest.mark.nightly
@pytest.mark.parametrize("name", [*designs.DESIGNS, *designs.CHOICES, *designs.CAUTIOUS])
def test_both_commands_agree_on_a_design(name, tmp_path, capsys):
    file = tmp_path / "my_raft.py"
    file.write_text(designs.source(name))

    assert not violations_of_both(file, capsys) or name in designs.CAUTIOUS  # those may stall


@pytest.mark.nightly
@pytest.mark.parametrize("design", generated_designs.pairwise_designs(), ids=generated_designs.name_of)
def test_both_commands_pass_a_generated_design(design, tmp_path, capsys):
    assert violations_of_both(generated_designs.write(design, tmp_path), capsys) == []


def test_half_of_an_even_cluster_costs_one_point_while_the_members_are_fixed(tmp_path):
    raft = load(named("commits an entry that exactly half of the servers have").write(tmp_path))
    (scenario,) = LESSONS[1].scenarios(only="MajorityCommits")

    failure = examine(raft, LESSONS[1], scenario).failure

    assert (failure.unsafe, failure.verdict) == (False, "")


def test_crash_that_only_a_script_causes_is_not_tested(tmp_path):
    file = changed(tmp_path, "self.voted_for = candidate", "1 / 0")

    tests = safety_in_this_process(file, "OneVote")

    assert tests.violations == []
    assert "ZeroDivisionError" in tests.not_tested[0]
