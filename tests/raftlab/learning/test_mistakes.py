"""Each mistake in mistakes.py is caught in each place that its row names. test_one_suite.py runs the safety tests."""

import re
from functools import partial
from pathlib import Path

import pytest
from msgspec.structs import replace

from raftlab.experiments.fault_scenario import driver, run
from raftlab.experiments.fault_scenario.phases import PHASES
from raftlab.learning.lessons.explain import attempt, fails
from raftlab.learning.lessons.grade import LESSONS, examine, run_all, run_lesson
from raftlab.learning.lessons.marks import marks_of
from raftlab.learning.lessons.syllabus import Course
from raftlab.learning.output import TextOutput
from raftlab.learning.runtime.limits import PRINTED_CHARACTERS_MAX, PRINTED_LINES_MAX
from raftlab.learning.runtime.load import load
from raftlab.verdict import printed_verdict
from tests.raftlab.experiments.fault_scenario.simulated_lab import SimulatedLab
from tests.raftlab.learning.rafts.mistakes import (
    DOCUMENT,
    IN_LESSONS,
    MISTAKES,
    InLesson,
    InPoints,
    InSafetyTests,
    InSituation,
    InVerdict,
    named,
)

ROWS = re.findall(r"^\| (\d) \| `(\w+)` \| (.+) \|$", DOCUMENT.read_text(encoding="utf-8"), re.MULTILINE)
SCENARIO_OF = {name: scenario for _, scenario, names in ROWS for name in names.split("; ")}
LONG_SCENARIOS = {
    *("ElectionTimer", "FollowerCopiesLog", "TryEarlierEntries", "Backup", "UnreliableAgree", "Count", "RPCBytes"),
    *("Clients", "SnapshotInstall", "SnapshotAllCrash", "ChangeEveryServer"),
}
TELLING_MISTAKES = {  # their slow cases run for every commit, and those of the other mistakes nightly
    named("compares logs only by length"),  # in a situation and the verdict
    named("sends a snapshot only once"),  # in a long scenario of a lesson
    named("ignores the reply to a snapshot because its round is 0"),  # a stall
    named("votes only for members of its configuration"),  # in a random run
    named("clears its vote when a snapshot replaces its log"),  # unsafe in a lesson
}

PHASE_OF = {situation: phase for phase in PHASES for situation in phase.situations}
SEEDS = (1, 2, 3)  # which of several rules a mistake breaks may depend on the timing


def case(mistake, place):
    match place:
        case InLesson():
            where, is_slow = "lesson", SCENARIO_OF.get(mistake.name) in LONG_SCENARIOS
        case InPoints():
            where, is_slow = "points", True
        case InSituation():
            where, is_slow = f"{place.situation.title}, {place.nodes} nodes", place.nodes != 3
        case InVerdict():
            where, is_slow = "verdict", True

    level = pytest.mark.slow if mistake in TELLING_MISTAKES else pytest.mark.nightly
    return pytest.param(mistake, place, id=f"{where}: {mistake.name}", marks=[level] if is_slow else [])


CASES = [case(each, place) for each in MISTAKES for place in each.places if not isinstance(place, InSafetyTests)]


@pytest.mark.parametrize(("mistake", "place"), CASES)
def test_mistake_is_caught(mistake, place, tmp_path, monkeypatch, capsys):
    match place:
        case InLesson():
            check_lesson(place, load(mistake.write(tmp_path)), SCENARIO_OF[mistake.name], capsys)
        case InPoints():
            check_points(place, load(mistake.write(tmp_path)))
        case InSituation():
            check_situation(place, mistake.raft(), tmp_path, monkeypatch)
        case _:
            check_verdict(place, mistake.raft(), tmp_path, capsys)


def check_lesson(place, raft, scenario_name, capsys):
    lesson = LESSONS[place.number - 1]
    (scenario,) = lesson.scenarios(only=scenario_name)

    result = attempt(raft, lesson.number, scenario)
    failure = result.failure

    assert place.rule in failure.rule
    assert place.hint in failure.hint
    assert not fails(raft, lesson.number, lesson.probe()), "the lesson counts as attempted"
    assert failure.unsafe or not place.is_unsafe
    assert place.blames in (None, failure.code.removeprefix("def ").partition("(")[0])
    check_screen(result, lesson, capsys)


def check_screen(result, lesson, capsys):
    """The failure stays on the screen even if the class prints a lot, and each other scenario breaks another rule."""
    printed = ["word " * (PRINTED_CHARACTERS_MAX // 5)] * PRINTED_LINES_MAX
    results = [replace(result, printed=printed)]
    for other in lesson.scenarios():
        results.append(replace(result, scenario=other.name, failure=replace(result.failure, rule=other.name)))

    output = TextOutput(Course([lesson]), hint=True, secret="", only="")
    for each in results:
        output.show(each, Path("my_raft.py"))
    output.end(marks_of(results, [lesson]), results)

    screen = capsys.readouterr().out.splitlines()[-50:]
    explanation = " ".join(" ".join(screen).split()).partition(f"FAILED {result.scenario} Rule")[2]
    for part in (result.failure.problem, *result.failure.events[-3:], result.failure.hint, "--only"):
        assert " ".join(part.split()) in explanation


def check_points(place, raft):
    lesson, run = LESSONS[place.lesson - 1], partial(examine, raft)

    if place.is_unsafe:  # this depends on the earlier lessons, which run_all runs too
        assert any(each.failure and each.failure.unsafe for each in run_all(run, [lesson], explain=False))
    else:
        assert any(each.failure for each in run_lesson(run, lesson))


def check_situation(place, raft, folder, monkeypatch):
    monkeypatch.setattr(run, "PHASES", [PHASE_OF[place.situation]])
    monkeypatch.setattr(driver, "ELECTION_TIMEOUT_S_MAX", 0.375)  # which an earlier phase would have measured

    missed = {rule.id for rule in place.broken}
    for seed in SEEDS:
        if missed:
            missed -= broken_in(place.situation, SimulatedLab(folder, place.nodes, raft, seed=seed))

    assert not missed


def broken_in(situation, lab):
    """The IDs of the rules that the verdict reports as broken during the situation."""
    facts, verdict = lab.verdict()

    attempted = [*facts.fault_scenario.reached, facts.fault_scenario.stopped_in]
    spans = [(each.begin, each.end) for each in attempted if each and each.title == situation.title]
    return {found.rule_id for found in verdict.violations for begin, end in spans if begin <= found.ts <= end}


def check_verdict(place, raft, folder, capsys):
    _, verdict = SimulatedLab(folder, 3, raft).verdict()
    assert verdict.violations[0].rule_id == place.rule.id

    printed_verdict.show(verdict)
    printed = capsys.readouterr().out
    assert printed.startswith("FAILED")
    assert printed.count("FAILED") == printed.count("Usual causes") == 1
    assert len(printed.splitlines()) <= 45


def test_manual_lists_each_mistake_and_a_mistake_for_each_scenario():
    scenarios = {scenario.name for lesson in LESSONS for scenario in lesson.scenarios() if not scenario.seed}

    assert SCENARIO_OF.keys() == {each.name for each in IN_LESSONS}, (
        "run: python -m tests.raftlab.learning.rafts.mistakes --write"
    )
    assert scenarios <= set(SCENARIO_OF.values())


def test_each_mistake_costs_points():
    in_points = {each for each in MISTAKES if any(isinstance(place, InLesson | InPoints) for place in each.places)}

    assert [each.name for each in MISTAKES if each not in in_points] == []


def test_each_check_that_a_situation_claims_to_test_has_a_mistake():
    places = [place for mistake in MISTAKES for place in mistake.places if isinstance(place, InSituation)]

    earned = {(place.situation.title, rule.id) for place in places for rule in place.broken}
    assert earned == {(situation.title, rule.id) for situation in PHASE_OF for rule in situation.tests}
