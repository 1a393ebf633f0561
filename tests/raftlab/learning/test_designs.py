"""The lessons accuse no correct design. test_generated_designs.py varies when a Raft saves."""

import pytest

from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.safety.run import run_tests
from tests.raftlab.learning.accusations import lost_points
from tests.raftlab.learning.rafts import RAFTS
from tests.raftlab.learning.rafts.designs import DESIGNS, source
from tests.support.sampling import sweep

pytestmark = pytest.mark.slow

OTHER_STRUCTURES = RAFTS / "legal_designs"


@pytest.mark.parametrize("design", sweep(DESIGNS, "timeouts of the paper"))
def test_variant_of_the_example_passes(design, tmp_path):
    file = tmp_path / "my_raft.py"
    file.write_text(source(design))

    assert lost_points(file, LESSONS, seed=1) == []


@pytest.mark.nightly
@pytest.mark.parametrize("file", sorted(OTHER_STRUCTURES.glob("*.py")), ids=lambda file: file.stem)
def test_other_structure_runs_every_safety_test_to_its_end(file):
    tests = run_tests(file)

    assert tests.violations == []
    assert "The rest of the simulated" not in "".join(tests.not_tested)
