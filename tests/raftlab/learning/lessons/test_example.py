"""The example passes all lessons."""

import pytest

from raftlab.learning.lessons.grade import LESSONS
from tests.raftlab.learning.rafts.mistakes import SOLUTION, results_of
from tests.support.sampling import sample


@pytest.mark.parametrize("lesson", sample(LESSONS), ids=lambda lesson: lesson.title)
def test_example_passes(lesson):
    results = results_of(SOLUTION, lesson)
    assert results[-1].failure is None
    assert len(results) == lesson.points
