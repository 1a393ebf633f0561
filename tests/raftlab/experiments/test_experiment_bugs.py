"""Experiments show planted bugs, as docs/lab/experiments.md lists them."""

import json
import re
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftlab.cli.experiment import experiment
from raftlab.experiments.our_nodes.simulator import Simulator
from raftlab.experiments.plan import catalog
from raftlab.experiments.run import run
from tests import ROOT
from tests.raftlab.experiments.shown_bugs import ROWS


def test_document_lists_planted_bugs():
    assert len(ROWS) >= 5


@pytest.mark.slow
@pytest.mark.parametrize(("bug", "name", "rule"), ROWS)
def test_experiment_names_the_broken_rule(bug, name, rule):
    one = catalog.read(catalog.find(name))
    results = run(one, Simulator(bug=bug), 1, Path(), lambda _: None)
    assert results[0].violation.rule == rule
    assert {result.status for result in results[1:]} == {"inconclusive"}


@pytest.mark.slow
def test_failed_experiment_is_explained_on_screen_in_json_and_in_its_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    faults = ["delay of all nodes", "kill of the leader"]
    smallest = f"Smallest failing set of faults: {', '.join(faults)}"

    done = CliRunner().invoke(experiment, ["run", "split-votes", "--bug", "votes-twice", "--json"])

    assert "FAILED  A server voted for two candidates in one term" in done.stderr
    assert "FAILED  split-votes" in done.stderr
    assert "did not expose the injected bug" not in done.stderr
    assert done.stderr.count(f"{smallest}\n") == 1
    first, second = map(int, re.findall(r"n1\.log:(\d+)", done.stderr))
    assert second == first + 1, "the lines are in the order of the file"

    found = json.loads(done.stdout)
    (only,) = found["experiments"]
    assert (done.exit_code, found["result"], found["error"]) == (1, "failed", "")
    assert only["why"] in only["evidence"]
    assert only["evidence"] in found["markdown"]

    folder = tmp_path / only["folder"]
    page = (folder / "report.html").read_text()
    assert json.loads((folder / "verdict.json").read_text())["smallest_faults"] == faults
    assert smallest in page
    assert "Failed:</span> a server voted for two candidates in one term (Figure 2, §5.2)." in page


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "is_hidden"),
    [("leader-killed --bug votes-twice", True), ("leader-killed", False)],
)
def test_pass_with_an_injected_bug_says_that_it_stayed_hidden(tmp_path, monkeypatch, arguments, is_hidden):
    monkeypatch.chdir(tmp_path)
    done = CliRunner().invoke(experiment, f"run {arguments}")
    assert "Only the Raft core ran" in done.output
    assert ("did not expose the injected bug" in done.output) == is_hidden


@pytest.mark.nightly
def test_node_that_votes_twice_is_found(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    example = ROOT / "examples" / "votes_twice.py"
    done = CliRunner().invoke(experiment, ["run", "split-votes", "--raft", str(example)])
    assert done.exit_code == 1, done.output
    assert "FAILED  A server voted for two candidates in one term" in done.output
