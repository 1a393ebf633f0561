"""Students get the same hints in every programming language."""

import re

from raftlab.learning.lessons import advice
from raftlab.learning.lessons.grade import LESSONS
from raftlab.simulation.core.invariants import RULES

ONLY_IN_PYTHON = re.compile(r'__init__|\bNone\b|\bself\.|\bb""')


def test_no_hint_needs_python():
    hints = [scenario.hint for lesson in LESSONS for scenario in lesson.scenarios()]
    hints += [rule.hint for rule in RULES.values()]
    hints += [str(rule) for name, rule in vars(advice).items() if name.isupper()]
    assert [hint for hint in hints if ONLY_IN_PYTHON.search(hint)] == []
