"""A server that is already running on Kubernetes. The lab starts only the clients and the fault injection pods."""

import time
from collections.abc import Collection, Iterable, Sequence
from importlib.util import find_spec
from pathlib import Path
from typing import Literal, NamedTuple

from raft_zmq.errors import RaftLabError, SettingsError
from raft_zmq.waiting import wait
from raftlab.base.history import SERVICE
from raftlab.clusters import processes
from raftlab.clusters.connection import RemoteProcess, start_process
from raftlab.clusters.kubernetes import privileged_faults
from raftlab.clusters.kubernetes.objects import Object
from raftlab.clusters.kubernetes.pod_logs import stream_command
from raftlab.clusters.kubernetes.release import Release
from raftlab.servers.clients import workload
from raftlab.servers.clients.drivers import ERRORS
from raftlab.servers.cluster import ServerCluster
from raftlab.servers.network.bypasses import Shortcut
from raftlab.servers.pods.generated_objects import LAB, PYTHON
from raftlab.servers.pods.lab_pods import Guests
from raftlab.servers.pods.network_policies import Policies
from raftlab.servers.pods.node_pods import current_pods, list_pods, no_pods_error, pods_by_node, uids_of, workload_of
from raftlab.servers.server_yaml.addresses import NodeProgram
from raftlab.servers.server_yaml.server_format import RunningServer
from raftlab.verdict.reading.gather import HISTORY

CLIENTS = "raftlab-clients"
CLIENTS_LABEL = "job-name"
MACHINE = "raftlab-faults-{}"
RETURN_S = 180.0  # timeout for a deleted pod to come back
POLL_S = 0.3
COUNT_S = 0.7  # window of traffic used to identify the leader
GONE_S = 30.0  # a fault expires this long after the latest time at which the lab would clear it


# How to inject faults other than pod deletion: a privileged pod on each machine, or NetworkPolicies, which can only
# partition
Means = Literal["machines", "policies", "none"]


class KnownDatabase(NamedTuple):
    """A database with a built-in client program: its port, library, modules, and credential variables."""

    port: int
    library: str
    modules: tuple[str, ...]
    variables: Sequence[tuple[str, str]]  # (Secret key, variable); for duplicate variables, the last one wins


DATABASES = {
    "postgres": KnownDatabase(
        5432,
        "psycopg[binary]",
        ("psycopg", "psycopg_binary"),
        (("user", "PGUSER"), ("username", "PGUSER"), ("password", "PGPASSWORD"), ("dbname", "PGDATABASE")),
    ),
    "redis": KnownDatabase(6379, "redis", ("redis",), (("username", "REDISCLI_USER"), ("password", "REDISCLI_AUTH"))),
}
# For user-supplied client programs
VARIABLES = (("user", "DB_USER"), ("username", "DB_USER"), ("password", "DB_PASSWORD"))
SAME = {"valkey": "redis", "postgresql": "postgres"}


class FoundPod(NamedTuple):
    """A pod's identity and location."""

    uid: str
    address: str
    machine: str


def database_of(server: RunningServer) -> KnownDatabase | None:
    """The database, if the lab has a client program for it. Raises SettingsError if its library is not installed."""
    name = server.client if isinstance(server.client, str) else ""
    database = DATABASES.get(SAME.get(name, name))
    if database and not all(map(find_spec, database.modules)):
        raise SettingsError(
            f"client: {name} needs a library that is not installed. Run: pip install '{database.library}'"
        )
    return database


def find_pods(release: Release, selector: str) -> dict[str, Object]:
    """The pods with these labels, by name. Raises RaftLabError if there are none."""
    if not (found := list_pods(release, selector)):
        raise no_pods_error(release, selector)
    return {pod["metadata"]["name"]: pod for pod in found}


def volumes_of(pod: Object) -> list[str]:
    """The pod's PersistentVolumeClaims."""
    volumes = pod["spec"].get("volumes", ())
    return [volume["persistentVolumeClaim"]["claimName"] for volume in volumes if "persistentVolumeClaim" in volume]


def containers_of(pod: Object) -> list[str]:
    """The containers that run for the whole life of a pod, including sidecars among its init containers."""
    sidecars = [found for found in pod["spec"].get("initContainers", ()) if found.get("restartPolicy") == "Always"]
    return [container["name"] for container in (*pod["spec"]["containers"], *sidecars)]


def owners_of(pods: Iterable[Object]) -> set[str]:
    """The kinds of controllers that own the pods, such as StatefulSet."""
    return {str(owner["kind"]) for pod in pods for owner in pod["metadata"].get("ownerReferences", ())}


def _identify(pod: Object) -> FoundPod:
    return FoundPod(pod["metadata"]["uid"], pod["status"].get("podIP", ""), pod["spec"].get("nodeName", ""))


class RunningCluster(ServerCluster):
    """The server's pods, the client pod, and the fault injection mechanism that `means` selects.

    Local processes stream the pod logs, because a pod's log disappears when the pod is deleted.
    """

    address_fix = (
        "Check `port` and `secret` in the server file. Any NetworkPolicy must allow pods with the label "
        f"{CLIENTS_LABEL}={CLIENTS}."
    )

    def __init__(self, server: RunningServer, guests: Guests, release: Release, folder: Path, means: Means) -> None:
        self._server, self._guests, self._release = server, guests, release
        self.behavior, self._gone_s = server, server.failover_timeout_s + GONE_S
        found = current_pods(release, server)
        self._pods = {name: _identify(pod) for name, pod in found.items()}
        self._machines: dict[str, RemoteProcess] = {}
        nodes = [self._node(name, pod, folder) for name, pod in found.items()]
        client_calls = guests.start(CLIENTS, workload, self._setup(), self._environment(), server.tls)
        self._client = _identify(next(iter(find_pods(release, f"{CLIENTS_LABEL}={CLIENTS}").values())))
        for running_pod in self._pods.values() if means == "machines" else ():
            self._machine(running_pod.machine)
        self._policies = Policies(guests, release, found, {CLIENTS_LABEL: CLIENTS}) if means == "policies" else None
        super().__init__(nodes, start_process(processes, str(folder.resolve())), None, client_calls)

    def _node(self, name: str, pod: Object, folder: Path) -> NodeProgram:
        source = name if name == pod["metadata"]["name"] else workload_of(pod)  # it must also name the next pod
        address = self._address(name)
        follow = stream_command(self._release, source, containers_of(pod), only_new=True)
        return NodeProgram(name, follow, str(folder.resolve()), listens=address, serves=address)

    def _address(self, name: str) -> str:
        return f"{self._pods[name].address}:{self._port(name)}"

    def _port(self, name: str) -> int:
        database = database_of(self._server)
        return self._server.port_of(name) or (database.port if database else 80)

    def _setup(self) -> workload.Setup:
        nodes, client = {name: self._address(name) for name in self._pods}, self._server.client
        service, _, port = self._server.service.partition(":")
        setup = workload.setup_for(self._server, nodes, list)
        if service:  # it needs no port of its own if all nodes have the same
            setup.services = {f"{SERVICE}{service}": f"{service}:{port or self._port(next(iter(nodes)))}"}
        if isinstance(client, str) and database_of(self._server):
            setup.client = setup.tidy = [*PYTHON, "-m", f"raftlab.servers.databases.{SAME.get(client, client)}"]
        return setup

    def _environment(self) -> list[Object]:
        """The credential variables. They refer to the Secret, so the lab never sees the values."""
        secret, _, password = self._server.secret.partition("/")
        database = database_of(self._server)
        if not secret:
            return []
        return [
            {
                "name": variable,
                "valueFrom": {
                    "secretKeyRef": {
                        "name": secret,
                        "key": (password or key) if key == "password" else key,
                        "optional": key != "password",
                    }
                },
            }
            for key, variable in (database.variables if database else VARIABLES)
        ]

    def _machine(self, name: str) -> RemoteProcess:
        """The connection to the fault injection pod on this machine."""
        if name not in self._machines:
            self._machines[name] = self._guests.start_on(
                name, MACHINE.format(len(self._machines)), privileged_faults, ""
            )
        return self._machines[name]

    def __exit__(self, *_: object) -> None:
        self.control.close()  # Guests closes the other connections

    def traffic(self) -> dict[str, int]:
        """The number of recent data packets between each pair of pods, keyed by "db-0>db-1"."""
        before = self._sent()
        time.sleep(COUNT_S if before else 0)
        return {pair: count - before.get(pair, 0) for pair, count in self._sent().items()}

    def _sent(self) -> dict[str, int]:
        """The total data packets on the open connections. Only the fault injection pods can count them."""
        names = {pod.address: name for name, pod in self._pods.items() if pod.machine in self._machines}
        return {
            f"{name}>{names[address]}": count
            for name in names.values()
            for address, count in self._machine_of(name).sent(self._pods[name].uid).items()
            if address in names
        }

    def shortcuts(self) -> list[Shortcut]:
        """Return no connections, because there is no proxy to bypass."""
        return []

    def _write_to(self, folder: Path, tag: str) -> None:
        self._folder, self._history = folder, f"{LAB}/{tag}{HISTORY}"
        self.clients.begin(self._history, tag)
        self.control.begin(str(folder), self.names)

    def save(self) -> None:
        """Copy the clients' files."""
        for path, file in ((self._history, HISTORY), (f"{LAB}/{ERRORS}", ERRORS)):
            if text := self.clients.read(path):
                (self._folder / file).write_text(text, encoding="utf-8")

    def kill(self, names: Collection[str]) -> dict[str, int]:
        """Kill all processes in these pods, and return the counts. Kubernetes restarts the containers."""
        return {name: self._machine_of(name).kill(self._pods[name].uid) for name in names}

    def pause(self, names: Collection[str], planned_s: float) -> dict[str, int]:
        """Suspend all processes in these pods, and return the counts."""
        return {name: self._machine_of(name).pause(self._pods[name].uid, planned_s + self._gone_s) for name in names}

    def cut(self, name: str, reachable: Collection[str], planned_s: float) -> str:
        """Isolate a pod from everything except the clients and the `reachable` pods.

        Returns an error message, or "".
        """
        if self._policies:
            return self._policies.cut(name, self._address(name), reachable, planned_s + self._gone_s)
        allowed = [self._client.address, *(self._pods[peer].address for peer in reachable)]
        problem: str = self._machine_of(name).cut(self._pods[name].uid, allowed, planned_s + self._gone_s)
        return problem

    def end_fault(self, fault: str, name: str) -> bool:
        """Clear a pause or a partition. Returns whether it was still active."""
        if self._policies:
            return self._policies.heal(name)
        ended: bool = self._machine_of(name).end(fault, self._pods[name].uid)
        return ended

    def _machine_of(self, name: str) -> RemoteProcess:
        return self._machine(self._pods[name].machine)

    def delete(self, names: Sequence[str], with_volumes: bool) -> None:
        """Delete pods gracefully, or together with their volumes after a grace period of one second.

        With --force, Kubernetes would start another pod while the old one may still accept writes.
        """
        found = current_pods(self._release, self._server)
        if missing := [name for name in names if name not in found]:
            raise RaftLabError(f"Cannot delete {', '.join(missing)}: the pod no longer exists.")

        for name in names:  # Kubernetes may have replaced a pod on its own
            self.follow(name, found[name])

        objects = [f"pod/{found[name]['metadata']['name']}" for name in names]
        if with_volumes:
            objects = [*(f"pvc/{claim}" for name in names for claim in volumes_of(found[name])), *objects]
        how = ["--now"] if with_volumes else []
        self._release.kubectl("delete", "--wait=false", *how, *objects)

    def wait_for(self, names: Collection[str]) -> str:
        """Wait until deleted pods are gone, and follow their replacements. Returns an error message, or ""."""
        deleted = {name: self._pods[name].uid for name in names}

        def have_returned() -> bool:
            for name, pods in pods_by_node(self._release, self._server).items():
                if name in deleted and self.follow(name, pods[0]) and deleted[name] not in uids_of(pods):
                    del deleted[name]
            return not deleted

        wait(have_returned, RETURN_S, POLL_S)
        return f"{', '.join(sorted(deleted))} did not come back within {RETURN_S:g} s" if deleted else ""

    def follow(self, name: str, pod: Object) -> bool:
        """Send the node's clients and faults to this pod. Returns False if it has no address yet."""
        found = _identify(pod)
        if found.address and found != self._pods[name]:
            self._pods[name] = found
            self.clients.move(name, self._address(name))
        return bool(found.address)
