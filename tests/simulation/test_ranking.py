"""Better work gets more points: a class whose submissions a teacher could rank by reading them."""

from functools import cache, partial
from itertools import pairwise
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from raftlab.learning.lessons.grade import LESSONS, examine, run_all
from raftlab.learning.lessons.marks import marks_of, total
from raftlab.learning.new import TEMPLATE
from raftlab.learning.runtime.load import load
from tests.simulation.mistakes import MISTAKES, SOLUTION

FIGURE_2 = Path(__file__).with_name("figure_2.py").read_text(encoding="utf-8")


def changed(source, *pairs):
    for old, new in zip(pairs[::2], pairs[1::2], strict=True):
        assert old in source, old
        source = source.replace(old, new)
    return source


def mistake(name):
    return next(each.source() for each in MISTAKES if each.name == name)


UNSAVED = changed(FIGURE_2, "self.node.save()", "pass")
ELECTIONS = changed(
    UNSAVED, "in message.entries:", "in ():", " + len(message.entries)", "", 'if self.role != "leader":', "if True:"
)
STUBS = "\n    def on_read(self, read):\n        pass\n\n    def on_snapshot(self, last):\n        pass\n"
VOTES_TWICE = ("self.voted_for in (None, sender) and ", "")
COMMITS_ALONE = ("copies >= self.majority()", "copies >= 1")
MILLISECONDS = ("0.25, 0.5", "250, 500", "0.05", "50")
CAPITALS = ('"leader"', '"Leader"', '"follower"', '"Follower"', '"candidate"', '"CANDIDATE"')

# From the best to the worst. Submissions in one rank deserve about the same, and their order is not checked.
RANKS = (
    {"complete": SOLUTION.read_text(encoding="utf-8")},
    {"complete, but serves stale reads": mistake("serves reads without confirming its leadership")},
    {"complete, but votes twice": mistake("votes twice in a term")},
    {
        "Figure 2": FIGURE_2,
        "Figure 2 with empty methods and capitalized roles": changed(FIGURE_2, *CAPITALS) + STUBS,
    },
    {"Figure 2 in milliseconds": changed(FIGURE_2, *MILLISECONDS)},
    {"commits entries of earlier terms": changed(FIGURE_2, " and self.log[index].term == self.current_term", "")},
    {"never saves": UNSAVED},
    {
        "votes for any log": changed(FIGURE_2, " and fresh", ""),
        "votes twice": changed(FIGURE_2, *VOTES_TWICE),
    },
    {"commits without a follower": changed(FIGURE_2, *COMMITS_ALONE)},
    {"commits without a follower, and never saves": changed(UNSAVED, *COMMITS_ALONE)},
    {
        "elections": ELECTIONS,
        "elections with the module random": "import random\n"
        + changed(ELECTIONS, "self.node.random", "random.uniform"),
    },
    {
        "elections in milliseconds": changed(ELECTIONS, *MILLISECONDS),
        "elections, but a candidate never gives up": changed(ELECTIONS, 'self.role = "follower"  #', "pass  #"),
    },
    {
        "only votes": changed(ELECTIONS, "    def on_timer(self):\n", "    def on_timer(self):\n        return\n"),
        "elections, but votes twice": changed(ELECTIONS, *VOTES_TWICE),
        "elections, but one vote wins": changed(ELECTIONS, "len(self.votes) >= self.majority()", "True"),
    },
    {"template": TEMPLATE.read_text(encoding="utf-8")},
)
SOURCES = {name: source for rank in RANKS for name, source in rank.items()}

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900)]  # the first test grades the whole class


@cache
def marks(name):
    with TemporaryDirectory() as folder:
        file = Path(folder, "my_raft.py")
        file.write_text(SOURCES[name], encoding="utf-8")
        return marks_of(run_all(partial(examine, load(file)), LESSONS, explain=False), LESSONS)


def lessons(name):
    return [each.points for each in marks(name)]


def test_better_work_gets_more_points():
    points = [{name: total(marks(name))[0] for name in rank} for rank in RANKS]
    assert len(SOURCES) >= 20
    assert [(upper, lower) for upper, lower in pairwise(points) if min(upper.values()) <= max(lower.values())] == []


@pytest.mark.parametrize(
    ("name", "points"),
    [
        ("complete", [16, 19, 10, 7, 9, 12, 10]),
        ("Figure 2", [16, 19, 10, 7, 0, 0, 0]),
        ("Figure 2 with empty methods and capitalized roles", [16, 19, 10, 7, 0, 0, 0]),
        ("never saves", [16, 19, 0, 7, 0, 0, 0]),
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
        ("complete, but serves stale reads", [5]),
        ("complete, but votes twice", [1]),
        ("votes for any log", [2]),
        ("elections, but one vote wins", [1]),
        ("commits entries of earlier terms", [4]),
        ("commits without a follower", [2, 4]),
    ],
)
def test_safety_violation_costs_most_of_the_lesson_that_teaches_it(name, unsafe):
    attempted = [each for each in marks(name) if each.attempted]
    assert [each.lesson for each in attempted if each.unsafe] == unsafe
    assert [each.lesson for each in attempted if 2 * each.points < each.possible] == unsafe


def test_milliseconds_cost_one_point():
    assert [each.failed for each in marks("Figure 2 in milliseconds")[:4]] == [("StartElection",), (), (), ()]


def test_unfinished_work_is_not_called_unsafe():
    assert [(each.points, each.unsafe) for each in marks("only votes") if each.attempted] == [(5, False)]
