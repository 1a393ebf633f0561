"""Students' programs at different stages of completion."""

from pathlib import Path

from raftlab.learning.new import TEMPLATE
from tests.raftlab.learning.rafts.mistakes import SOLUTION, named

FIGURE_2 = Path(__file__).with_name("figure_2.py").read_text(encoding="utf-8")


def changed(source, *pairs):
    for old, new in zip(pairs[::2], pairs[1::2], strict=True):
        assert old in source, old
        source = source.replace(old, new)
    return source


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
    {"complete, but serves stale reads": named("serves reads without confirming its leadership").source()},
    {"complete, but votes twice": named("votes twice in a term").source()},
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
