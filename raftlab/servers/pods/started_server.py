"""A server under test on Kubernetes.

It uses the same helper processes as a local run, in pods with the user's image.
"""

import json
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.errors import RaftLabError
from raftlab.clusters.connection import Broadcast, RemoteProcess, open_calls, start_process
from raftlab.clusters.kubernetes.objects import Object
from raftlab.clusters.kubernetes.pod_logs import log_text
from raftlab.clusters.kubernetes.pod_states import wait_until_ready
from raftlab.clusters.kubernetes.release import Release
from raftlab.servers.clients import workload
from raftlab.servers.clients.drivers import ERRORS
from raftlab.servers.cluster import ServerCluster
from raftlab.servers.network import proxy
from raftlab.servers.pods import generated_objects, node_process
from raftlab.servers.server_yaml import node_commands
from raftlab.servers.server_yaml.addresses import OUTSIDE, NodeProgram, ProxyLink
from raftlab.servers.server_yaml.server_format import ServerDescription
from raftlab.verdict.reading.gather import HISTORY, OUTPUT
from raftlab.verdict.times import to_unix_s
from raftlab.verdict.words import utc

CLIENTS = f"job/{generated_objects.CLIENTS}"
CLIENT_GATE, GATE = 8000, 8001  # where a pod accepts traffic for its node; GATE is the first peer port


class PodCluster(ServerCluster):
    """The server in the pods of a StatefulSet."""

    def __init__(
        self, server: ServerDescription, count: int, common: generated_objects.PodBasics, release: Release
    ) -> None:
        self._release, self.behavior = release, server
        self._history = ""  # path of the history in the client pod
        self._began = ""  # pod log lines after this time belong to the experiment
        names = [f"{generated_objects.NAME}-{number}" for number in range(count)]
        self._delete()
        try:
            self._create(common, count)
            pods = wait_until_ready(release, generated_objects.SELECTOR, count + 1)
            addresses = {pod["metadata"]["name"]: pod["status"]["podIP"] for pod in pods}
            control = {name: self._start(f"pod/{name}", node_process, name) for name in names}
            nodes = [
                msgspec.structs.replace(node, command=tuple(_locate(control[node.name], node.command)))
                for node in node_commands.plan_pods(server, names)
            ]
            proxies = [self._start(f"pod/{name}", proxy, pod_links(nodes, addresses, name)) for name in names]
            proxies.append(self._start(CLIENTS, proxy, pod_links(nodes, addresses, OUTSIDE)))
            served = {node.name: node.serves for node in nodes}
            setup = workload.setup_for(server, served, lambda words: _locate(control[names[0]], words))
            attach = [*release.command, "attach", "--stdin", "--quiet", CLIENTS]
            super().__init__(nodes, Broadcast([*control.values()]), Broadcast(proxies), open_calls(attach, setup))
        except BaseException:
            self._delete()
            raise

    def __exit__(self, *_: object) -> None:
        super().__exit__()
        self._delete()

    def _start(self, place: str, module: Any, config: object) -> RemoteProcess:
        """Run a module in a pod."""
        command = [*self._release.command, "exec", "--stdin", f"--container={generated_objects.NAME}", place, "--"]
        return start_process(module, config, [*command, *generated_objects.PYTHON])

    def _create(self, common: generated_objects.PodBasics, count: int) -> None:
        if self._release.security_level() == "restricted":
            common = common.restricted()
        if not self._release.may_limit_resources():
            common = common.with_cpu_request()

        job = generated_objects.clients_job(common)
        try:
            owner = self._create_object(job)
        except RaftLabError as error:
            if "not found" not in str(error):
                raise
            self._create_object(generated_objects.namespace(self._release.namespace))
            owner = self._create_object(job)
        self._create_object(generated_objects.service(owner))
        self._create_object(generated_objects.stateful_set(common, count, owner))

    def _create_object(self, described: Object) -> Object:
        text = self._release.kubectl("create", "--filename=-", "--output=json", text=json.dumps(described))
        created: Object = json.loads(text)
        return created

    def _delete(self) -> None:
        """Delete everything, including leftovers from an interrupted run."""
        kinds = "jobs,statefulsets,services,pods,persistentvolumeclaims"
        self._release.kubectl("delete", kinds, generated_objects.SELECTOR, "--ignore-not-found")

    def _write_to(self, folder: Path, tag: str) -> None:
        self._folder, self._history = folder, f"{generated_objects.HISTORY}/{tag}{HISTORY}"
        self.clients.begin(self._history, tag)
        self._began = utc(self.clients.now_s())

    def save(self) -> None:
        """Copy the pod logs and the clients' files."""
        for name in self.names:
            printed = log_text(self._release, name, "", "--timestamps", f"--since-time={self._began}")
            text = "".join(f"{line}\n" for line in in_utc(printed.splitlines()) if line > self._began)
            (self._folder / f"{name}{OUTPUT}").write_text(text, encoding="utf-8")
        for path, file in ((self._history, HISTORY), (f"{generated_objects.HISTORY}/{ERRORS}", ERRORS)):
            if text := self.clients.read(path):
                (self._folder / file).write_text(text, encoding="utf-8")


def in_utc(lines: Iterable[str]) -> Iterator[str]:
    """Convert the output of `kubectl logs --timestamps`, which uses the machine's time zone, to UTC."""
    for line in lines:
        at, _, text = line.partition(" ")
        yield f"{utc(to_unix_s(at))} {text}"


def _locate(calls: RemoteProcess, words: Sequence[str]) -> list[str]:
    """Resolve the command's file paths inside the image."""
    found, problem = calls.locate(words)
    if problem:
        raise RaftLabError(f"In the image: {problem}")
    return list(found)


def pod_links(nodes: Sequence[NodeProgram], addresses: dict[str, str], name: str) -> list[ProxyLink]:
    """The proxy links for this pod. They make every node's address work the same way as in that node's own pod."""
    links = []
    for node in nodes:
        ports = {GATE + number: _port(address) for number, address in enumerate((node.listens, *node.further))}
        if node.listens != node.serves:
            ports[CLIENT_GATE] = _port(node.serves)
        for gate, port in ports.items():
            if node.name == name:
                links.append(ProxyLink(gate, name, port, OUTSIDE, host=addresses[name]))
            else:
                sender = OUTSIDE if gate == CLIENT_GATE else name
                links.append(ProxyLink(port, node.name, gate, sender, to_host=addresses[node.name]))
    return links


def _port(address: str) -> int:
    return int(address.partition(":")[2])
