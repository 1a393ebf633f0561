"""A mistake that stops a connected majority for good fails, and the failure says what keeps repeating."""

from pathlib import Path

import pytest
from click.testing import CliRunner

from raftlab import rules
from raftlab.cli import raftlab
from raftlab.learning.runtime.bootstrap import factory
from raftlab.learning.runtime.load import load
from raftlab.safety import own_raft, progress
from raftlab.simulator.checker import ViolationError
from raftlab.simulator.options import Options
from tests.sampling import sample
from tests.simulation.planting import changed, first_violation

CORRECT = Path(__file__).with_name("tick_raft.py")
NO_REPLICATION = r"n\d leads term \d+, but its entries do not reach n\d"

STALLS = {  # the text, its replacement, and the explanation
    "a vote needs the later term and the longer log": (
        "(request.last_log_term, request.last_log_index) >= (last.term, last.index)",
        "request.last_log_term >= last.term and request.last_log_index >= last.index",
        "Elections keep failing",
    ),
    "a late rejection moves nextIndex below matchIndex": ("> self.match_index[sender] + 1:", "> 1:", NO_REPLICATION),
    "a deposed leader never campaigns again": (
        'if self.role == "leader":\n            self.wait_for_leader()',
        'if self.role == "leader":\n            self.ticks_left = 10**9',
        "Elections keep failing|no server starts another election",
    ),
    "a candidate never tries again": (
        "self.votes = {self.me}\n        self.wait_for_leader()",
        "self.votes = {self.me}\n        self.ticks_left = 10**9",
        "no server starts another election",
    ),
}


def planted(folder, name):
    old, new, _ = STALLS[name]
    return changed(folder, old, new, CORRECT)


def run_seeds(file):
    make_raft = factory(load(file))
    for seed in progress.SEEDS:
        progress.bare_majority(make_raft, Options(servers=progress.servers_for(seed)), own_raft.IGNORED, seed)


@pytest.mark.parametrize("name", sample(STALLS, first=2))
def test_stall_is_found_and_explained(name, tmp_path):
    with pytest.raises(ViolationError, match=STALLS[name][2]) as stalled:
        run_seeds(planted(tmp_path, name))

    assert stalled.value.rule == rules.MAJORITY_COMMITS
    assert stalled.value.violation.usual_causes


@pytest.mark.slow
def test_same_raft_without_a_mistake_passes():
    run_seeds(CORRECT)


@pytest.mark.slow
def test_safety_tests_name_the_refused_votes(tmp_path):
    found = first_violation(planted(tmp_path, "a vote needs the later term and the longer log"), prefix="BareMajority")

    assert found.why[0].endswith("whose log is at least as up to date.")
    assert found.usual_causes[0].startswith("The voter refuses a log")


@pytest.mark.slow
def test_random_run_of_a_lesson_fails_for_a_stall(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    file = planted(tmp_path, "a candidate never tries again")

    graded = CliRunner().invoke(raftlab, ["grade", str(file), "--lesson", "2", "--only", "Random1"])

    assert graded.exit_code == 1
    assert "connected after random faults, but did not commit a new command" in " ".join(graded.output.split())
