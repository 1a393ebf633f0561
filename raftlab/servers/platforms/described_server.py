"""Deployments that the lab starts from a server.yaml, as local processes or in pods."""

import os
from abc import abstractmethod
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path

import click

from raftlab.base.actions import action_named
from raftlab.clusters.kubernetes.release import Release, announce_target
from raftlab.clusters.linux import sockets, system_calls
from raftlab.experiments.fault_injectors import DiskFaults, ProcessFaults
from raftlab.experiments.judging import recovery
from raftlab.experiments.plan.experiment_format import Experiment, Step
from raftlab.experiments.platform import Injector
from raftlab.servers.cluster import ServerCluster, local_cluster
from raftlab.servers.manifests.inspection import read_settings
from raftlab.servers.network.choice import NetworkChoice
from raftlab.servers.network.injector import NetworkFaults
from raftlab.servers.platforms.deployment import DATA, Deployment, Pace
from raftlab.servers.pods import generated_objects
from raftlab.servers.pods.generated_objects import PodBasics
from raftlab.servers.pods.image import find_registry, provide
from raftlab.servers.pods.started_server import PodCluster
from raftlab.servers.server_yaml.reading import read_server
from raftlab.servers.server_yaml.server_format import MORE_OPERATIONS, Behavior, ServerDescription
from raftlab.servers.smoke_test.first_operations import NO_PROXY, Trial
from raftlab.verdict.facts import Primary
from raftlab.verdict.words import listed

NOT_FROM_OUTSIDE = "is not supported with --server."
NEEDS = {"failover": "failover", "old_leader_read": "failover", "snapshot_catch_up": "snapshots"}  # by situation
IN_MEMORY = "The server keeps nothing on disk, so it may lose its data once a majority of the nodes has restarted."


def lacked(behavior: Behavior, situation: str) -> str:
    """Why the server's description rules out the situation; "" if it does not."""
    if behavior.asynchronous and situation == "write_without_quorum":
        return "With asynchronous replication, writes need no quorum."
    return f"The server has no {NEEDS[situation]}." if NEEDS.get(situation) in behavior.lacks else ""


def not_tested(behavior: Behavior) -> list[str]:
    """The operations that the description omits, and the anomalies that it allows."""
    gaps = []

    missing = [op for op in MORE_OPERATIONS if op not in behavior.more_operations]
    if len(missing) == len(MORE_OPERATIONS):
        gaps.append(f"{listed(missing)}: not described in server.yaml, so duplicate writes go undetected")
    elif missing:
        gaps.append(f"{listed(missing)}: not described in server.yaml")

    if behavior.stale_reads or behavior.asynchronous:
        gaps.append("stale reads: allowed by server.yaml")
    if behavior.asynchronous:
        gaps.append("lost writes: allowed by server.yaml")
    if behavior.in_memory:
        gaps.append("durability: server.yaml has `in_memory: true`, so restarts of a majority may lose the data")
    return gaps


class DescribedServer(Deployment):
    """Platform-independent logic for a server.yaml. `impossible` maps each unsupported action to the reason."""

    pace = Pace(time_factor=5.0, all_s=420.0, write_interval_s=1.0)
    starts_nodes = True
    is_raft = True

    def __init__(self, server: ServerDescription, home: Path, impossible: dict[str, str]) -> None:
        self._server = server
        self._home = home
        self._impossible = impossible
        self.behavior = server
        self.nodes = server.nodes or 0
        self.why_no_overlap = IN_MEMORY if server.in_memory else ""
        self.primary = Primary(asynchronous=True) if server.asynchronous else None
        self.actions = (ProcessFaults.actions | DiskFaults.actions | NetworkFaults.actions).difference(impossible)
        self._carries_messages = server.shares_addresses or server.has_pair_addresses

    def lacks(self, action: str) -> str:
        return f"{action} {self._impossible.get(action, NOT_FROM_OUTSIDE)}"

    def forbids(self, step: Step) -> str:
        """Why the step makes no sense for this server; "" if it can run."""
        if self.nodes == 1 and step.action in NetworkFaults.actions:
            return "A single node sends no messages."
        if not self._carries_messages and step.action in NetworkFaults.actions:
            return NO_PROXY
        if self._server.in_memory and step.action in DiskFaults.actions:
            return "The server keeps nothing on disk, so disk faults have no effect."
        return ""

    def cannot_reach(self, situation: str) -> str:
        return lacked(self.behavior, situation)

    def untested(self) -> list[str]:
        return not_tested(self.behavior)

    def agree(self, experiments: Sequence[Experiment]) -> None:
        """Do nothing: no confirmation is needed, because the lab owns the nodes."""

    @abstractmethod
    def start(self, count: int) -> ServerCluster: ...

    def injectors(self, cluster: ServerCluster, trial: Trial) -> Sequence[Injector]:
        assert cluster.proxy
        self._carries_messages = trial.uses_proxy
        processes = cluster.control, cluster.restart
        return ProcessFaults(*processes), DiskFaults(*processes), NetworkFaults(cluster.proxy, cluster.shortcuts)

    def wipes(self, action: str) -> bool:
        return action_named(action).wipes or (self._server.in_memory and action_named(action).ends_process)

    def check_recovery(self, seen: recovery.NodeResponses) -> recovery.Recovery:
        return recovery.of_processes(seen)


class ServerProcesses(DescribedServer):
    """Runs the nodes as local processes, with their data below `data`."""

    def __init__(self, file: Path, data: Path = DATA) -> None:
        server = read_server(file, runs_here=True)
        impossible: dict[str, str] = {}
        if problem := system_calls.problem():
            impossible |= dict.fromkeys(DiskFaults.actions, f"is unavailable: {problem}")
        # If all nodes use the same peer addresses, only the kernel knows which node opened a connection.
        if not sockets.is_possible() and server.shares_addresses:
            why = "requires Linux if all nodes get the same address list. Use {peers}."
            impossible |= dict.fromkeys(NetworkFaults.actions, why)
        super().__init__(server, file.parent, impossible)
        self._data = data
        self._network = NetworkChoice(server, file.parent)
        self._carries_messages |= not self._network.why_proxy

    def open(self, cleanup: ExitStack) -> None:  # noqa: ARG002
        click.echo(self._network)

    def start(self, count: int) -> ServerCluster:
        return local_cluster(self._server, self._home, count, self._data / os.urandom(4).hex(), self._network)


class ServerPods(DescribedServer):
    """Runs the nodes as pods, with an image built from the server's directory."""

    def __init__(self, file: Path, release: Release, registry: str) -> None:
        super().__init__(read_server(file, runs_here=False), file.parent, {})
        self._release = release
        self._registry = registry

    def open(self, cleanup: ExitStack) -> None:  # noqa: ARG002
        """Say where the pods will run, and build their image."""
        settings = read_settings(self._home / self._server.manifest) if self._server.manifest else ({}, {})
        registry = find_registry(self._release.context, self._registry)
        announce_target(self._release, f"StatefulSet {generated_objects.NAME}")
        self._pod = PodBasics(provide(self._server, self._home, registry), registry.lab_image, *settings)

    def start(self, count: int) -> ServerCluster:
        click.echo(f"Starting {count} pods with the image {self._pod.image}")
        return PodCluster(self._server, count, self._pod, self._release)
