"""A scenario that passes without all its cases says so."""

from raftlab.learning.lessons.explain import attempt
from raftlab.learning.lessons.lab import LessonScenario
from raftlab.learning.runtime.failure import NotRunError
from raftlab.learning.runtime.load import load
from tests import ROOT

SOLUTION = ROOT / "examples" / "my_raft.py"


def test_skipped_case_of_a_python_solution_is_reported():
    scenario = LessonScenario("Skips", "A rule.", "A hint.", lambda lab: lab.skipped.append(NotRunError("No leader.")))

    result = attempt(load(SOLUTION), 1, scenario)

    assert not result.failure
    assert result.incomplete == "No leader."
