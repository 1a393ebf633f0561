"""Drills on Kubernetes: a Helm release in its own namespace, in the kind cluster created by `make lab`."""

import base64
import contextlib
import json
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path

import msgspec

from raft_zmq.client import config
from raft_zmq.client.client import RaftClient
from raft_zmq.client.config import ClientConfig, Endpoint
from raft_zmq.errors import RaftLabError, RejectedError, SettingsError
from raft_zmq.keys import key_folder
from raft_zmq.settings import Settings
from raft_zmq.waiting import wait
from raftlab.clusters import programs
from raftlab.clusters.kubernetes import chart, helm
from raftlab.clusters.kubernetes.objects import is_ready
from raftlab.clusters.kubernetes.pod_logs import log_text
from raftlab.clusters.kubernetes.pod_states import get_pods, named, wait_until_ready
from raftlab.clusters.kubernetes.pods import NODES, container_of, find_nodes, forwarded, start_beside
from raftlab.clusters.kubernetes.release import KILLED, Release, current_context, lab_context
from raftlab.experiments.drills.customer import HISTORY, Order, read_orders
from raftlab.experiments.drills.situation import POLL_S, DrillCluster, DrillState

CHART = chart.FOLDER
RELEASE = "raft"
CUSTOMER = "customer"
EXPORT = "nightly-export"
SMALL_DISK = "small-disk"
SMALL_DISK_BYTES = 32 << 20
SEGMENT_BYTES = 1 << 20  # so that a node soon notices its full disk
SHOP = "auth.clients.shop.role=read-write"
DISK = "/var/lib/raft"
FILL = f"open('{DISK}/core.4711', 'wb').write(bytes({SMALL_DISK_BYTES}))"  # bounded, even on a large disk
VALUE_BYTES = 1_000_000
PICTURES_MAX = 100  # writes until the node notices its full disk; a few usually suffice
DAMAGE = f"""
import glob
with open(min(glob.glob("{DISK}/data/wal-*.log")), "r+b") as log:
    log.seek(100)
    log.write(b"damage" * 10)
"""
HELM_S = 300.0
POD_S = 120.0  # time for a pod to show the drill's symptom
DELETED_S = 180.0


class KubernetesDrillCluster(DrillCluster):
    """The pods raft-0, raft-1 and raft-2 of a release."""

    names = (f"{RELEASE}-0", f"{RELEASE}-1", f"{RELEASE}-2")

    def __init__(self, directory: Path, state: DrillState) -> None:
        super().__init__(directory, state)
        self._release = Release(state.context, state.namespace, RELEASE)
        self.kubectl = self._release.kubectl

    def claim(self) -> None:
        """Create the namespace. Raises SettingsError if it exists, because the drill must not delete its contents."""
        if not self.state.context:
            raise SettingsError("This checkout has no lab on kind. Create one with: make lab LAB_PLATFORM=kind")
        namespace = f"namespace/{self.state.namespace}"
        phase = self.kubectl("get", namespace, "--ignore-not-found", "--output=jsonpath={.status.phase}")
        if phase == "Active":
            raise SettingsError(
                f"The {namespace} already exists. Choose another one with --namespace, or delete it with "
                f"`kubectl delete {namespace}`."
            )
        if phase:  # left over from the previous drill
            self.kubectl("wait", namespace, "--for=delete", f"--timeout={DELETED_S:g}s", timeout_s=DELETED_S)
        self.kubectl("create", "namespace", self.state.namespace)

    def start(self) -> None:
        values = ("raft.fault_injection=true", f"raft.segment_bytes={SEGMENT_BYTES}", "client.enabled=false", SHOP)
        self._helm("install", *(f"--set={value}" for value in values), "--wait", f"--timeout={HELM_S:g}s")
        self._start_customer()

    def end(self) -> None:
        if lab_context() == self.state.context:  # otherwise, `make destroy` has removed the lab
            self.kubectl("delete", "namespace", self.state.namespace, "--ignore-not-found", "--wait=false")
        self.delete_files()

    @contextlib.contextmanager
    def client(self, file: str = "", timeout_s: float = 2.0) -> Iterator[RaftClient]:
        """A client that port-forwards to any running node, which proxies requests to the others."""
        with forwarded(self._release, self._running_pod()) as port:
            own = config.load(self.directory / file) if file else self._configuration()
            endpoints = (Endpoint("", f"localhost:{port}"),)
            with RaftClient(msgspec.structs.replace(own, endpoints=endpoints), timeout_s=timeout_s) as client:
                yield client

    def orders(self) -> list[Order]:
        """All of the customer's acknowledged writes, including those from a deleted pod."""
        saved = self.directory / HISTORY
        has_pod = self.kubectl("get", "pod", CUSTOMER, "--ignore-not-found")
        printed = log_text(self._release, CUSTOMER) if has_pod else ""
        return read_orders((saved.read_bytes() if saved.exists() else b"") + printed.encode())

    def unhealthy(self) -> list[str]:
        """What is wrong with the cluster, and whether Kubernetes has replaced all pods."""
        if problems := super().unhealthy():
            return problems
        if not self.kubectl("get", "pod", CUSTOMER, "--ignore-not-found"):  # it was deleted with the namespace
            self._start_customer()
        found = json.loads(self.kubectl("get", "statefulset", RELEASE, "--output=json"))["status"]
        if found.get("readyReplicas") != found["replicas"] or found["currentRevision"] != found["updateRevision"]:
            return ["Kubernetes has not replaced all pods yet: kubectl get pods"]
        return []

    def export_runs(self) -> bool:
        return bool(self.kubectl("get", "pod", EXPORT, "--ignore-not-found"))

    def first_steps(self) -> str:
        context, namespace = self.state.context, self.state.namespace
        lines = [
            f"Start with: kubectl get pods -n {namespace}",
            f"./chart is installed as release {RELEASE} in namespace {namespace}.",
        ]
        if current_context() != context:
            lines.insert(0, f"Select the lab: kubectl config use-context {context}")
        return "\n".join(lines)

    # -- what happens to the cluster -----------------------------------------------------------------------------------

    def fail(self, name: str) -> None:
        """Corrupt a node's log so that it cannot start. Kubernetes would restart a node that merely crashed."""
        self.kubectl("exec", name, "--", "python", "-c", DAMAGE)
        self._release.raftctl(name, "fault", name, "kill", accept=KILLED)
        self._wait_for_reason(name, "CrashLoopBackOff")

    def lose_disks(self, names: Sequence[str]) -> None:
        """Delete the data of these nodes, and the volumes that their claims are bound to."""
        for name in names:
            volume = self.kubectl("get", "pvc", f"data-{name}", "--output=jsonpath={.spec.volumeName}")
            self.kubectl("exec", name, "--", "find", DISK, "-mindepth", "1", "-delete")
            self.kubectl("delete", "pv", volume, "--wait=false")
            self.kubectl("patch", "pv", volume, "--patch", '{"metadata": {"finalizers": null}}')
        self.kubectl("delete", "pod", *names)

    def lose_the_cluster(self) -> str:
        """Delete the namespace, but keep the customer's records."""
        (self.directory / HISTORY).write_text(log_text(self._release, CUSTOMER), encoding="utf-8")
        self.kubectl("delete", "namespace", self.state.namespace, timeout_s=DELETED_S)
        return f'A colleague writes: "I deleted some old namespaces: test, tmp, {self.state.namespace}."'

    def shop(self) -> ClientConfig:
        service = Endpoint("", f"service-{RELEASE}.{self.state.namespace}.svc:6000")
        return msgspec.structs.replace(self._configuration("shop"), endpoints=(service,))

    def slow_the_disk(self, node: str) -> None:
        self.state.facts["node"] = node
        self._run_program(EXPORT, "export", node)

    def ask_for_missing_machines(self) -> None:
        """Upgrade the release with a node selector that matches no machine."""
        self._helm("upgrade", "--reset-then-reuse-values", "--set=nodeSelector.disk=ssd")
        self._wait_for_reason(self.names[-1], "Unschedulable")

    def interrupt_an_upgrade(self) -> None:
        """Upgrade to an image that does not exist, and kill Helm."""
        command = self._helm_command("upgrade", "--reset-then-reuse-values", "--set=image.tag=0.2.O", "--wait")
        quiet = subprocess.DEVNULL
        with subprocess.Popen(command, stdout=quiet, stderr=quiet) as upgrade:
            try:
                self._wait_for_reason(self.names[-1], "ImagePullBackOff")
            finally:
                upgrade.kill()

    def unfinished_upgrade(self) -> Iterator[str]:
        """Report the release status if the last upgrade has not completed."""
        if (status := json.loads(self._helm("status", "--output=json"))["info"]["status"]) != "deployed":
            yield f"Release {RELEASE} has status {status}, so Helm will reject the next upgrade."

    def fill_the_disk(self, name: str) -> None:
        """Give the node a small disk filled by a core dump. The node notices when its log needs a new segment."""
        self._give_small_disk(name)
        self.kubectl("exec", name, "--", "python", "-c", FILL, accept=1)
        self.state.facts["node"] = name
        with self.client(timeout_s=30.0) as client:
            for _ in range(PICTURES_MAX):
                if any(node.status and node.status.disk == "full" for node in self.survey()):
                    return
                client.put(b"picture", bytes(VALUE_BYTES))
        raise RaftLabError(f"{name} has not detected that its disk is full. Start the drill again.")

    def fill_the_memory(self) -> None:
        """Lower the limit, and write until the nodes accept no more."""
        options = ("--set=resources.limits.memory=256Mi", "--wait", f"--timeout={HELM_S:g}s")
        self._helm("upgrade", "--reset-then-reuse-values", *options)
        with self.client(timeout_s=30.0) as client, contextlib.suppress(RejectedError):
            for number in range(1000):
                client.put(b"picture-%d" % number, bytes(VALUE_BYTES))

    def _give_small_disk(self, name: str) -> None:
        """Replace a node's disk with an empty 32 MiB one, and let the node catch up from its peers.

        A privileged pod mounts a tmpfs over the volume's directory until the drill ends.
        """
        claim = self.kubectl("get", "pvc", f"data-{name}", "--output=jsonpath={.spec.volumeName}")
        volume = json.loads(self.kubectl("get", "pv", claim, "--output=json"))["spec"]
        path = volume.get("hostPath", volume.get("local"))["path"]
        place = f"/volumes/{Path(path).name}"
        nodes = find_nodes(self._release)
        container = {
            "name": SMALL_DISK,
            "image": container_of(nodes)["image"],
            "command": ["sh", "-c", f"trap 'umount -l {place}' TERM; sleep 7200 & wait"],
            "securityContext": {"privileged": True, "runAsUser": 0},
            "volumeMounts": [{"name": "volumes", "mountPath": "/volumes", "mountPropagation": "Bidirectional"}],
        }
        mount = ["mount", "-t", "tmpfs", "-o", f"size={SMALL_DISK_BYTES},mode=0777", "drill", place]
        volumes = [{"name": "volumes", "hostPath": {"path": str(Path(path).parent)}}]
        first = {**container, "name": "mount", "command": mount}  # the pod is not ready until this has finished
        machine = self.kubectl("get", "pod", name, "--output=jsonpath={.spec.nodeName}")  # it has the volume
        rights = {"securityContext": {}, "nodeName": machine}
        start_beside(self._release, nodes, container, initContainers=[first], volumes=volumes, **rights)
        self.kubectl("delete", "pod", name)
        wait_until_ready(self._release, named(name))

    def _wait_for_reason(self, name: str, reason: str) -> None:
        """Wait until Kubernetes reports this reason for the pod not running. Raises RaftLabError."""
        pod = partial(self.kubectl, "get", "pod", name, "--ignore-not-found", "--output=json")
        if not wait(lambda: reason in pod(), POD_S, POLL_S):
            raise RaftLabError(f"Expected {reason} for the pod {name} within {POD_S:g} s. Start the drill again.")

    # -- access to the nodes -------------------------------------------------------------------------------------------

    def _helm(self, action: str, *options: str) -> str:
        """The output of Helm. Raises RaftLabError."""
        done = programs.run(self._helm_command(action, *options))
        if done.returncode:
            raise RaftLabError(done.stderr.strip())
        return done.stdout

    def _helm_command(self, action: str, *options: str) -> list[str]:
        chart = [] if action == "status" else [str(CHART)]
        return helm.command(Release(self.state.context, self.state.namespace), action, RELEASE, *chart, *options)

    def _configuration(self, client: str = "") -> ClientConfig:
        """A configuration without addresses, with this client's keys or else the nodes' admin keys."""
        names = (f"secret/{RELEASE}-secret", f"configmap/{RELEASE}")
        secret, settings = json.loads(self.kubectl("get", *names, "--output=json"))["items"]
        with tempfile.TemporaryDirectory() as name:
            folder = Path(name)
            (folder / key_folder.SECRET_FILE).write_bytes(base64.b64decode(secret["data"][key_folder.SECRET_FILE]))
            (folder / key_folder.CLIENTS_FILE).write_text(settings["data"][key_folder.CLIENTS_FILE], encoding="utf-8")
            keys = key_folder.load_client_keys(folder, client) if client else key_folder.load_admin_keys(folder)
        return ClientConfig(cluster_id=Settings().cluster_id, endpoints=(), keys=keys)

    def _start_customer(self) -> None:
        """Start the customer, and wait for the first writes."""
        self._run_program(CUSTOMER, "customer")
        self.wait_for_orders()

    def _run_program(self, pod: str, module: str, *arguments: str) -> None:
        """Run a module of this package in a pod with the nodes' settings and keys."""
        nodes = find_nodes(self._release)
        node = container_of(nodes)
        container = {
            "name": pod,
            "command": ["python", "-m", f"raftlab.experiments.drills.{module}", *arguments],
            "env": [variable for variable in node["env"] if variable["name"] == "RAFT_CONFIG"],
            "volumeMounts": [mount for mount in node["volumeMounts"] if mount["name"] == "config"],
        }
        start_beside(self._release, nodes, container, volumes=nodes["spec"]["template"]["spec"]["volumes"])

    def _running_pod(self) -> str:
        """Choose a pod with a running node, preferably a ready one."""
        running: dict[str, bool] = {
            pod["metadata"]["name"]: is_ready(pod)
            for pod in get_pods(self._release, NODES)
            if "running" in pod["status"].get("containerStatuses", [{}])[0].get("state", {})
        }
        if not running:
            raise RaftLabError(f"No node is running in namespace {self.state.namespace}.")
        return max(running, key=lambda name: running[name])
