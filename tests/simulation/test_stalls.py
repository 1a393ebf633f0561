"""The check for stalls accuses no correct Raft, and the lessons use it too. mistakes.py has the stalls."""

import pytest
from click.testing import CliRunner

from raftlab.cli import raftlab
from tests.simulation.generated_designs import PLAIN, write
from tests.simulation.mistakes import named
from tests.simulation.planting import first_violation


@pytest.mark.slow
def test_raft_without_a_mistake_passes(tmp_path):
    assert first_violation(write(PLAIN, tmp_path), prefix="BareMajority") is None


@pytest.mark.slow
def test_random_run_of_a_lesson_fails_for_a_stall(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    file = named("never retries an election").write(tmp_path)

    graded = CliRunner().invoke(raftlab, ["grade", str(file), "--lesson", "2", "--only", "Random1"])

    assert graded.exit_code == 1
    assert "connected after random faults, but did not commit a new command" in " ".join(graded.output.split())
