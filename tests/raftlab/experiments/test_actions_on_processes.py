"""Each action on real processes. tests/raftlab/experiments/test_experiments.py runs all experiments."""

import signal
import subprocess
import sys

import pytest

from raftlab.experiments.our_nodes.local import Local
from raftlab.experiments.plan import catalog
from raftlab.experiments.run import run
from raftlab.verdict.check import check_run
from raftlab.verdict.reading.gather import gather
from tests import ROOT
from tests.raftlab.experiments.verdicts import assert_passes
from tests.support.sampling import sweep
from tests.support.waiting import wait_until

pytestmark = pytest.mark.processes


# One for each injector, and those whose point is the real disk
EXPERIMENTS = ("leader-killed", "failing-disk", "full-disk", "snapshot-catch-up")
OTHER_ACTIONS = """name: other-actions
lesson: Every action works on real processes.
steps:
  - {action: drop, target: all, share: 0.2, duration: 1s}
  - {action: duplicate, target: all, share: 0.5, duration: 1s}
  - {action: delay, target: all, latency: 20ms, duration: 1s}
  - {action: drop_vote_requests, target: follower, duration: 500ms}
  - {action: slow_disk, target: all, latency: 20ms, duration: 1s}
  - {action: snapshot, target: all, duration: 500ms}
  - {action: transfer_leadership, duration: 2s, until: failover}
  - {action: partition, target: leader, duration: 1s, until: failover}
  - {action: restart, target: follower, duration: 500ms}
  - {action: add_member, duration: 3s}
  - {action: remove_member, target: follower, duration: 2s}
  - {action: lose_disk, target: follower, duration: 500ms}
expect: {voters: 3, lost_writes: 0, linearizable: true}
"""
VOTES_TWICE = ROOT / "examples" / "votes_twice.py"

PARTITION = """name: long
lesson: The runner ends before the step does.
steps:
  - {action: partition, target: leader, duration: 600s}
expect: {}
"""


@pytest.mark.parametrize("name", sweep(EXPERIMENTS, "leader-killed"))
def test_experiment_passes_on_real_processes(tmp_path, name):
    folder = assert_passes(name, Local, tmp_path)
    assert {"faults.jsonl", "history.jsonl", "verdict.json", "n1.log"} <= {path.name for path in folder.iterdir()}


@pytest.mark.nightly
def test_other_actions_work_on_real_processes(tmp_path):
    file = tmp_path / "other-actions.yaml"
    file.write_text(OTHER_ACTIONS)
    steps = [step for name in (*EXPERIMENTS, str(file)) for step in catalog.read(catalog.find(name)).steps]

    assert {step.action for step in steps} == Local.actions
    assert_passes(str(file), Local, tmp_path)


@pytest.mark.nightly
def test_real_node_that_votes_twice_is_found(tmp_path):
    experiment = catalog.read(catalog.find("split-votes"))
    with Local(raft=VOTES_TWICE) as platform:
        run(experiment, platform, 1, tmp_path, print)
    violations = check_run(gather(tmp_path)).violations
    assert "One vote per term" in {violation.rule for violation in violations}


def test_killed_runner_leaves_no_fault(tmp_path):
    """SIGKILL during a partition: the nodes stop, and their keys and data are gone."""
    (tmp_path / "long.yaml").write_text(PARTITION)
    command = [sys.executable, "-m", "raftlab", "experiment", "run", "long.yaml", "--on", "local"]
    with subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.PIPE, text=True) as runner:
        assert runner.stdout is not None
        try:
            while "partition" not in runner.stdout.readline():
                assert runner.poll() is None
            (folder,) = (tmp_path / "artifacts" / "experiments").iterdir()
            assert len(_processes_in(folder / "data")) == 3
        finally:
            runner.send_signal(signal.SIGKILL)
    wait_until(lambda: not _processes_in(folder / "data"), "the nodes to stop")
    wait_until(lambda: not (folder / "data").exists(), "their data to be deleted")
    assert sorted(path.name for path in folder.iterdir()) == [
        "history.jsonl",
        "n1.log",
        "n2.log",
        "n3.log",
        "repeat.txt",
    ]


def _processes_in(folder):
    """The nodes whose settings are in this folder."""
    commands = subprocess.run(["ps", "-axwwo", "args="], capture_output=True, text=True).stdout.splitlines()
    return [command for command in commands if f"{folder}/n" in command]
