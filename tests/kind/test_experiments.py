"""Experiments on the nodes of the lab, one after the other.

`raftlab experiment run all --on kubernetes` runs the others.
"""

import json
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from raftlab.clusters.kubernetes.pods import NODES as NODE_PODS
from raftlab.experiments.our_nodes import kubernetes
from raftlab.experiments.our_nodes.kubernetes import Kubernetes
from tests.kind.release import NODES, QUOTA, Release
from tests.raftlab.experiments.verdicts import assert_passes
from tests.support.sampling import sweep
from tests.support.waiting import wait_until

pytestmark = pytest.mark.alone

# Those that depend most on Kubernetes: pods and volumes that come and go, and faults that pods apply.
CHOSEN = ("leader-lost-disk", "leader-killed")
WAIT_S = 240.0
PARTITION = """name: long
lesson: The runner ends before the step does.
steps:
  - {action: partition, target: leader, duration: 10s}
expect: {}
"""


@pytest.fixture(scope="module", autouse=True)
def quota(lab: Release) -> Iterator[None]:
    lab.kubectl("create", "quota", "all", QUOTA)
    yield
    lab.kubectl("delete", "quota", "all")


@pytest.mark.parametrize("name", sweep(CHOSEN, "leader-lost-disk"))
def test_experiment_passes_in_the_cluster(lab: Release, tmp_path: Path, monkeypatch, name: str) -> None:
    backups = tmp_path / "artifacts"
    monkeypatch.setattr(kubernetes, "RUNS", backups / "experiments")

    assert_passes(name, lambda: Kubernetes(context=lab.context, namespace=lab.namespace), tmp_path)

    assert any(backups.glob("*.backup"))


@pytest.mark.nightly
def test_logs_include_pods_that_an_experiment_removed(lab: Release) -> None:
    latest = lab.artifacts / "latest"
    logs = {f"raft-{number}.log" for number in range(5)}

    assert lab.play("playbooks/experiment.yml", experiment="grow-to-five").returncode == 0
    assert latest.resolve().name.endswith("-grow-to-five")
    assert {path.name for path in latest.iterdir()} >= logs | {"history.jsonl", "verdict.json", "report.html"}

    assert lab.play("playbooks/collect_logs.yml").returncode == 0
    assert not latest.resolve().name.endswith("-grow-to-five")
    assert {path.name for path in latest.iterdir()} >= logs


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("interrupt", "restarts"),
    [(signal.SIGKILL, True), (signal.SIGINT, False)],
    ids=["SIGKILL and a restart", "Ctrl-C"],
)
def test_interrupted_runner_leaves_no_fault(
    lab: Release, tmp_path: Path, interrupt: signal.Signals, restarts: bool
) -> None:
    """During a partition: the nodes end the partition, also if one restarts, and the pod with the clients ends."""
    (tmp_path / "long.yaml").write_text(PARTITION)
    command = [sys.executable, "-m", "raftlab", "experiment", "run", "long.yaml", "--on", "kubernetes"]
    command += [f"--context={lab.context}", f"--namespace={lab.namespace}"]

    def isolated() -> list[str]:
        latest = {}
        for line in lab.kubectl("logs", NODE_PODS, "--container=raft", "--tail=-1", "--since=10m").splitlines():
            event = json.loads(line)
            if event["event"] in ("fault_injected", "fault_cleared", "node_started"):
                latest[event["node"]] = event["event"]
        return [name for name, event in latest.items() if event == "fault_injected"]

    def clients() -> str:
        found = lab.kubectl("get", "pod", "raft-experiment", "--ignore-not-found", "--output=jsonpath={.status.phase}")
        return found if found == "Running" else ""

    with subprocess.Popen(command, cwd=tmp_path, start_new_session=True) as runner:
        wait_until(lambda: bool(isolated()), "the partition to begin", WAIT_S)
        if interrupt == signal.SIGINT:
            os.killpg(runner.pid, interrupt)  # as a terminal does
        else:
            runner.send_signal(interrupt)
    if restarts:
        lab.raftctl("--timeout-s=60", "fault", NODES[1], "kill", "--for", "1")
    wait_until(lambda: not isolated(), "the partition to end", WAIT_S)
    wait_until(lambda: not clients(), "the clients to end", WAIT_S)
    wait_until(
        lambda: "3 of 3 voters respond" in lab.in_pod("raftctl", "status").stdout, "all voters to respond", WAIT_S
    )
    lab.kubectl("rollout", "status", "statefulset/raft", f"--timeout={WAIT_S:g}s")
