"""The story of an experiment answers its own question."""

import re
from itertools import pairwise

import pytest
from click.testing import CliRunner

from raftlab.checker.reading.gather import gather
from raftlab.cli import raftlab
from tests.unit.report.pages import stories_of


@pytest.fixture
def told(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run(*arguments):
        CliRunner().invoke(raftlab, ["experiment", "run", *arguments, "--link", "run"])
        return list(stories_of((tmp_path / "run" / "report.html").read_text()).values())

    return run


def test_new_member_is_a_learner_first(told):
    story, _ = told("grow-to-five")

    assert re.search(r"n4 joined as a learner.* n4 became a voter.* learners n4", story)
    assert "n5 joined" not in story
    assert "passed voters: 5: 5 voters at the end" in story


@pytest.mark.slow
def test_deletion_belongs_to_the_fault_of_its_node(told):
    for story in told("stale-leader-read"):
        paused = story.split()[1]
        assert set(re.findall(r"(n\d) deleted entr", story)) == {paused}
        assert story.index(f"{paused} stepped down") < story.index(f"{paused} deleted")
        assert "still active" not in story, "the previous leader only works off its queue"


@pytest.mark.slow
def test_run_that_stops_at_a_violation_tells_no_later_step(told):
    *_, kill = told("split-votes", "--bug", "votes-twice")

    assert "was killed" in kill
    assert "restarted" not in kill
    assert re.search(r"(n\d) became candidate in term (\d+).* \1 voted for n\d in term \2", kill)


@pytest.mark.slow
def test_outage_on_a_slow_network_comes_from_the_elections(told, tmp_path):
    told("split-votes")

    times_s = sorted(write.end / 1e9 for write in gather(tmp_path / "run").histories.acknowledged_writes)
    assert max(later - earlier for earlier, later in pairwise(times_s)) < 3, "a leader is killed every 3 s"
