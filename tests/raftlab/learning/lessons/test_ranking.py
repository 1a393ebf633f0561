"""Better work gets more points: a class whose submissions a teacher could rank by reading them."""

from functools import cache, partial
from itertools import pairwise
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from raftlab.learning.lessons.grade import LESSONS, examine, run_all
from raftlab.learning.lessons.marks import marks_of, total
from raftlab.learning.runtime.load import load
from tests.raftlab.learning.rafts.submissions import RANKS, SOURCES
from tests.support.sampling import nightly

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900)]  # the first test grades the whole class


@cache
def marks(name):
    with TemporaryDirectory() as folder:
        file = Path(folder, "my_raft.py")
        file.write_text(SOURCES[name], encoding="utf-8")
        return marks_of(run_all(partial(examine, load(file)), LESSONS, explain=False), LESSONS)


def lessons(name):
    return [each.points for each in marks(name)]


@pytest.mark.nightly
def test_better_work_gets_more_points():
    points = [{name: total(marks(name))[0] for name in rank} for rank in RANKS]
    assert len(SOURCES) >= 20
    assert [(upper, lower) for upper, lower in pairwise(points) if min(upper.values()) <= max(lower.values())] == []


@pytest.mark.parametrize(
    ("name", "points"),
    [
        nightly("complete", [16, 19, 10, 7, 9, 12, 10]),
        nightly("Figure 2", [16, 19, 10, 7, 0, 0, 0]),
        nightly("Figure 2 with empty methods and capitalized roles", [16, 19, 10, 7, 0, 0, 0]),
        nightly("never saves", [16, 19, 0, 7, 0, 0, 0]),
        ("elections", [16, 0, 0, 0, 0, 0, 0]),
        ("template", [0, 0, 0, 0, 0, 0, 0]),
    ],
)
def test_only_attempted_lessons_get_points(name, points):
    assert lessons(name) == points
    assert [each.attempted for each in marks(name)] == [bool(each) for each in points]


@pytest.mark.parametrize(
    ("name", "unsafe"),
    [
        nightly("complete, but serves stale reads", [5]),
        nightly("complete, but votes twice", [1]),
        nightly("votes for any log", [2]),
        ("elections, but one vote wins", [1]),
        nightly("commits entries of earlier terms", [4]),
        nightly("commits without a follower", [2, 4]),
    ],
)
def test_safety_violation_costs_most_of_the_lesson_that_teaches_it(name, unsafe):
    attempted = [each for each in marks(name) if each.attempted]
    assert [each.lesson for each in attempted if each.unsafe] == unsafe
    assert [each.lesson for each in attempted if 2 * each.points < each.possible] == unsafe


@pytest.mark.nightly
def test_milliseconds_cost_one_point():
    assert [each.failed for each in marks("Figure 2 in milliseconds")[:4]] == [("StartElection",), (), (), ()]


def test_unfinished_work_is_not_called_unsafe():
    assert [(each.points, each.unsafe) for each in marks("only votes") if each.attempted] == [(5, False)]
