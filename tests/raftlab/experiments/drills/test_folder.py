"""The folder of a drill can have a space in its name, and files of the operator."""

import shlex
from pathlib import Path

import pytest

from raftlab.experiments.drills.local import LocalDrillCluster
from raftlab.experiments.drills.situation import DrillState

pytestmark = [pytest.mark.processes, pytest.mark.smoke]


def test_printed_commands_work_with_a_space_in_the_folder():
    steps = LocalDrillCluster(Path("my drill"), DrillState("failed-node", 0.0)).first_steps()
    assert "my drill/client.yaml" in shlex.split(steps.splitlines()[0])
    assert shlex.split(steps.splitlines()[1])[-1] == "my drill"


def test_notes_of_the_operator_stay(tmp_path):
    folder = tmp_path / "my drill"
    for name in ("n1", "n2-keys", "keys"):
        (folder / name).mkdir(parents=True)
    for name in ("n1.log", "n1.yaml", "client.yaml", "cluster.yaml", "drill.json", "customer.jsonl", "notes.md"):
        (folder / name).touch()
    cluster = LocalDrillCluster(folder, DrillState("failed-node", 0.0))
    cluster.delete_files()
    assert [path.name for path in folder.iterdir()] == ["notes.md"]
    (folder / "notes.md").unlink()
    cluster.delete_files()
    assert not folder.exists()
