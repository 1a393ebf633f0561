"""The checks judge what a Raft did, and not when it saved, sent or committed.

RAFTLAB_ALL_DESIGNS=1 tests every combination of the choices instead of every pair. It also adds the random runs of the
safety tests and of the lessons, which take most of the time.
"""

import os
from functools import partial
from pathlib import Path

import pytest

from raftlab.learning.lessons.explain import attempt
from raftlab.learning.lessons.grade import LESSONS, examine, run_all
from raftlab.learning.runtime.load import load
from raftlab.safety.figure_2 import SCRIPTS
from raftlab.safety.run import outcome_of, run_tests, scenarios_for
from raftlab.safety.scenario import Outcome
from raftlab.safety.scenario import name_of as script_name
from tests.simulation.generated_designs import all_designs, name_of, pairwise_designs, write
from tests.simulation.mistakes import named

IS_EXHAUSTIVE = bool(os.environ.get("RAFTLAB_ALL_DESIGNS"))
FIGURE_2_LESSONS = LESSONS[:4]
GO_PIPELINE = Path(__file__).with_name("legal_designs") / "pipeline_raft.go"


def assert_passes_safety(file):
    tests = run_tests(file)

    assert (tests.violations, tests.missing) == ([], [])
    assert not tests.not_tested[0].startswith("The rest of the simulated")


def assert_passes_scripts(file):
    names = [script_name(script) for script in SCRIPTS]
    with scenarios_for(file) as (scenarios, _):
        outcomes = [outcome_of(scenario) for scenario in scenarios if scenario.name in names]

    assert outcomes == [Outcome(name) for name in names]


def lost_points(file, lessons, *, random_runs=True):
    raft = load(file)
    results = (
        attempt(raft, lesson.number, scenario)
        for lesson in lessons
        for scenario in lesson.scenarios()
        if random_runs or not scenario.seed
    )
    return [result for result in results if result.failure or result.not_applicable]


@pytest.mark.slow
@pytest.mark.parametrize("design", all_designs() if IS_EXHAUSTIVE else pairwise_designs(), ids=name_of)
def test_correct_design_is_not_accused(design, tmp_path):
    file = write(design, tmp_path)

    if IS_EXHAUSTIVE:
        assert_passes_safety(file)
    else:
        assert_passes_scripts(file)
    assert lost_points(file, FIGURE_2_LESSONS, random_runs=IS_EXHAUSTIVE) == []


@pytest.mark.go
@pytest.mark.slow
@pytest.mark.usefixtures("few_majorities")
def test_go_leader_that_saves_only_when_it_needs_its_copy_is_not_accused():
    assert_passes_safety(GO_PIPELINE)
    assert lost_points(GO_PIPELINE, [LESSONS[2]]) == []


def test_leader_that_counts_its_copy_before_saving_it_is_unsafe_in_the_lessons(tmp_path):
    raft = load(named("counts its copy before it saves on its heartbeat").write(tmp_path))

    (result,) = run_all(partial(examine, raft), LESSONS, "SaveAsLeader")

    assert result.failure.unsafe
