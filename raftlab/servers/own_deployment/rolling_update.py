"""Replace the nodes' pods with `kubectl rollout restart`, so that the user's readiness probe sets the pace."""

import json
import math
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from itertools import pairwise
from typing import ClassVar, NamedTuple

from raftlab.base.history import Operation
from raftlab.clusters.evidence.allowed import allowed_fields
from raftlab.clusters.kubernetes.objects import Object, field_of, is_ready
from raftlab.clusters.kubernetes.release import Release
from raftlab.experiments.plan.targets import Effect, TargetedFault
from raftlab.servers.pods.node_pods import current_pods, is_terminating, pods_by_node, uids_of, workload_of
from raftlab.servers.pods.running_server import RunningCluster
from raftlab.servers.server_yaml.server_format import RunningServer
from raftlab.verdict.words import listed

POLL_S = 0.3
NOTICE_S = 2.0  # the lab can take this long to notice that a node is back
REPLACE_S = 30.0  # for Kubernetes to create a pod, beyond the time that the node takes to stop and to start
REJOINED = "succeeds only after the node has rejoined the cluster"


class Span(NamedTuple):
    """An interval on the clients' clock."""

    begin_s: float
    end_s: float

    @property
    def length_s(self) -> float:
        return self.end_s - self.begin_s


class RollingUpdate:
    """The injector of the stage. It updates one workload at a time, as a careful operator would."""

    actions: ClassVar[frozenset[str]] = frozenset({"restart"})

    def __init__(
        self, cluster: RunningCluster, release: Release, server: RunningServer, now_s: Callable[[], float]
    ) -> None:
        self._cluster, self._release, self._server, self._now_s = cluster, release, server, now_s
        self._old = current_pods(release, server)
        self._effect = Effect(what="`kubectl rollout restart` replaced every pod")

        self.began_s = math.inf
        self.away: dict[str, Span] = {}  # from the end of a node's old pod to the first response of its new one
        self._moved_s: dict[str, float] = {}  # when the node's clients got the new address

    def begin(self, fault: TargetedFault) -> str:
        """Perform the rolling update, and return once it has finished or is stuck."""
        self.began_s = fault.at_s
        self._cluster.clients.watch_nodes()

        for name, workload in read_workloads(self._release, self._old.values()).items():
            self._release.kubectl("rollout", "restart", name)
            if problem := self._wait_for_rollout(name, workload):
                self._effect = Effect("unknown", problem)
                return ""

        until_s = self._now_s() + self._server.start_timeout_s
        while any(span.end_s == math.inf for span in self.away.values()) and self._now_s() < until_s:
            self._observe()
        return ""

    def end(self, fault: TargetedFault) -> Effect:  # noqa: ARG002
        return self._effect

    def _wait_for_rollout(self, name: str, workload: Object) -> str:
        """Wait for as long as pods keep being replaced. Returns why the rollout is stuck, or ""."""
        timeout_s = self._timeout_s(workload)
        waiting = {node for node, pod in self._old.items() if workload_of(pod) == name}
        until_s = self._now_s() + timeout_s

        while waiting:
            if replaced := waiting & self._observe():
                waiting -= replaced
                until_s = self._now_s() + timeout_s
            elif self._now_s() > until_s:
                stuck = sorted(waiting & self.away.keys() or waiting)
                return f"the rollout of {name} is stuck: {listed(stuck)} had no ready new pod after {timeout_s:g} s"

        complete_s = self._now_s() + _min_ready_s(workload)
        while self._now_s() < complete_s:
            self._observe()
        return ""

    def _timeout_s(self, workload: Object) -> float:
        """How long the replacement of one pod may take."""
        stop_s: float = field_of(workload, "spec", "template", "spec", "terminationGracePeriodSeconds") or 0
        return stop_s + REPLACE_S + self._server.start_timeout_s + _min_ready_s(workload)

    def _observe(self) -> set[str]:
        """Note which nodes are away, and let the clients follow the pods. Returns the nodes that are replaced."""
        time.sleep(POLL_S)
        found = pods_by_node(self._release, self._server)
        responded_s = self._cluster.clients.answered()

        replaced = set()
        for node, old in self._old.items():
            pods = found.get(node, [])
            self._observe_node(node, pods[0] if pods else None, responded_s.get(node, 0.0))
            if pods and is_ready(pods[0]) and uids_of(pods).isdisjoint(uids_of([old])):
                replaced.add(node)
        return replaced

    def _observe_node(self, node: str, pod: Object | None, responded_s: float) -> None:
        is_old = pod is not None and uids_of([pod]) == uids_of([self._old[node]])
        if pod and is_old and not is_terminating(pod):
            return

        span = self.away.setdefault(node, Span(self._now_s(), math.inf))
        if node not in self._moved_s:  # a terminating pod may still work
            self.away[node] = span._replace(begin_s=max(span.begin_s, responded_s))
        elif span.end_s == math.inf and responded_s > self._moved_s[node]:
            self.away[node] = span._replace(end_s=responded_s)

        if pod and not is_old and self._cluster.follow(node, pod):
            self._moved_s.setdefault(node, self._now_s())

    def describe(self, operations: Sequence[Operation]) -> list[str]:
        """The longest outage, and what set the pace of the update."""
        outage = longest_outage(operations, self.began_s)
        if not outage:
            return []

        probe = describe_probe(next(iter(self._old.values())))
        said = f"Longest outage: {outage.length_s:.1f} s without an acknowledged write."
        if outage.end_s not in _acknowledged_s(operations):
            said += " It had not ended when the clients stopped."

        nodes = without_quorum(self.away, outage, len(self._old))
        if not nodes:
            return [f"{said} The pods have {f'a {probe}' if probe else 'no readinessProbe'}."]

        lost = f"{said} The quorum was lost, because {listed(nodes)} were restarting at the same time."
        if probe:
            return [lost, f"The {probe} succeeds too early. Use one that {REJOINED}, or set minReadySeconds."]
        return [lost, f"Without a readinessProbe, Kubernetes does not wait for a node. Add one that {REJOINED}."]


def _min_ready_s(workload: Object) -> float:
    return float(field_of(workload, "spec", "minReadySeconds") or 0)


def read_workloads(release: Release, pods: Collection[Object]) -> dict[str, Object]:
    """The StatefulSet or the Deployments of these pods, by names such as statefulset/raft."""
    names = sorted({workload_of(pod) for pod in pods})
    return {name: json.loads(release.kubectl("get", name, "--output=json")) for name in names}


def obstacle(workloads: Mapping[str, Object]) -> str:
    """Why `kubectl rollout restart` would not replace every pod; "" if it would."""
    for name, workload in workloads.items():
        strategy = field_of(workload, "spec", "updateStrategy")
        if field_of(strategy, "type") == "OnDelete":
            return f"{name} has the updateStrategy OnDelete, so Kubernetes replaces no pod"
        if field_of(strategy, "rollingUpdate", "partition"):
            return f"{name} has an updateStrategy with a partition, so Kubernetes does not replace every pod"
    return ""


def longest_outage(operations: Sequence[Operation], since_s: float) -> Span | None:
    """The longest wait for an acknowledged write. One that has not ended counts for as long as the clients tried."""
    moments_s = [since_s, *sorted(at_s for at_s in _acknowledged_s(operations) if at_s > since_s)]
    last_attempt_s = max((write.call / 1e9 for write in operations if write.is_write), default=since_s)
    if last_attempt_s > moments_s[-1]:
        moments_s.append(last_attempt_s)

    gaps = (Span(*pair) for pair in pairwise(moments_s))
    return max(gaps, key=lambda gap: gap.length_s, default=None)


def _acknowledged_s(operations: Sequence[Operation]) -> list[float]:
    return [write.end / 1e9 for write in operations if write.is_write and write.result == "ok"]


def without_quorum(away: Mapping[str, Span], outage: Span, count: int) -> list[str]:
    """The nodes that were away together during the outage, if the others of the `count` nodes were no majority."""
    for begin_s in sorted(max(span.begin_s, outage.begin_s) for span in away.values()):
        end_s = begin_s + NOTICE_S
        nodes = [node for node, span in away.items() if span.begin_s <= begin_s and end_s <= span.end_s]
        if end_s <= outage.end_s and 2 * len(nodes) >= count:
            return sorted(nodes)
    return []


def describe_probe(pod: Object) -> str:
    """Describe the pod's readiness probe, as in "readinessProbe (httpGet, port 8080)"; "" if it has none.

    Its command or URL is left out, because it may hold a password.
    """
    for container in allowed_fields({**pod, "kind": "Pod"})["spec"]["containers"]:
        if (probe := container.get("readinessProbe")) is not None:
            handlers = [f" ({kind}, port {port})" for kind in probe if (port := field_of(probe, kind, "port"))]
            return "".join(["readinessProbe", *handlers])
    return ""
