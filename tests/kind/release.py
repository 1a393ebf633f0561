"""Run kubectl, Helm and the playbooks for one namespace of a cluster."""

import contextlib
import json
import re
import secrets
import subprocess
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import testinfra
import yaml
from testinfra.host import Host

from tests import ROOT
from tests.ansible.conftest import Play, run_playbook
from tests.conftest import LAB_CONTEXT
from tests.support.commands import run

CHART = str(ROOT / "chart")
CLUSTER = LAB_CONTEXT.removeprefix("kind-")
NODES = ("raft-0", "raft-1", "raft-2")
SMALL = "--set=resources.requests.cpu=10m,client.resources.requests.cpu=10m"  # beside the lab, on two CPUs
WITHOUT_CLIENT = "--set=client.enabled=false"
# The chart's default tag names the images that were built last, even if the sources have changed since.
LAST_BUILD = {"image": {"tag": yaml.safe_load((ROOT / "chart" / "Chart.yaml").read_text())["version"]}}
# With this quota, Kubernetes rejects a container that does not state what it requests.
QUOTA = "--hard=requests.cpu=99,limits.cpu=99,requests.memory=99Gi,limits.memory=99Gi,requests.storage=1Ti"
COMMAND_TIMEOUT_S = 330  # longer than Helm's own
PLAYBOOK_TIMEOUT_S = 900


@dataclass(frozen=True)
class Release:
    """A namespace, and the chart's release in it. Methods assume the name `raft`, unless they are given another."""

    context: str
    namespace: str
    artifacts: Path = ROOT / "artifacts"  # where its playbooks write

    def kubectl_command(self) -> tuple[str, ...]:
        return ("kubectl", f"--context={self.context}", f"--namespace={self.namespace}")

    def kubectl(self, *arguments: str, text: str | None = None) -> str:
        """Return what kubectl prints. `text` is its input."""
        return run(*self.kubectl_command(), *arguments, timeout_s=COMMAND_TIMEOUT_S, text=text)

    def get(self, kind: str, name: str) -> dict[str, Any]:
        return json.loads(self.kubectl("get", kind, name, "--output=json"))

    def create(self, *objects: dict[str, Any]) -> None:
        self.kubectl("create", "--filename=-", text=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def create_namespace(self, **labels: str) -> None:
        self.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.namespace, "labels": labels}})

    def helm_command(self) -> tuple[str, ...]:
        return ("helm", f"--kube-context={self.context}", f"--namespace={self.namespace}")

    def helm(self, *arguments: str) -> str:
        return run(*self.helm_command(), *arguments, timeout_s=COMMAND_TIMEOUT_S)

    def install(self, *options: str, name: str = "raft", chart: str | Path = CHART) -> str:
        return self.helm("install", name, str(chart), "--create-namespace", *options)

    def upgrade(self, *options: str, name: str = "raft") -> str:
        return self.helm("upgrade", name, CHART, "--reset-then-reuse-values", *options)

    def play(self, *arguments: str, **settings: Any) -> Play:
        """Run ansible-playbook, with the output that a user sees. `kube_context` names the cluster as a user's own."""
        place = {"lab_namespace": self.namespace, "lab_artifacts_dir": str(self.artifacts)}
        if "kube_context" not in settings:
            place |= {"lab_platform": "kind", "lab_cluster_name": self.context.removeprefix("kind-")}

        environment = {"ANSIBLE_STDOUT_CALLBACK": "lab"}
        done = run_playbook(*arguments, environment=environment, timeout_s=PLAYBOOK_TIMEOUT_S, **place | settings)
        print(done.output)
        return done

    def in_pod(self, *command: str, pod: str = "raft-0") -> subprocess.CompletedProcess[str]:
        """Run a command that may fail."""
        command = (*self.kubectl_command(), "exec", pod, "--", *command)
        return subprocess.run(command, capture_output=True, text=True, timeout=60)

    def raftctl(self, *arguments: str, pod: str = "raft-0") -> str:
        """Return the output of a command that has to work."""
        return self.kubectl("exec", pod, "--", "raftctl", *arguments)

    def container(self, pod: str) -> Host:
        """Return a node's container, for testinfra."""
        return testinfra.get_host(f"kubectl://{pod}?container=raft&namespace={self.namespace}&context={self.context}")

    def image(self) -> str:
        """Return the nodes' image, which has Python, a shell and tar."""
        return self.get("pod", "raft-0")["spec"]["containers"][0]["image"]

    def start_client(self, pod: str, *command: str, image: str = "") -> None:
        """Run a command in a new pod, which has the keys of the client `lab` in /config/client.yaml."""
        container = {
            "name": "client",
            "image": image or self.image(),
            "command": command,
            "resources": {"requests": {"cpu": "50m"}},  # as in the chart; without it, it hardly runs on a busy machine
            "volumeMounts": [{"name": "config", "mountPath": "/config"}],
        }
        spec = {
            "restartPolicy": "Never",
            "terminationGracePeriodSeconds": 0,
            "containers": [container],
            "volumes": [{"name": "config", "secret": {"secretName": pod}}],
        }
        metadata = {"name": pod, "labels": {"raft-client": "true"}}
        files = {"client.yaml": self.raftctl("keys", "client", "lab")}

        self.create(
            {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": files},
            {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec},
        )

    @contextlib.contextmanager
    def forwarded(self, target: str, folder: Path) -> Iterator[Path]:
        """Yield the configuration of a client on this machine, which reaches only the target."""
        command = [*self.kubectl_command(), "port-forward", target, ":6000"]
        config = folder / f"{self.namespace}.client.yaml"

        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
            try:
                port = re.findall(r":(\d+) ->", process.stdout.readline())[0]
                config.write_text(self.raftctl("keys", "client", "lab", f"--endpoint=localhost:{port}"))
                yield config
            finally:
                process.terminate()

    def voters(self) -> list[str]:
        listed = self.in_pod("raftctl", "members", "list", "--json").stdout or "[]"
        return [member["node_id"] for member in json.loads(listed) if member["kind"] == "voter"]

    def pods(self) -> dict[str, tuple[str, int]]:
        """Return the UID and the number of restarts of each node's pod."""
        found = json.loads(self.kubectl("get", "pods", "-l", "app.kubernetes.io/component=server", "--output=json"))
        return {
            pod["metadata"]["name"]: (pod["metadata"]["uid"], pod["status"]["containerStatuses"][0]["restartCount"])
            for pod in found["items"]
        }

    def wait_for_status(self, text: str) -> None:
        """Wait until `raftctl status` in a pod prints this."""
        wait_for(lambda: text in self.in_pod("raftctl", "status").stdout, 60, text)

    def wait_for_crash(self, pod: str, timeout_s: float) -> None:
        """Wait for a restart. Events may not show it, because the kubelet drops warnings after 25 failed probes."""
        restarts = ("get", "pod", pod, "--ignore-not-found", "--output=jsonpath={..restartCount}")
        wait_for(lambda: int(self.kubectl(*restarts) or 0) > 0, timeout_s, f"a crash of {pod}")

    def wait_until_ready(self, stateful_set: str = "raft") -> None:
        self.kubectl("rollout", "status", f"statefulset/{stateful_set}", "--timeout=180s")


@contextlib.contextmanager
def temporary(folder: Path, prefix: str = "") -> Iterator[Release]:
    """Choose an unused namespace in the lab's cluster, and delete it afterward.

    Without a prefix, the name is a number, which has to remain a string in every template.
    """
    release = Release(LAB_CONTEXT, f"{prefix}{secrets.randbelow(10**8)}", folder / "runs")
    try:
        yield release
    finally:
        release.kubectl("delete", "namespace", release.namespace, "--ignore-not-found", "--wait=false")


def wait_for(condition: Callable[[], object], timeout_s: float, what: str) -> None:
    """Wait like tests/support/waiting.py, but check only once a second, because kubectl is expensive to start."""
    begun_s = time.monotonic()
    while not condition():
        assert time.monotonic() - begun_s < timeout_s, f"expected {what} within {timeout_s:g} s"
        time.sleep(1)
