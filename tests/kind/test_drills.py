"""Each drill on Kubernetes is solved with the commands of the documentation, and is not solved before."""

import os
import subprocess
import sys
import time
from pathlib import Path

import pytest

from raftlab.experiments.drills.table import DRILLS
from tests import ROOT

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(1200)]

BIN = Path(sys.executable).parent
PAGES = ("operate/security.md", "operate/kubernetes.md", "lab/troubleshooting.md", "operate/recovery.md")
DOCUMENT = "".join((ROOT / "docs" / name).read_text() for name in PAGES)
SOLVED_S = 300.0
NOT_READY = "$(kubectl get pods -n $N --selector=app.kubernetes.io/component=server | awk '/ 0.1 / {print $1}')"


def documented(command: str, *names: tuple[str, str]) -> str:
    """A command of the document, for the namespace of the drill. `names` replace those of the example."""
    assert " ".join(command.split()) in " ".join(DOCUMENT.split())
    for old, new in (("-n raft", "-n $N"), ("namespace: raft", "namespace: $N"), *names):
        command = command.replace(old, new)
    return command


UPGRADE = documented("helm upgrade raft ./chart -n raft --reset-then-reuse-values") + " --set "
INSTALL = documented("helm install raft ./chart --namespace demo --create-namespace", ("demo", "$N"))
NEW_VOLUME = documented("kubectl delete pod/raft-1 pvc/data-raft-1 -n raft --wait=false", ("raft-1", "$node"))
EMPTY_DISK = f"node={NOT_READY}; {NEW_VOLUME}"
LEFT = "$(kubectl get pvc -n $N | awk '/ Bound / {print substr($1, 6)}')"  # the node whose volume exists
LOST = "$(kubectl get pvc -n $N | awk '/ Lost / {print substr($1, 6)}')"
DELETE_DISK = documented("kubectl delete pvc/data-raft-1 pod/raft-1", ("raft-1", "$node"))
RESTORE = "kubectl exec -i raft-0 -n backup-test -- raftctl restore - < monday.backup"

SOLUTIONS = {
    "failed-node": EMPTY_DISK,
    "pending-node": f"{UPGRADE}nodeSelector.disk=null",
    "stuck-upgrade": documented("kubectl delete secret -l owner=helm,name=raft,status=pending-upgrade -n raft")
    + f"; {UPGRADE.removesuffix('--set ')}",
    "full-disk": "for node in raft-0 raft-1 raft-2; do kubectl exec $node -n $N -- rm -f /var/lib/raft/core.4711; done",
    "slow-disk": "kubectl delete pod nightly-export -n $N",
    "lost-majority": f"""
        left={LEFT}
        for node in {LOST}; do {DELETE_DISK} -n $N; done
        {documented("kubectl exec -it raft-0 -n raft -- raftctl recover", ("-it raft-0", "$left"))} --yes""",
    "lost-everything": f"""
        {INSTALL} --set startCluster=false
        until {documented(RESTORE, ("-n backup-test", "-n $N"), ("monday", "$D/monday"))} ||
            kubectl exec raft-0 -n $N -- raftctl status | grep "voters respond"; do sleep 1; done""",
    "leaked-key": f"{UPGRADE}auth.clients.shop.role=none",
    "memory-limit": f"{UPGRADE}resources.limits.memory=1Gi",
}
# lost-majority loses its disks in the same way as lost-disk, and failed-node has the same solution. new-leader injects
# no fault, so only its failure is special here.
COVERED = ("lost-disk", "new-leader")


class Drill:
    """One drill in a namespace of its own."""

    def __init__(self, folder: Path, namespace: str) -> None:
        self.folder = folder / "drill"
        self.namespace = namespace
        self._environment = os.environ | {"N": namespace, "D": str(self.folder), "PATH": f"{BIN}:{os.environ['PATH']}"}

    def run(self, *command: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            command, capture_output=True, text=True, timeout=600, cwd=self.folder.parent, env=self._environment
        )

    def start(self, name: str) -> None:
        place = ("--on=kubernetes", f"--namespace={self.namespace}")
        started = self.run("raftlab", "drill", "start", name, *place, f"--dir={self.folder}")
        assert started.returncode == 0, started
        assert "{" not in started.stdout

    def check(self) -> subprocess.CompletedProcess[str]:
        return self.run("raftlab", "drill", "check", f"--dir={self.folder}")

    def solve(self, commands: str) -> None:
        solved = self.run("bash", "-euc", commands.replace("./chart", str(ROOT / "chart")))
        assert solved.returncode == 0, solved

    def stop(self) -> None:
        if self.folder.exists():
            self.run("raftlab", "drill", "stop", f"--dir={self.folder}")


@pytest.fixture
def drill(tmp_path, new_home, current_context):
    drill = Drill(tmp_path, new_home.namespace)
    yield drill
    drill.stop()


@pytest.mark.parametrize(
    "name", [drill.name for drill in DRILLS if "kubernetes" in drill.ways and drill.name not in COVERED]
)
def test_a_drill_is_solved_by_documented_commands_only(drill, name):
    drill.start(name)
    unsolved = drill.check()
    assert (unsolved.returncode, "Not solved yet" in unsolved.stdout) == (1, True), unsolved

    drill.solve(SOLUTIONS[name])
    until_s = time.monotonic() + SOLVED_S
    while (done := drill.check()).returncode and time.monotonic() < until_s:
        time.sleep(1)
    assert done.returncode == 0, done
    assert "Solved in" in done.stdout
    lost = "were lost: those made after the backup" if name == "lost-everything" else "\n  0 of "
    assert lost in done.stdout, done.stdout
    assert not drill.folder.exists()


def test_a_restart_without_need_solves_nothing(drill):
    drill.start("new-leader")
    drill.solve("kubectl rollout restart statefulset/raft -n $N; kubectl rollout status statefulset/raft -n $N")
    assert "was restarted, although it had no problem" in drill.check().stdout


def test_a_drill_leaves_other_namespaces_alone(drill, home):
    place = ("--on=kubernetes", f"--namespace={home.namespace}", f"--dir={drill.folder}")

    rejected = drill.run("raftlab", "drill", "start", "new-leader", *place)

    assert rejected.returncode == 2
    assert "already exists" in rejected.stderr
    assert not drill.folder.exists()
    assert home.get("namespace", home.namespace)["status"]["phase"] == "Active"
