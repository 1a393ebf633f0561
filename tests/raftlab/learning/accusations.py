"""Runs scenarios of the lessons once for a correct design."""

from msgspec.structs import replace

from raftlab.learning.lessons.checks.every_call import RULES
from raftlab.learning.lessons.explain import attempt
from raftlab.learning.lessons.verdicts import NOT_SAFETY
from raftlab.learning.runtime.load import load


def with_all_rules(scenario):
    """Also check the rules that an early lesson ignores."""
    return replace(scenario, ignored=scenario.ignored & NOT_SAFETY, checked_lessons=tuple(RULES))


def lost_points(file, lessons, seed):
    """The scripted scenarios that do not pass, and the last lesson's random run with this seed, if it does not."""
    raft = load(file)
    selected = [(lesson, each) for lesson in lessons for each in lesson.scenarios() if not each.seed]
    selected += [(lessons[-1], each) for each in lessons[-1].scenarios(only=f"Random{seed}")]

    results = (attempt(raft, lesson.number, with_all_rules(scenario)) for lesson, scenario in selected)
    return [result for result in results if result.failure or result.not_applicable]
