"""Wait for the nodes' pods. `start_timeout_s` counts from the start of a node's container.

Scheduling and pulling an image take their own time, and so does a StatefulSet that starts one pod after another.
"""

import time
from collections.abc import Callable, Iterator

from raft_zmq.errors import RaftLabError
from raftlab.clusters.kubernetes.diagnosis.watching import PodsError
from raftlab.clusters.kubernetes.objects import field_of
from raftlab.clusters.kubernetes.pod_states import START_S
from raftlab.servers.own_deployment.applying import AppliedObjects
from raftlab.servers.pods.node_pods import pods_by_node
from raftlab.servers.server_yaml.server_format import RunningServer
from raftlab.verdict.times import to_unix_s


def start_nodes(applied: AppliedObjects, server: RunningServer, count: int) -> None:
    """Apply the manifests, and wait until all nodes are ready. Raises RaftLabError."""
    until_s = time.monotonic() + max(START_S, count * server.start_timeout_s)
    wait: Callable[[str, int, float], None] = applied.start_nodes
    timeout_s = server.start_timeout_s

    while True:
        began_s = time.monotonic()
        try:
            return wait(server.pods, count, timeout_s)
        except PodsError as error:
            has_timed_out = time.monotonic() - began_s >= timeout_s
            if not has_timed_out or time.monotonic() > until_s:
                raise

            wait = applied.wait_for_nodes
            timeout_s = server.start_timeout_s - max(_unready_s(applied, server), default=0.0)
            if timeout_s <= 0:
                raise RaftLabError(
                    f"A node is not ready {server.start_timeout_s:g} s after its start. If it needs more time, "
                    f"increase `start_timeout_s` in the server file.\n{error}"
                ) from None


def _unready_s(applied: AppliedObjects, server: RunningServer) -> Iterator[float]:
    """The time since the start of each container that is not ready. A restart does not reset it."""
    for pod, *_ in pods_by_node(applied.release, server).values():
        for status in pod["status"].get("containerStatuses", ()):
            current_run = field_of(status, "state", "running", "startedAt")
            started = pod["status"]["startTime"] if status["restartCount"] else current_run
            if started and not status["ready"]:
                yield time.time() - to_unix_s(started)
