"""What the platform for running pods does in addition when the lab has deployed them itself."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from raft_zmq.errors import RaftLabError
from raft_zmq.waiting import wait
from raftlab.base.history import SERVICE
from raftlab.clusters.kubernetes.diagnosis.watching import PodsError, watch
from raftlab.clusters.kubernetes.objects import Object, containers_of, name_of
from raftlab.clusters.kubernetes.pod_logs import log_text
from raftlab.experiments.judging.recovery import Recovery
from raftlab.experiments.plan.experiment_format import Experiment, Step
from raftlab.experiments.plan.targets import TargetedFault
from raftlab.experiments.platform import ServerFailedError
from raftlab.experiments.show import ResultRow
from raftlab.servers.own_deployment.applying import AppliedObjects, only_allowed_fields
from raftlab.servers.own_deployment.rolling_update import RollingUpdate, obstacle, read_workloads
from raftlab.servers.own_deployment.stages import ALL_DELETED, ROLLING_UPDATE, THROUGH_SERVICE
from raftlab.servers.platforms.server_platform import RunningPods
from raftlab.servers.pods.node_pods import current_pods, deployment_of, pods_by_node
from raftlab.servers.pods.running_server import RunningCluster, volumes_of
from raftlab.servers.server_yaml.server_format import RunningServer
from raftlab.servers.smoke_test.first_operations import excerpt
from raftlab.verdict.explaining.finding_text import STALE_BY_DESIGN
from raftlab.verdict.facts import Promises
from raftlab.verdict.findings import LostWrite, NodeCrashed, NotLinearizable, StaleRead
from raftlab.verdict.histories.anomalies import Anomalies
from raftlab.verdict.times import to_unix_s
from raftlab.verdict.words import counted

SERVICE_S = 10.0  # a Service reaches the leader only with some of its connections
POLL_S = 0.5
LOG_LINES = 10_000  # of a crashed container; a dump of all stacks can follow the reason


class _Exit(NamedTuple):
    """How a container has ended. `at_s` is 0 if Kubernetes gives no time."""

    code: int
    at_s: float
    log_arguments: list[str]  # the pod, the container and the options that select its log


class _Container(NamedTuple):
    """A container of a node's current pod."""

    node: str
    pod: Object
    status: Object

    @property
    def key(self) -> tuple[str, str]:
        """The container's identity, which stays the same when it restarts, but not when its pod is replaced."""
        return self.pod["metadata"]["uid"], self.status["name"]

    @property
    def is_running(self) -> bool:
        return "running" in self.status["state"]

    def exit_since(self, restarts: int) -> _Exit | None:
        """The container's latest exit, if it has exited since it ran with this restart count."""
        has_restarted = self.status["restartCount"] > restarts
        end = self.status["lastState" if has_restarted else "state"].get("terminated")
        if not end:
            return None

        previous = ["--previous"] if self.is_running else []
        log = [name_of(self.pod), self.status["name"], f"--tail={LOG_LINES}", *previous]
        return _Exit(end["exitCode"], to_unix_s(end.get("finishedAt") or ""), log)


class DeployedPods(RunningPods):
    """The platform for pods that the lab has deployed from a user's manifests.

    Unlike its base class, it proves that the Service works, notices crashes, and performs the rolling update.
    """

    _update: RollingUpdate | None = None  # set during its stage

    def __init__(self, file: Path, server: RunningServer, applied: AppliedObjects) -> None:
        super().__init__(server=file, context=applied.release.context)
        self._server, self._applied = server, applied
        self.pod_names = [name_of(pod) for pod in self._pods().values()]
        self._restarts: dict[tuple[str, str], int] = {}  # by pod UID and container

    def wait_until_listening(self) -> None:
        """Wait until every node accepts connections on its client port.

        Without a readiness probe, a pod is ready even if its program is about to exit. Raises RaftLabError.
        """
        cluster = self._running_cluster(THROUGH_SERVICE)

        def closed() -> list[str]:
            return [name for name in cluster.names if not cluster.clients.listens(name)]

        is_done = partial(wait, lambda: not closed(), pause_s=POLL_S)
        try:
            with only_allowed_fields(self._applied.release):
                watch(self._applied.release, self._applied.read, is_done, self._server.start_timeout_s)
        except PodsError:
            if self._applied.diagnose():
                raise
            ports = ", ".join(f"{name}:{self._server.port_of(name)}" for name in closed())
            raise RaftLabError(
                f"After {self._server.start_timeout_s:g} s, these ports are still closed: {ports}. Check `port` and "
                "`start_timeout_s` in the server file, and that the program listens on the pod's address instead of "
                "localhost."
            ) from None

    def _running_cluster(self, stage: Experiment) -> RunningCluster:
        """Return the cluster, connecting to it on first use.

        The lab cannot replace these nodes, so all stages share one cluster.
        """
        try:
            self._cluster = self._cluster or self._provide_cluster(replace(stage, nodes=self.nodes))
        except PodsError as error:  # which says nothing about the user's pods
            raise RaftLabError(f"The lab's own pods cannot start. `make lab` builds their image.\n{error}") from None
        assert isinstance(self._cluster, RunningCluster)
        return self._cluster

    def why_no_rolling_update(self) -> str:
        return obstacle(read_workloads(self._applied.release, self._pods().values()))

    def forbids(self, step: Step) -> str:
        """Why the step cannot run on these pods; "" if it can, as the rolling update always does."""
        return "" if step in ROLLING_UPDATE.steps else super().forbids(step)

    def prepare(self, experiment: Experiment, seed: int, folder: Path) -> None:
        self._update = None
        self._note_running_containers()
        if experiment.name == ALL_DELETED.name and self._server.in_memory:
            cluster = self._running_cluster(experiment)
            cluster.delete(cluster.names, with_volumes=False)
            if problem := cluster.wait_for(cluster.names):
                raise RaftLabError(problem)

        try:
            super().prepare(experiment, seed, folder)
        except RaftLabError as error:
            self._raise_crash(error)
            raise
        self._note_running_containers()

        if experiment.name == ROLLING_UPDATE.name:
            cluster = self._running_cluster(experiment)
            self._update = RollingUpdate(cluster, self._applied.release, self._server, self.now_s)
            self.injectors = (self._update,)

    def end(self, fault: TargetedFault) -> None:
        """Record a rolling update as one restart for each node, so that the timeline shows when each was away."""
        super().end(fault)
        if self._update and self._update.away:
            self.faults = [
                replace(fault, nodes=(node,), at_s=begin_s, end_s=min(end_s, fault.end_s), acted_s=(begin_s, begin_s))
                for node, (begin_s, end_s) in self._update.away.items()
            ]

    def promises(self) -> Promises:
        return Promises(lost_writes=True) if self._update and self._server.in_memory else super().promises()

    def _note_running_containers(self) -> None:
        running = [container for container in self._containers() if container.is_running]
        self._restarts = {container.key: container.status["restartCount"] for container in running}

    def _raise_crash(self, error: RaftLabError) -> None:
        """Raise ServerFailedError in place of `error` if a node has crashed.

        A mistake in the server file can explain a failed smoke test, but not a node that crashes.
        """
        for name, end in self._exits().items():
            if end.code and not isinstance(error, ServerFailedError):
                crash = NodeCrashed(name, end.code, tuple(self._last_output(name)))
                raise ServerFailedError(crash, f"Besides: {error}") from None

    def _last_output(self, name: str) -> list[str]:
        """What the node printed before it crashed, or else the end of its collected log.

        Kubernetes restarts a crashed container, so the collected log ends with the new start instead of the crash.
        """
        with suppress(RaftLabError):  # Kubernetes may no longer have the crashed container's log
            if crash := self._exits().get(name):
                output = log_text(self._applied.release, *crash.log_arguments)
                return excerpt(output.splitlines())
        return super()._last_output(name)

    def _pods(self) -> dict[str, Object]:
        return current_pods(self._applied.release, self._server)

    def _containers(self) -> Iterator[_Container]:
        for name, pod in self._pods().items():
            for status in pod["status"].get("containerStatuses", ()):
                yield _Container(name, pod, status)

    def _exits(self) -> dict[str, _Exit]:
        """The nodes that worked when the stage began, and have exited since. A new pod may exit until DNS knows it."""
        exits = {}
        for container in self._containers():
            was_running = container.key in self._restarts
            if was_running and (end := container.exit_since(self._restarts[container.key])):
                exits[container.node] = end
        return exits

    def stop_clients(self) -> None:
        needs_service = self.experiment.name == THROUGH_SERVICE.name and self._server.service
        if needs_service:
            wait(lambda: not self._missing_at_service(), SERVICE_S, POLL_S)

        super().stop_clients()
        if exits := self._exits():
            self._crashes = {name: end.code for name, end in exits.items()}
            self._exited_s = {name: end.at_s for name, end in exits.items() if end.at_s}
            self._recovery = self._deployment.check_recovery(self._responses())
        elif needs_service and self._recovery.status == "passed" and self._only_service_fails():
            missing = " or ".join(self._missing_at_service())
            self._recovery = Recovery(
                "inconclusive",
                f"the pods work, but no {missing} succeeded through the Service {self._server.service}. Check "
                "`service` in the server file, and the Service's selector, ports and sessionAffinity",
            )

    def _only_service_fails(self) -> bool:
        """Whether the pods acknowledge enough writes, but some kind of request never succeeded through the Service.

        If the pods acknowledge hardly any writes, the incomplete warm-up is the reason to report.
        """
        writes = sum(1 for _ in self.seen().acknowledged())
        return writes >= self.limits.warm_up_writes and bool(self._missing_at_service())

    def _missing_at_service(self) -> list[str]:
        """The kinds of request that have not yet succeeded through the Service."""
        done = {op.op for op in self.seen().operations if op.result == "ok" and op.node.startswith(SERVICE)}
        return [kind for op, kind in (("put", "write"), ("get", "read")) if op not in done]

    def may_continue_after(self, row: ResultRow) -> bool:
        """Whether the next stage should run although this one did not pass.

        While the cluster works, neither a doubt nor a stale read may hide a lost write in a later stage.
        """
        has_only_doubts = row.status == "inconclusive" and bool(row.folder) and self._recovery.status == "passed"
        return has_only_doubts or self.has_only_stale_reads(row)

    def has_only_stale_reads(self, row: ResultRow) -> bool:
        """Whether the stage failed, but left the cluster intact."""
        return _are_stale_reads(row.findings) and self._recovery.status == "passed"

    def measurements(self, row: ResultRow) -> list[str]:
        """What a stage has shown besides its result."""
        if not (self._update and row.folder and self.histories):
            return []

        lost = Anomalies(self.histories, allows_stale_reads=True).lost_writes() if self._server.in_memory else ()
        losses = [f"{counted(len(lost), 'key')} lost acknowledged writes, which `in_memory` allows."] if lost else []
        return [*self._update.describe(self.histories.operations), *losses]

    def causes(self, row: ResultRow) -> list[str]:
        """What Kubernetes knows about a stage that did not pass."""
        nodes = pods_by_node(self._applied.release, self._server)
        names = {f"pod/{name_of(pod)}" for pods in nodes.values() for pod in pods}
        findings = self._applied.diagnose()
        causes = [found.sentence() for found in findings if found.target in names or "pod/" not in found.target][:1]

        has_lost_writes = any(isinstance(finding, LostWrite) for finding in row.findings)
        if has_lost_writes and row.name == ALL_DELETED.name and not self._server.in_memory:
            causes += [about_volumes(pod) for pod in self._pods().values()][:1]
        if self.has_only_stale_reads(row):
            causes.append(STALE_BY_DESIGN)

        # The row names only one result, which may be the lesser problem.
        is_lesser = _are_stale_reads(row.findings) or (row.status == "inconclusive" and row.folder)
        if is_lesser and self._recovery.status != "passed" and self._recovery.detail not in row.why:
            causes.append(f"Besides: {self._recovery.detail}.")
        return causes


def _are_stale_reads(findings: Sequence[object]) -> bool:
    """Whether the findings include a stale read, and nothing else but keys that are not linearizable.

    Stale reads can cause those too.
    """
    return {type(finding) for finding in findings} - {NotLinearizable} == {StaleRead}


def about_volumes(pod: Object) -> str:
    """Why the data may have gone with this pod."""
    persistent = {volume["name"] for volume in pod["spec"].get("volumes", ()) if "persistentVolumeClaim" in volume}
    mounts = [mount for container in containers_of(pod) for mount in container.get("volumeMounts", ())]
    if paths := [mount["mountPath"] for mount in mounts if mount["name"] in persistent]:
        return (
            f"Only files in {' and '.join(paths)} outlive a pod. Check that the program saves its term, vote and log "
            "there before it replies, and loads them when it starts."
        )

    claims = "a PersistentVolumeClaim for each Deployment" if deployment_of(pod) else "volumeClaimTemplates"
    fix = "Mount its claim" if volumes_of(pod) else f"Add {claims}, and mount the claim"
    return (
        f"The nodes mount no persistent volume, so a deleted pod loses its data. {fix} where the program keeps its "
        "files. If it keeps nothing on disk by design, add `in_memory: true` to the server file."
    )
