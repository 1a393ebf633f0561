"""Delete pods of a release, and keep their logs."""

import time
from collections.abc import Sequence
from typing import ClassVar

from raft_zmq.errors import RaftLabError
from raft_zmq.waiting import wait
from raftlab.clusters.evidence.node_logs import NodeLogs
from raftlab.clusters.kubernetes.objects import Object, name_of
from raftlab.clusters.kubernetes.pod_states import POLL_S
from raftlab.clusters.kubernetes.pods import node_pods
from raftlab.clusters.kubernetes.release import TIMEOUT_S, Release
from raftlab.experiments.plan.targets import Effect, TargetedFault
from raftlab.verdict.words import listed


class PodDeletion:
    """The injector of `delete_pod`."""

    actions: ClassVar[frozenset[str]] = frozenset({"delete_pod"})

    def __init__(self, release: Release, logs: NodeLogs) -> None:
        self._release = release
        self._logs = logs

    def begin(self, fault: TargetedFault) -> str:
        """Delete the fault's pods, and return once they are gone."""
        began_s = time.monotonic()
        try:
            uids = {pod["metadata"]["uid"] for pod in node_pods(self._release) if name_of(pod) in fault.nodes}
            self._logs.read(fault.nodes)
            fault.at_s += time.monotonic() - began_s  # until now, the pods were undisturbed
            self._delete(fault.nodes, uids)
        except RaftLabError as error:
            return str(error)
        return ""

    def end(self, fault: TargetedFault) -> Effect:  # noqa: ARG002
        """Do nothing, because the StatefulSet recreates the pods."""
        return Effect()

    def _delete(self, names: Sequence[str], uids: set[str]) -> None:
        """Delete the pods, save their last lines, and poll until these UIDs are gone.

        Raises RaftLabError. kubectl's exit code proves nothing, and it can wait forever for a pod whose successor has
        the same name.
        """

        def remaining() -> list[Object]:
            return [pod for pod in node_pods(self._release) if pod["metadata"]["uid"] in uids]

        said = self._release.kubectl("delete", "pod", *names, "--wait=false")
        self._logs.read_until_stopped(names)
        if untouched := [name_of(pod) for pod in remaining() if "deletionTimestamp" not in pod["metadata"]]:
            raise RaftLabError(f"kubectl did not delete {listed(untouched)}: {said.strip() or 'no output'}")
        if not wait(lambda: not remaining(), TIMEOUT_S, POLL_S):
            raise RaftLabError(f"Kubernetes did not remove {listed(names)} within {TIMEOUT_S:g} s.")
