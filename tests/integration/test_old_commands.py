"""Commands of earlier releases work, and name the new command once."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.released import OldVersion

pytestmark = pytest.mark.upgrades

ROOT = Path(__file__).parents[2]


def run(directory: Path, command: str) -> "subprocess.CompletedProcess[str]":
    """Run a command line as a user of that release typed it; $C is the folder of the cluster."""
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    environment = {**os.environ, "C": str(directory), "PATH": path}
    return subprocess.run(["sh", "-c", command], capture_output=True, text=True, cwd=ROOT, env=environment)


@pytest.fixture
def cluster(start_cluster):
    return start_cluster(1)


def test_old_commands(cluster):
    """One cluster for all of them, as its start takes most of the time."""
    cluster.raftctl("put", "k", "v")

    def old(command: str, new: str, code: int = 0) -> str:
        done = run(cluster.directory, command)
        assert (done.returncode, done.stderr.count(new)) == (code, 1), done
        return done.stdout

    assert "leader" in old("raftctl local status --dir $C", "raftctl --config DIR/client.yaml status")
    assert json.loads(old("raftctl local status --dir $C --json", "is deprecated"))[0]["status"]["role"] == "leader"
    run(cluster.directory, "raftctl local stop --dir $C n1")
    old("raftctl local status --dir $C", "Not running: n1", 1)
    data = "$C/n1"
    assert "No corruption" in old(f"raft-node check {data}", "raft-node --check-data")
    assert "No corruption" in old(f"RAFT_DATA_DIR={data} raft-node check", "raft-node --check-data")
    assert "No corruption" in old(f"raft-node repair {data} --keep-identity", "raft-node --check-data")
    old("raftctl local cont --dir $C n1", "`resume` after `pause`, and `start` after `stop`")
    cluster.pause("n1")
    old("raftctl local cont --dir $C n1", "`resume`")
    cluster.resume("n1")
    assert cluster.raftctl("get", "k").stdout == "v\n"


SCRIPTS = {  # shell scripts written for version 0.1.0, and what they printed then
    'raftctl get color | while read value; do echo "<$value>"; done': "<blue>\n",
    'raftctl get empty | while read value; do echo "<$value>"; done': "<>\n",
    'value=$(raftctl get color); echo "$value"': "blue\n",
    "raftctl get missing 2>/dev/null || echo none": "none\n",
    "raftctl get color --json": '{"key":"color","value":"blue"}\n',
    "raftctl incr visits 5; raftctl incr visits -- -2": "5\n3\n",
    "raftctl cas color blue red; raftctl cas color blue red 2>/dev/null; echo $?": "swapped\n1\n",
    "raftctl cas --absent color 1 2>/dev/null || raftctl append color dish": "7\n",
    "raftctl scan co | cut -f2": "reddish\n",
    "raftctl scan nothing; echo $?": "0\n",
    "raftctl delete color; raftctl delete color": "deleted\nthe key did not exist\n",
    "raftctl status | awk 'NR == 2 {print $1, $2}'": "n1 leader\n",
    "raftctl members | awk 'NR == 2 {print $1, $2}'": "n1 voter\n",
    "raftctl log --limit 3 | awk 'NR == 1 {print $1, $6}'": "INDEX COMMAND\n",
    "raftctl snapshot n1 | cut -d' ' -f1-4": "snapshot up to index\n",
    "raftctl transfer 2>/dev/null; echo $?": "2\n",
    "raftctl fault n1 clear 2>/dev/null; echo $?": "2\n",
}


def test_old_scripts(cluster):
    cluster.raftctl("put", "color", "blue")
    cluster.raftctl("put", "empty", "")
    found = {script: run(cluster.directory, f"export RAFTCTL_CONFIG=$C/client.yaml; {script}") for script in SCRIPTS}
    assert {script: done.stdout for script, done in found.items()} == SCRIPTS


LIST_OPTIONS = """
import click
from raft_zmq.cli.ctl import raftctl

def show(command, path):
    print(path, *(f"{path} {name}" for each in command.params for name in each.opts if name[0] == "-"), sep="\\n")
    context = click.Context(command)
    for name in command.list_commands(context) if isinstance(command, click.Group) else ():
        show(command.get_command(context, name), f"{path} {name}")

show(raftctl, "raftctl")
"""


def test_each_old_command_has_its_options(tmp_path):
    old = OldVersion(tmp_path).start("-c", LIST_OPTIONS, stdout=subprocess.PIPE).communicate()[0].splitlines()
    new = subprocess.run([sys.executable, "-c", LIST_OPTIONS], capture_output=True, check=True).stdout.splitlines()
    assert b"raftctl local up --nodes" in old
    assert set(old) < set(new), set(old) - set(new)
