"""The safety tests for a Raft of your own: the lessons without points, up to the first unsafe or stalled scenario."""

from collections.abc import Iterable, Iterator
from pathlib import Path

from raftlab.learning.lessons.child import in_child
from raftlab.learning.lessons.explain import Failure, ScenarioResult
from raftlab.learning.lessons.features import FEATURES
from raftlab.learning.lessons.grade import LESSONS, run_all
from raftlab.learning.own_copy import copy_around
from raftlab.learning.safety.outcome import SafetyOutcome, violation_of
from raftlab.verdict.words import listed


def results_of(file: Path, only: str, runs: Path | None = None) -> list[ScenarioResult]:
    """Run the lessons until a scenario gets a verdict. Raises SettingsError or ProgramError if the Raft cannot start.

    With `runs`, the report of a failed cluster is written there.
    """
    with copy_around(file, file) as (copy, program, folder), in_child(program, runs, folder) as examine:
        results = run_all(examine, LESSONS, only, explain=runs is not None)
        return list(map(copy.in_result, _until_a_verdict(results)))


def _until_a_verdict(results: Iterable[ScenarioResult]) -> Iterator[ScenarioResult]:
    for result in results:
        yield result
        if result.failure and result.failure.verdict:
            return


def outcomes_of(results: list[ScenarioResult], file: Path) -> Iterator[SafetyOutcome]:
    """Convert the results, except for those of the features that the Raft lacks."""
    absent = _absent_lessons(results)
    for result in results:
        failure = result.failure
        if failure and failure.broken_rule:
            found = violation_of(_first_exception(failure, results), failure.broken_rule, file)
            yield SafetyOutcome(result.scenario, violation=found)
        elif result.lesson not in absent:
            yield SafetyOutcome(result.scenario, not_reached=failure.problem if failure else result.not_applicable)


def _first_exception(failure: Failure, results: list[ScenarioResult]) -> Failure:
    """A cluster proves that the Raft crashes or hangs, but the first scenario in which it did shows why."""
    if failure.rule:
        return failure
    failures = (each.failure for each in results if each.failure and each.failure.attempted)
    return next((each for each in failures if not each.rule), failure)


def not_tested(results: list[ScenarioResult], file: Path) -> list[str]:
    absent = [FEATURES[lesson] for lesson in _absent_lessons(results)]
    return [f"{listed(absent).capitalize()}, which {file.name} does not implement."] if absent else []


def _absent_lessons(results: list[ScenarioResult]) -> list[int]:
    unattempted = {each.lesson for each in results if each.failure and not each.failure.attempted}
    return sorted(unattempted & FEATURES.keys())
