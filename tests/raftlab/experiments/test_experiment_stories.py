"""The story of an experiment answers its own question."""

import re
from itertools import pairwise

import pytest
from click.testing import CliRunner

from raftlab.cli import raftlab
from raftlab.experiments.plan import catalog
from raftlab.verdict.reading.gather import gather
from tests.raftlab.verdict.report.pages import answers_of, count_sentences, opening_answer, stories_of
from tests.support.sampling import sweep

OPENING_ANSWERS = {
    "clock-jump": r".* won term 2 .*",  # only its second fault causes an election
    "figure-8": r".* inherited (entr.*), not yet known .* It committed \1 only together with entry .* its own term\.",
    "first-leader": r"n\d heard from no leader, and won term 2 .*",
    "follower-isolated": r".* only requested pre-votes, and so stayed in term 1\. n\d remained the leader .*",
    "leader-killed": r".* won term 2 .* Every acknowledged write survived\.",
    "leader-paused": r"(n\d) .* won term 2 .* learned of term 2 .* and followed \1\.",
    "majority-down": r".* could not reach a majority.* without an acknowledged write was 4\.\d+ s\.",
    "member-added-during-partition": r".* n4 became a voter .* learned of that only after .*",
    "slow-network": r"The median write took 1\d\d ms .* before it\. n\d remained the leader .*",  # 50 ms each way
    "snapshot-catch-up": r".* by installing the leader's snapshot\.",
    "split-votes": r".* split the votes of term 2, so nobody won it\. n\d won term 3, 0\.\d s later\.",
    "stale-leader-read": r"n\d replaced (n\d) as the leader .* \1 was then sent 1 read, but returned no stale value\.",
}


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


@pytest.mark.parametrize("name", sweep(OPENING_ANSWERS, "leader-killed"))
def test_report_opens_on_the_answer(told, tmp_path, name):
    told(name)

    page = (tmp_path / "run" / "report.html").read_text()
    assert re.fullmatch(OPENING_ANSWERS[name], opening_answer(page))
    assert {count_sentences(answer) for answer in answers_of(page)} <= {1, 2}


@pytest.mark.nightly
def test_figure_8_draws_the_entries_that_a_leader_inherits(told):
    stories = [story for story in told("figure-8") if "inherited" in story]

    assert stories
    assert all("Logs before" in story and "Logs after" in story for story in stories)


def test_experiment_of_a_user_gets_the_general_answer(told, tmp_path):
    (tmp_path / "mine.yaml").write_text(catalog.find("leader-killed").read_text().replace("leader-killed", "mine"))

    [story] = told("mine.yaml")
    assert re.search(r"won term 2 .* The cluster acknowledged \d+ writes during the fault", story)


@pytest.mark.nightly
def test_read_belongs_to_the_fault_of_its_node(told):
    for story in told("stale-leader-read"):
        paused = story.split()[1]
        assert re.findall(r"(n\d) (?:was then sent|stepped down)", story) == [paused, paused]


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


@pytest.mark.nightly
@pytest.mark.parametrize("bug", ["commits-an-earlier-term-by-counting", "reads-before-the-first-commit-of-the-term"])
def test_renamed_copy_of_figure_8_still_shows_its_bugs(told, tmp_path, bug):
    (tmp_path / "mine.yaml").write_text(catalog.find("figure-8").read_text().replace("figure-8", "mine"))

    told("mine.yaml", "--bug", bug)

    assert "First violation" in (tmp_path / "run" / "report.html").read_text()


def test_response_that_was_on_its_way_is_no_write_during_the_fault(told, tmp_path):
    steps = "steps: [{action: pause, target: all, duration: 3s}]"
    rest = "workload: {clients: 8, keys: 2}, expect: {lost_writes: 0}"
    (tmp_path / "mine.yaml").write_text(f"{{name: mine, lesson: x, nodes: 3, {steps}, {rest}}}")

    [story] = told("mine.yaml", "--seed=2")

    assert "The longest time without an acknowledged write was 3." in story


@pytest.mark.slow
def test_election_belongs_to_the_fault_that_caused_it(told):
    of_follower, of_leader = told("clock-jump", "--seed=2")  # that follower wins it

    assert ("won term 2" in of_follower, "won term 2" in of_leader) == (False, True)


@pytest.mark.slow
def test_report_without_the_main_answer_opens_on_the_next_best(told, tmp_path):
    told("split-votes", "--seed=2")

    assert "competed for term" in opening_answer((tmp_path / "run" / "report.html").read_text())
