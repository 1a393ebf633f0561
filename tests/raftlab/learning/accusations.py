"""Runs each scripted scenario of the lessons and each safety test once for a correct design."""

from msgspec.structs import replace

from raftlab.learning.lessons.checks.every_call import RULES
from raftlab.learning.lessons.explain import attempt
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.runtime.load import load
from raftlab.learning.safety.lost_entries import SINGLE_SERVER
from raftlab.learning.safety.run import outcome_of
from raftlab.learning.safety.scenario import NOT_SAFETY, SafetyOutcome
from tests.raftlab.learning.planting import scenarios_in_this_process

SCRIPTED = [(lesson, scenario) for lesson in LESSONS for scenario in lesson.scenarios() if not scenario.seed]
IN_LESSONS = {scenario.name for _, scenario in SCRIPTED}


def with_safety_rules(scenario):
    """Also check the rules that an early lesson ignores, but the safety tests do not."""
    return replace(scenario, ignored=scenario.ignored & NOT_SAFETY, checked_lessons=tuple(RULES))


def lost_points(file, lessons):
    """The scripted scenarios that do not pass."""
    raft = load(file)
    selected = ((lesson, with_safety_rules(scenario)) for lesson, scenario in SCRIPTED if lesson in lessons)
    results = (attempt(raft, lesson.number, scenario) for lesson, scenario in selected)
    return [result for result in results if result.failure or result.not_applicable]


def failed_safety_tests(file, is_selected):
    """The selected scenarios that do not pass. A correct design need not work as a single server."""
    with scenarios_in_this_process(file) as scenarios:
        outcomes = [outcome_of(scenario) for scenario in scenarios if is_selected(scenario.name)]

    assert outcomes
    failed = [outcome for outcome in outcomes if outcome != SafetyOutcome(outcome.scenario)]
    return [outcome for outcome in failed if not outcome.not_reached.startswith(SINGLE_SERVER)]
