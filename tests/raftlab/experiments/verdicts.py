"""Experiments on real processes are inconclusive if the machine stalls, so the tests repeat them."""

from collections.abc import Callable
from pathlib import Path

import pytest

from raftlab.experiments import run_folder
from raftlab.experiments.judging.expectations import LAB, Result
from raftlab.experiments.judging.judge import verdict
from raftlab.experiments.plan import catalog
from raftlab.experiments.platform import Platform
from raftlab.experiments.run import run

RUNS_MAX = 3


def without_stall[Outcome](attempt: Callable[[int], Outcome], stall_of: Callable[[Outcome], str]) -> Outcome:
    """Return the outcome of the first run, numbered from 1, that no stall made inconclusive."""
    stalls = []
    for number in range(1, RUNS_MAX + 1):
        outcome = attempt(number)
        if not (stall := stall_of(outcome)):
            return outcome
        stalls.append(f"run {number}: {stall}")
        print(stalls[-1])
    pytest.fail("\n".join([f"The machine stalled in all {RUNS_MAX} runs, so nothing was shown.", *stalls]))


def stall_in_results(results: list[Result]) -> str:
    """A failure is never repeated, even if the machine also stalled."""
    stalls = (result.detail for result in results if (result.expectation, result.status) == (LAB, "inconclusive"))
    return next(stalls, "") if verdict(results) == "inconclusive" else ""


def stall_in_output(output: str) -> str:
    """The same for the output of `raftlab experiment run`, without line breaks."""
    _, found, rest = output.partition("inconclusive lab too slow")
    return f"too slow{rest.partition(')')[0]})" if found and "FAILED" not in output else ""


def assert_passes(name: str, new_platform: Callable[[], Platform], parent: Path) -> Path:
    """Run a built-in experiment or a file, and return the directory of the run that passed."""

    def attempt(number: int) -> tuple[Path, list[Result]]:
        folder = run_folder.create(f"run-{number}", f"raftlab experiment run {name}", parent)
        with new_platform() as platform:
            return folder, run(catalog.read(catalog.find(name)), platform, 1, folder, print)

    folder, results = without_stall(attempt, lambda outcome: stall_in_results(outcome[1]))
    assert verdict(results) == "passed", results
    return folder
