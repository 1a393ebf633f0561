"""Find out how the nodes of a release stand, and why some do not run."""

import re
import shlex
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from msgspec.structs import replace

from raftlab.clusters.evidence.containers import Container, list_containers
from raftlab.clusters.evidence.stretches import event_in
from raftlab.clusters.evidence.survey import RESPONSE_S, standing_in
from raftlab.clusters.kubernetes.diagnosis.finding import Finding
from raftlab.clusters.kubernetes.objects import Object, name_of
from raftlab.clusters.kubernetes.release import Release
from raftlab.verdict.parsers.standing import Standing

# It runs in the node's container, because /status is served only on loopback.
_PRINT_STATUS = f"""
import socket
connection = socket.create_connection(("127.0.0.1", 8080), {RESPONSE_S})
connection.sendall(b"GET /status HTTP/1.0\\r\\n\\r\\n")
print(connection.makefile().read().partition("\\n\\n")[2])
"""
# Other errors of `kubectl exec`, such as a missing permission, say nothing about the node.
_NODE_IS_SILENT = re.compile(
    "exit code|container not found|NotFound|CONTAINER_EXITED|a (stopped|paused) |no response within"
)


def ask_nodes(release: Release, pods: list[Object]) -> list[Standing]:
    """Return the standing of each node among these pods that could be asked, or for which Kubernetes says why not."""
    nodes = [container for container in list_containers(pods, with_client=False) if container.role == "node"]
    with ThreadPoolExecutor() as pool:
        return list(filter(None, pool.map(partial(_ask, release), nodes)))


def _ask(release: Release, node: Container) -> Standing | None:
    if node.state != "running":
        return Standing(node=node.pod, state="down", reason=f"Kubernetes reports {node.state}.")

    program = ("python", "-IS", "-c", _PRINT_STATUS)
    response, error = release.capture("exec", node.pod, f"--container={node.name}", "--", *program)
    if error and node.is_on_unready_machine:  # the node may still run, and reach its peers
        return Standing(node=node.pod, state="unknown", reason="Its machine is not ready.")
    if error and not _NODE_IS_SILENT.search(error):
        return None
    return standing_in(response) or Standing(node=node.pod, state="unresponsive")


def with_diagnosis(release: Release, node: Standing, findings: Sequence[Finding]) -> Standing:
    """Add why the node does not run or respond, and the command that shows more."""
    if node.state == "running":
        return node

    finding = next((found for found in findings if found.target == f"pod/{node.node}"), None)
    arguments = finding.arguments if finding else ("describe", "pod", node.node)
    fix = f"Look at {node.node}", shlex.join([*release.command, *arguments])
    return replace(node, fix=fix, reason=_reason(finding) if finding else node.reason)


def _reason(finding: Finding) -> str:
    """Describe a finding without the pod's name, so that nodes can share it. The checker explains their events."""
    other_lines = tuple(line for line in finding.log if not event_in(line))
    return re.sub(f" {re.escape(finding.target)}[,:]", "", replace(finding, log=other_lines).sentence())


def without_pods(
    release: Release, nodes: Object, pods: list[Object], standings: list[Standing], findings: Sequence[Finding] = ()
) -> Iterator[Standing]:
    """The members that have no pod. `nodes` is their StatefulSet."""
    name, replicas = name_of(nodes), nodes["spec"].get("replicas", 1)
    wanted = _wanted_replicas(nodes, standings)
    rejection = next((found.sentence() for found in findings if found.target == f"statefulset/{name}"), "")

    if replicas < wanted:
        reason = f"The StatefulSet {name} is scaled to {replicas}."
        purpose, arguments = "Start the missing pods", ["scale", f"statefulset/{name}", f"--replicas={wanted}"]
    else:
        reason = rejection or "The pod does not exist."
        purpose, arguments = "Find out why pods are missing", ["describe", f"statefulset/{name}"]

    fix = purpose, shlex.join([*release.command, *arguments])
    for pod in (f"{name}-{number}" for number in range(wanted)):
        if pod not in map(name_of, pods):
            yield Standing(node=pod, state="down", reason=reason, fix=fix)


def _wanted_replicas(nodes: Object, standings: list[Standing]) -> int:
    """The number of pods that all members need. If no node knows the members, it is the chart's value."""
    informed = [node for node in standings if node.voters]
    members = max(informed, key=lambda node: node.term).members if informed else set()
    ordinals = (member.removeprefix(f"{name_of(nodes)}-") for member in members)

    in_chart = int(nodes["metadata"].get("annotations", {}).get("raft-zmq/replicas", 0))
    return max((int(ordinal) + 1 for ordinal in ordinals if ordinal.isdecimal()), default=in_chart)
