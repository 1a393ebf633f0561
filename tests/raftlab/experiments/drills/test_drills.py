"""Each drill is solved with the commands that its documentation names, and is not solved before."""

import subprocess
import sys
from pathlib import Path

import pytest

from raftlab.experiments.drills.table import DRILLS
from tests.support.sampling import sweep
from tests.support.waiting import wait_until

pytestmark = pytest.mark.processes

BIN = Path(sys.executable).parent
START = "raftctl local start --dir $D"
SILENT = (
    "$(raftctl --config $D/client.yaml --json status | python -c 'import json, sys; print(next("
    'node["node_id"] for node in json.load(sys.stdin) if not node["status"]))\')'
)

LOCAL_DRILLS = [drill.name for drill in DRILLS if "local" in drill.ways]
SOLUTIONS = {
    "failed-node": f"{START} {SILENT}",
    "hanging-node": f"node={SILENT}; raftctl local stop --dir $D $node; {START} $node",
    "slow-disk": 'kill $(pgrep -f "raftlab.experiments.drills.export n. $D")',
    "lost-disk": f"{START} {SILENT}",
    "lost-majority": "raftctl --config $D/client.yaml recover --yes; "
    f"for node in n1 n2 n3; do [ -e $D/$node ] || {START} $node; done",
    "lost-everything": f"for node in n1 n2 n3; do {START} $node; done; "
    "raftctl --config $D/client.yaml restore $D/monday.backup",
    "leaked-key": "sed -i.old 's/shop: .*/shop: {role: none}/' $D/keys/clients.yaml",
    "wrong-secret": "cp $D/keys/cluster.secret $D/n?-keys/",
    "sold-machine": "raftctl --config $D/client.yaml --timeout-s 30 members remove n4",
    "new-leader": "true",
    "kernel-update": "for node in n1 n2 n3; do raftctl local stop --dir $D $node; "
    f"{START} $node; until raftctl --config $D/client.yaml status | grep -q '3 of 3 voters'; do sleep 0.2; done; done",
}


def run(*command: str, folder: Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, capture_output=True, text=True, timeout=120, cwd=folder)


@pytest.mark.slow
@pytest.mark.parametrize("name", sweep(LOCAL_DRILLS, "lost-everything"))
def test_a_drill_is_solved_by_its_commands_only(name, tmp_path):
    raftlab = str(BIN / "raftlab")
    folder = tmp_path / "drill"
    started = run(raftlab, "drill", "start", name, f"--dir={folder}", folder=tmp_path)
    try:
        assert started.returncode == 0, started
        assert "{" not in started.stdout
        if name != "new-leader":  # where nothing is the solution
            unsolved = run(raftlab, "drill", "check", f"--dir={folder}", folder=tmp_path)
            assert (unsolved.returncode, "Not solved yet" in unsolved.stdout) == (1, True), unsolved
        solution = f"export PATH={BIN}:$PATH D={folder}; {SOLUTIONS[name]}"
        solved = run("bash", "-euc", solution, folder=tmp_path)
        assert solved.returncode == 0, solved
        for _ in range(60):  # a node needs a moment to catch up
            done = run(raftlab, "drill", "check", f"--dir={folder}", folder=tmp_path)
            if done.returncode == 0:
                break
        assert done.returncode == 0, done
        assert "Solved in" in done.stdout
        lost = "were lost: those made after the backup" if name == "lost-everything" else "\n  0 of "
        assert lost in done.stdout, done.stdout
        assert not folder.exists()
        customer = ("pgrep", "-f", f"raftlab.experiments.drills.customer {folder}")
        wait_until(lambda: subprocess.run(customer, capture_output=True).returncode == 1, "the end of the customer")
    finally:
        if folder.exists():
            run(raftlab, "drill", "stop", f"--dir={folder}", folder=tmp_path)
