"""Experiments show planted bugs, as docs/experiments.md lists them."""

import re
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftlab.experiments.commands.experiment import experiment
from raftlab.experiments.our_nodes.simulator import BUG_NAMES, Simulator
from raftlab.experiments.plan import catalog
from raftlab.experiments.run import run

pytestmark = pytest.mark.slow

DOCUMENT = Path(__file__).parents[2] / "docs" / "experiments.md"
ROWS = re.findall(r"^\| `([\w-]+)` \| `([\w-]+)` \| (.+) \|$", DOCUMENT.read_text(), re.MULTILINE)


def test_document_lists_planted_bugs():
    assert len(ROWS) >= 5


@pytest.mark.parametrize(("bug", "name", "rule"), ROWS)
def test_experiment_names_the_broken_rule(bug, name, rule):
    one = catalog.read(catalog.find(name))
    with BUG_NAMES[bug].planted():
        results = run(one, Simulator(), 1, Path(), lambda _: None)
    assert results[0].violation.rule == rule


def test_failed_experiment_explains_and_writes_report(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    done = CliRunner().invoke(experiment, ["run", "split-votes", "--bug", "votes-twice"])
    assert done.exit_code == 1, done.output
    assert "FAILED  A server voted for two candidates in one term" in done.output
    assert "Smallest failing set of faults: delay of all nodes, kill of the leader\n" in done.output
    (page,) = tmp_path.glob("artifacts/experiments/*/report.html")
    assert "Failed:</span> a server voted for two candidates in one term (Figure 2, §5.2)." in page.read_text()


@pytest.mark.parametrize(
    ("arguments", "is_hidden"),
    [("leader-killed --bug votes-twice", True), ("split-votes --bug votes-twice", False), ("leader-killed", False)],
)
def test_pass_with_an_injected_bug_says_that_it_stayed_hidden(tmp_path, monkeypatch, arguments, is_hidden):
    monkeypatch.chdir(tmp_path)
    done = CliRunner().invoke(experiment, f"run {arguments}")
    assert "Only the Raft core ran" in done.output
    assert ("did not expose the injected bug" in done.output) == is_hidden


def test_node_that_votes_twice_is_found(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    example = Path(__file__).parents[2] / "examples" / "votes_twice.py"
    done = CliRunner().invoke(experiment, ["run", "split-votes", "--raft", str(example)])
    assert done.exit_code == 1, done.output
    assert "FAILED  A server voted for two candidates in one term" in done.output
