"""Each mistake in mistakes.py fails where it must be caught: in the scenario that the manual lists it under."""

import re

import pytest

from raftlab.learning.lessons.explain import attempt, fails
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.runtime.load import load
from tests.sampling import sample, slow
from tests.simulation.mistakes import DOCUMENT, MISTAKES
from tests.simulation.planting import first_violation

ROWS = re.findall(r"^\| (\d) \| `(\w+)` \| (.+) \|$", DOCUMENT.read_text(encoding="utf-8"), re.MULTILINE)
SCENARIO_OF = {name: scenario for _, scenario, names in ROWS for name in names.split("; ")}

LONG_SCENARIOS = {
    *("ElectionTimer", "FollowerCopiesLog", "TryEarlierEntries", "Backup", "UnreliableAgree"),
    *("Clients", "SnapshotInstall", "SnapshotAllCrash", "ChangeEveryServer"),
}
CASES = [slow(mistake) if SCENARIO_OF.get(mistake.name) in LONG_SCENARIOS else mistake for mistake in MISTAKES]


def name_of(mistake):
    return mistake.name


def test_manual_lists_each_mistake_and_a_mistake_for_each_scenario():
    scenarios = {scenario.name for lesson in LESSONS for scenario in lesson.scenarios() if not scenario.seed}

    assert SCENARIO_OF.keys() == set(map(name_of, MISTAKES)), "run: python -m tests.simulation.mistakes --write"
    assert scenarios <= set(SCENARIO_OF.values())


@pytest.mark.parametrize("mistake", CASES, ids=name_of)
def test_mistake_fails_its_scenario(mistake, tmp_path):
    raft, lesson = load(mistake.write(tmp_path)), LESSONS[mistake.lesson - 1]
    (scenario,) = lesson.scenarios(only=SCENARIO_OF[mistake.name])

    failure = attempt(raft, lesson.number, scenario).failure

    assert mistake.rule in failure.rule
    assert not fails(raft, lesson.number, lesson.probe()), "the lesson counts as attempted"
    if mistake.is_unsafe:
        assert failure.unsafe
    if mistake.blames is not None:
        assert failure.code.removeprefix("def ").partition("(")[0] == mistake.blames


@pytest.mark.parametrize("mistake", sample([mistake for mistake in MISTAKES if mistake.safety]), ids=name_of)
def test_safety_tests_name_the_root_cause(mistake, tmp_path):
    rule, method = mistake.safety

    found = first_violation(mistake.write(tmp_path))

    assert (found.rule_id, found.function.partition("(")[0]) == (rule.id, method)
    assert found.simulated
    assert found.usual_causes
