"""Changes on Kubernetes: the longest time without an acknowledged write.

Eight clients in a pod read and write while kubectl and the playbooks change a Helm release on kind. The drain evicts
the leader's pod, which returns once the machine is uncordoned. To simulate pod loss, the benchmark kills the leader and
deletes its volume. The checker then verifies the history. The control is an idle process: its longest gap between
wake-ups would show a stall of the machine.
"""

import itertools
import json
import secrets
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from raftlab.base.history import Operation
from raftlab.verdict.command import check_folder
from raftlab.verdict.linearizability import read_history
from raftlab.verdict.parsers.lines import read_lines
from tests.conftest import LAB_CONTEXT
from tests.kind.release import NODES, Release, wait_for
from tools.benchmark.figures import Figure, Measured
from tools.benchmark.plan import Plan

PLANNED_GAP_S, FAILURE_GAP_S = 1.0, 3.0
CONTROL = "import time\nfor _ in range(180_000): print(time.time_ns(), flush=True); time.sleep(0.04)"  # as the workload
WORKLOAD = (
    "python -m client workload --config /config/client.yaml "
    "--history /tmp/history.jsonl --clients 8 --keys 10 --seconds 7200 --pause-s 0.04 --timeout-s 30"
)


class Measurement(Release):
    """A release with clients, in a namespace of its own."""

    def operate(self, playbook: str, **settings: object) -> None:
        """Run a playbook for this release. A busy machine delays the responses of the nodes."""
        settings |= {"kube_context": self.context, "scale_healthy_timeout_s": 300}
        assert self.play(f"playbooks/{playbook}.yml", **settings).returncode == 0

    def leader(self) -> str:
        """The node that is the leader now."""
        found: list[str] = []

        def has_leader() -> bool:
            nodes = json.loads(self.in_pod("raftctl", "status", "--json").stdout or "[]")
            found[:] = [node["node_id"] for node in nodes if (node["status"] or {}).get("role") == "leader"]
            return bool(found)

        wait_for(has_leader, 300, "a leader")
        return found[0]

    def wait_for_voters(self) -> None:
        """Wait until the three nodes are ready voters."""
        wait_for(lambda: self.voters() == [*NODES], 300, "three voters")
        self.wait_until_ready()

    def history(self, folder: Path) -> list[Operation]:
        """Copy the history of the clients, and read it."""
        written = self.in_pod("cat", "/tmp/history.jsonl", pod="load").stdout
        (folder / "history.jsonl").write_text(written.rpartition("\n")[0] + "\n")
        return read_history(read_lines(folder / "history.jsonl"))


def measure(_: Plan) -> Measured:
    spans: dict[str, tuple[int, int]] = {}
    with _control() as ticks, _release() as release, tempfile.TemporaryDirectory() as folder:
        for name, (action, _) in ACTIONS.items():
            start_ns = time.time_ns()
            action(release, Path(folder))
            spans[name] = start_ns, time.time_ns()
            print(f"  {name}: took {(time.time_ns() - start_ns) / 1e9:.0f} s", flush=True)
        release.in_pod("sleep", "1", pod="load")  # for a write after the last action
        operations = release.history(Path(folder))
        _, verdict = check_folder(Path(folder))
    writes = [operation for operation in operations if operation.is_write]
    moments = sorted(write.end for write in writes if write.result == "ok")
    gaps_s = {name: _longest_gap_s(moments, *span) for name, span in spans.items()}
    notes = {name: f"control: {_longest_gap_s(ticks, *span):.2f} s" for name, span in spans.items()}
    failed = sum(write.result != "ok" for write in writes)
    statuses = {check.name: check.status for check in verdict.checks}
    figures = [
        *(
            Figure(what=name, value=gaps_s[name], unit="s", at_most=limit_s, note=notes[name])
            for name, (_, limit_s) in ACTIONS.items()
        ),
        Figure(what="failed writes", value=failed, at_most=0, note=f"of {len(writes):,}"),
        Figure(
            what="runs with a linearizable history, out of one",
            value=int(statuses["Linearizability"] == "pass"),
            at_least=1,
        ),
    ]
    return Measured(figures=figures, raw={"gaps_s": gaps_s, "checks": statuses})


def _longest_gap_s(moments: list[int], start_ns: int, end_ns: int) -> float:
    """The longest time between two acknowledged writes that overlaps with the action."""
    pairs = itertools.pairwise(moments)
    return max(later - earlier for earlier, later in pairs if later > start_ns and earlier < end_ns) / 1e9


@contextmanager
def _control() -> Iterator[list[int]]:
    """Collect the wake-up times of a process that never contacts the cluster. Its gaps are stalls of the machine."""
    ticks: list[int] = []
    with tempfile.TemporaryFile() as output:
        with subprocess.Popen([sys.executable, "-c", CONTROL], stdout=output) as process:
            try:
                yield ticks
            finally:
                process.terminate()
        output.seek(0)
        ticks.extend(map(int, output))


@contextmanager
def _release() -> Iterator[Measurement]:
    release = Measurement(LAB_CONTEXT, f"measured-{secrets.token_hex(3)}")
    restored = f"{release.namespace}-restored"
    options = f"client.enabled=false,raft.fault_injection=true,podLabels.measured={release.namespace}"
    try:
        release.install(f"--set={options}", "--wait", "--timeout=230s")
        image = release.get("statefulset", "raft")["metadata"]["annotations"]["raft-zmq/client-image"]
        release.start_client("load", *WORKLOAD.split(), image=image)
        wait_for(lambda: release.in_pod("test", "-s", "/tmp/history.jsonl", pod="load").returncode == 0, 120, "writes")
        yield release
    finally:
        release.kubectl("delete", "namespace", release.namespace, restored, "--ignore-not-found")


def _roll_back(release: Measurement, _: Path) -> None:
    release.helm("rollback", "raft")
    release.wait_for_voters()


def _drain(release: Measurement, _: Path) -> None:
    leader = release.leader()
    node = release.get("pod", leader)["spec"]["nodeName"]
    pod = f"--pod-selector=measured={release.namespace},statefulset.kubernetes.io/pod-name={leader}"
    try:
        release.kubectl("drain", node, pod, "--timeout=120s")
    finally:
        release.kubectl("uncordon", node)
    release.wait_for_voters()


def _lose_volume(release: Measurement, _: Path) -> None:
    leader = release.leader()
    identity = ("get", "pod", leader, "--ignore-not-found", "--output=jsonpath={.metadata.uid}")
    old = release.kubectl(*identity)
    release.in_pod("raftctl", "fault", leader, "kill", "--for=60")
    release.kubectl("delete", f"pod/{leader}", f"pvc/data-{leader}", "--wait=false")
    wait_for(lambda: release.kubectl(*identity) not in ("", old), 120, "the next pod")
    release.wait_for_voters()


def _restore(release: Measurement, folder: Path) -> None:
    release.in_pod("raftctl", "put", "kept", "value")
    release.operate("backup", backup=str(folder / "b"))
    release.operate("restore", backup=str(folder / "b"), lab_namespace=f"{release.namespace}-restored")
    restored = Release(release.context, f"{release.namespace}-restored")
    assert restored.in_pod("raftctl", "get", "kept").stdout == "value\n"


# What an administrator does, and the longest time without an acknowledged write.
ACTIONS: dict[str, tuple[Callable[[Measurement, Path], object], float]] = {
    "scale from 3 to 5 nodes": (lambda release, _: release.operate("scale", lab_nodes=5), PLANNED_GAP_S),
    "scale from 5 to 3 nodes": (lambda release, _: release.operate("scale", lab_nodes=3), PLANNED_GAP_S),
    "upgrade of all pods": (
        lambda release, _: release.operate("upgrade", lab_chart_values={"podAnnotations": {"upgraded": "yes"}}),
        PLANNED_GAP_S,
    ),
    "rollback of all pods": (_roll_back, PLANNED_GAP_S),
    "drain of the leader's node": (_drain, PLANNED_GAP_S),
    "backup, and restore into a new namespace": (_restore, PLANNED_GAP_S),
    "loss of the leader's pod with its volume": (_lose_volume, FAILURE_GAP_S),
}
