"""Helm releases that a test installs in its own namespace of the lab's cluster."""

import contextlib
import json
import re
import secrets
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from tests.ansible.conftest import PLAYBOOK_COMMAND
from tests.conftest import LAB_CONTEXT
from tests.infra.conftest import Lab, run
from tests.infra.named_tests import ROOT

CHART = str(ROOT / "chart")
SMALL = "resources.requests.cpu=10m,client.resources.requests.cpu=10m"  # beside the lab, on two CPUs


class Releases(Lab):
    """The namespace, and Helm in it."""

    def kubectl(self, *arguments: str, text: str | None = None) -> str:
        """What kubectl prints, which may wait for pods. `text` is its input."""
        return run(*self._kubectl(), *arguments, timeout_s=240, text=text)

    def _kubectl(self) -> tuple[str, ...]:
        return ("kubectl", f"--context={self.context}", f"--namespace={self.namespace}")

    def helm(self, *arguments: str) -> str:
        """What Helm prints."""
        return run(*self.helm_command(), *arguments, timeout_s=240)

    def helm_command(self) -> tuple[str, ...]:
        return ("helm", f"--kube-context={self.context}", f"--namespace={self.namespace}")

    def upgrade(self, release: str, *arguments: str) -> str:
        return self.helm("upgrade", release, CHART, "--reset-then-reuse-values", *arguments)

    def in_pod(self, *command: str, pod: str = "raft-0") -> "subprocess.CompletedProcess[str]":
        command = (*self._kubectl(), "exec", pod, "--", *command)
        return subprocess.run(command, capture_output=True, text=True, timeout=60)

    def start_client(self, pod: str, *command: str, **labels: str) -> None:
        """Run a command in a new pod, which has the keys of the client `lab` in /config/client.yaml."""
        config = self.kubectl("exec", "raft-0", "--", "raftctl", "keys", "client", "lab")
        container = {
            "name": "client",
            "image": self.get("pod", "raft-0")["spec"]["containers"][0]["image"],
            "command": command,
            "resources": {"requests": {"cpu": "30m"}},  # otherwise, it hardly runs on a busy machine
            "volumeMounts": [{"name": "config", "mountPath": "/config"}],
        }
        spec = {
            "restartPolicy": "Never",
            "terminationGracePeriodSeconds": 0,
            "containers": [container],
            "volumes": [{"name": "config", "secret": {"secretName": pod}}],
        }
        metadata = {"name": pod, "labels": {"raft-client": "true", **labels}}
        items = [
            {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"client.yaml": config}},
            {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec},
        ]
        self.kubectl("apply", "--filename=-", text=json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))

    def voters(self) -> list[str]:
        listed = self.in_pod("raftctl", "members", "list", "--json").stdout or "[]"
        return [member["node_id"] for member in json.loads(listed) if member["kind"] == "voter"]

    def pods(self, release: str = "") -> dict[str, tuple[str, int]]:
        """UID and restarts of each node's pod, of one release or of all."""
        selector = "--selector=app.kubernetes.io/component=server"
        selector += f",app.kubernetes.io/instance={release}" if release else ""
        found = json.loads(self.kubectl("get", "pods", selector, "--output=json"))["items"]
        return {
            pod["metadata"]["name"]: (pod["metadata"]["uid"], pod["status"]["containerStatuses"][0]["restartCount"])
            for pod in found
        }

    def wait_for_status(self, text: str) -> None:
        """Wait until `raftctl status` in a pod prints this."""
        wait_for(lambda: text in self.in_pod("raftctl", "status").stdout, 60, text)

    def wait_until_ready(self, release: str = "raft") -> None:
        self.kubectl("rollout", "status", f"statefulset/{release}", "--timeout=180s")

    @contextlib.contextmanager
    def forwarded(self, target: str, folder: Path, release: str = "raft") -> Iterator[Path]:
        """Configuration of a client on this machine, which reaches only the target."""
        command = [*self._kubectl(), "port-forward", target, ":6000"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
            try:
                assert process.stdout is not None
                port = re.findall(r":(\d+) ->", process.stdout.readline())[0]
                write = ("raftctl", "keys", "client", "lab", f"--endpoint=localhost:{port}")
                written = self.in_pod(*write, pod=f"{release}-0")
                (folder / "client.yaml").write_text(written.stdout)
                yield folder / "client.yaml"
            finally:
                process.terminate()


def play(lab, playbook, tmp_path, **settings):
    """Run a playbook of the lab in another namespace, with the images that were built last."""
    settings |= {"lab_namespace": lab.namespace, "lab_artifacts_dir": str(tmp_path / "runs"), "images_tag": ""}
    settings["lab_cluster_name"] = lab.context.removeprefix("kind-")
    command = [PLAYBOOK_COMMAND, f"playbooks/{playbook}.yml", "-e", json.dumps(settings)]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    print(done.stdout, done.stderr)
    return done


def wait_for(condition: Callable[[], bool], timeout_s: float, what: str) -> float:
    """Seconds that it took."""
    begun_s = time.monotonic()
    while not condition():
        assert time.monotonic() - begun_s < timeout_s, f"expected {what} within {timeout_s:g} s"
        time.sleep(1)
    return time.monotonic() - begun_s


def empty_namespace() -> Iterator[Releases]:
    """For a fixture: create a namespace, and delete it after the test."""
    home = Releases(LAB_CONTEXT, str(secrets.randbelow(10**8)))  # a number must remain a string
    home.kubectl("create", "namespace", home.namespace)
    yield home
    home.kubectl("delete", "namespace", home.namespace, "--wait=false")
