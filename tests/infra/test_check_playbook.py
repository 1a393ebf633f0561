"""playbooks/check.yml after seeded random changes to a release with the default values."""

import json
import random
import secrets
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import msgspec
import pytest

from raftlab.checker.check import check_run
from raftlab.checker.reading.gather import gather
from raftlab.checker.verdict import Verdict
from tests.ansible.conftest import PLAYBOOK_COMMAND, ROOT
from tests.conftest import LAB_CONTEXT
from tests.infra.conftest import Lab, run
from tests.waiting import wait_until

pytestmark = [pytest.mark.kind, pytest.mark.slow, pytest.mark.timeout(1500)]

CHART = str(ROOT / "chart")
NODES = "demo-raft"
CLIENT = "demo-raft-client"


@dataclass(frozen=True)
class Demo(Lab):
    """The release `demo`."""

    artifacts: Path

    def helm(self, *arguments: str) -> str:
        return run("helm", f"--kube-context={self.context}", f"--namespace={self.namespace}", *arguments, timeout_s=330)

    def play(self, playbook: str, **more: int) -> "subprocess.CompletedProcess[str]":
        settings = {
            "kube_context": self.context,
            "lab_namespace": self.namespace,
            "lab_release": "demo",
            "lab_artifacts_dir": str(self.artifacts),
        }
        command = [PLAYBOOK_COMMAND, f"playbooks/{playbook}.yml", "-e", json.dumps(settings | more)]
        done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=600)
        print(done.stdout, done.stderr)
        return done

    def check(self) -> Verdict:
        done = self.play("check")
        verdict = msgspec.json.decode((self.artifacts / "latest/verdict.json").read_bytes(), type=Verdict)
        assert (done.returncode == 0) == verdict.ok
        return verdict

    def collect(self) -> Verdict:
        assert self.play("collect_logs").returncode == 0
        return check_run(gather(self.artifacts / "latest"))

    def pods(self) -> list[str]:
        return [f"{NODES}-{number}" for number in range(self.get("statefulset", NODES)["spec"]["replicas"])]

    def data(self) -> str:
        return self.kubectl("exec", f"{NODES}-0", "--", "raftctl", "scan", "")

    def container_status(self, pod: str) -> dict:
        return self.get("pod", pod)["status"]["containerStatuses"][0]


@pytest.fixture(scope="module")
def demo(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Demo]:
    demo = Demo(LAB_CONTEXT, f"check-{secrets.token_hex(3)}", tmp_path_factory.mktemp("runs"))
    try:
        demo.helm("install", "demo", CHART, "--create-namespace")
        assert "RESULT: passed" in demo.kubectl("logs", CLIENT)
        yield demo
    finally:
        demo.kubectl("delete", "namespace", demo.namespace)


def delete(demo: Demo, rng: random.Random) -> None:
    demo.kubectl("delete", "pod", *rng.sample(demo.pods(), rng.randint(1, 3)))


def crash(demo: Demo, rng: random.Random) -> None:
    """The default values allow no fault injection, so SIGKILL comes from the pod's machine."""
    pod = rng.choice(demo.pods())
    before = demo.container_status(pod)
    machine = demo.get("pod", pod)["spec"]["nodeName"]
    container = before["containerID"].removeprefix("containerd://")
    run("docker", "exec", machine, "ctr", "--namespace=k8s.io", "tasks", "kill", "--signal=SIGKILL", container)
    wait_until(lambda: demo.container_status(pod)["state"] != before["state"], "the crash")


def scale(demo: Demo, rng: random.Random) -> None:
    """Ends with three nodes, because a rollback restores that count without removing members."""
    for nodes in (rng.choice([4, 5]), 3):
        assert demo.play("scale", lab_nodes=nodes).returncode == 0


def upgrade(demo: Demo, rng: random.Random) -> None:
    demo.helm("upgrade", "demo", CHART, f"--set-string=podAnnotations.round={rng.random()}")


def rollback(demo: Demo, rng: random.Random) -> None:
    demo.helm("rollback", "demo", "1", "--wait")


def test_check_passes_after_each_random_change(demo: Demo) -> None:
    assert demo.collect().ok

    rng = random.Random(3)
    data = demo.data()
    client_uid = demo.get("pod", CLIENT)["metadata"]["uid"]

    for change in rng.sample([delete, crash, scale, upgrade, rollback], 5):
        print(f"change: {change.__name__}")
        change(demo, rng)
        verdict = demo.check()
        assert verdict.ok, change.__name__

        covered = {node.node: node for node in verdict.coverage.nodes}
        for pod in demo.pods():
            started = demo.container_status(pod)["state"]["running"]["startedAt"].removesuffix("Z")
            assert started <= verdict.coverage.judged_from <= verdict.coverage.clients_begin
            assert covered[pod].begin <= verdict.coverage.judged_from
            assert covered[pod].end >= verdict.coverage.clients_end

    assert demo.data() == data
    assert demo.get("pod", CLIENT)["metadata"]["uid"] == client_uid
    assert "-check-" not in demo.kubectl("get", "pods")

    whole = demo.collect()  # the pods that served the installation's client are gone, but their journals are not
    assert whole.ok
    assert not any(node.gaps for node in whole.coverage.nodes)


def test_check_is_inconclusive_while_members_are_missing(demo: Demo) -> None:
    for replicas in (2, 1):
        demo.kubectl("scale", f"statefulset/{NODES}", f"--replicas={replicas}")
        demo.kubectl("wait", f"pod/{NODES}-{replicas}", "--for=delete", "--timeout=60s")
        verdict = demo.check()
        assert verdict.result == "inconclusive"
        assert any(remedy.command.endswith("--replicas=3") for remedy in verdict.remedies)

    demo.kubectl("scale", f"statefulset/{NODES}", "--replicas=3")
    assert demo.check().ok
