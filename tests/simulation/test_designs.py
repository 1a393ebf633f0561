"""The lessons and the safety tests accuse no correct design. test_generated_designs.py varies when a Raft saves."""

from pathlib import Path

import pytest

from raftlab.learning.lessons.explain import fails
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.runtime.load import load
from raftlab.safety.run import run_tests
from tests.simulation.designs import DESIGNS, source

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("few_majorities")]

OTHER_STRUCTURES = Path(__file__).with_name("legal_designs")


@pytest.mark.parametrize("design", DESIGNS)
def test_variant_of_the_example_passes(design, tmp_path):
    file = tmp_path / "my_raft.py"
    file.write_text(source(design))
    raft = load(file)

    scripted = [(lesson, scenario) for lesson in LESSONS for scenario in lesson.scenarios() if not scenario.seed]
    assert [scenario.name for lesson, scenario in scripted if fails(raft, lesson.number, scenario)] == []

    tests = run_tests(file)
    assert (tests.violations, tests.missing) == ([], [])


@pytest.mark.parametrize("file", sorted(OTHER_STRUCTURES.glob("*.py")), ids=lambda file: file.stem)
def test_other_structure_runs_every_safety_test_to_its_end(file):
    tests = run_tests(file)

    assert (tests.violations, tests.missing) == ([], [])
    assert not tests.not_tested[0].startswith("The rest of the simulated")
