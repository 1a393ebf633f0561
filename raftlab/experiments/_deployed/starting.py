"""Wait for the nodes' pods. `start_timeout_s` counts from the start of a node's container.

Scheduling and pulling an image take their own time, and so does a StatefulSet that starts one pod after another.
"""

import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from raft_zmq.errors import RaftLabError
from raftlab.checker.times import to_unix_s
from raftlab.checker.words import shortened
from raftlab.experiments._deployed.applying import Applied
from raftlab.foreign._manifests import field_of
from raftlab.foreign.contract import RunningServer
from raftlab.foreign.node_pods import pods_by_node
from raftlab.foreign.trial import LINE_MAX, LINES
from raftlab.remote._diagnosis.objects import name_of
from raftlab.remote._diagnosis.watching import DeploymentError, PodsError
from raftlab.remote._pod_logs import read_log
from raftlab.remote.pod_states import START_S


class Unready(NamedTuple):
    """A container that is running, but not ready."""

    running_s: float
    pod: str
    container: str


def start_nodes(applied: Applied, server: RunningServer, count: int) -> None:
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

            slowest = max(_unready(applied, server), default=Unready(0.0, "", ""))
            wait, timeout_s = applied.wait_for_nodes, server.start_timeout_s - slowest.running_s
            if timeout_s <= 0:
                raise RaftLabError(_explain(applied, slowest, error)) from None


def _unready(applied: Applied, server: RunningServer) -> Iterator[Unready]:
    for pod, *_ in pods_by_node(applied.release, server).values():
        for status in pod["status"].get("containerStatuses", ()):
            started = field_of(status, "state", "running", "startedAt")
            if started and not status["ready"]:
                yield Unready(time.time() - to_unix_s(started), name_of(pod), status["name"])


def _explain(applied: Applied, slowest: Unready, error: PodsError) -> str:
    log, _ = read_log(applied.release, slowest.pod, slowest.container, f"--tail={LINES}")
    lines = "".join(f"\n    {shortened(line, LINE_MAX)}" for line in log.splitlines())

    problem = (
        f"{slowest.pod} has been running for {slowest.running_s:.0f} s, but is not ready. If it needs more time, "
        "increase `start_timeout_s` in the server file."
    )
    causes = [error.findings[0].sentence()] if isinstance(error, DeploymentError) else []
    return "\n".join([problem, *causes, f"It printed:{lines}" if lines else "It printed nothing."])
