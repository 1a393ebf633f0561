"""Run probe.py in a temporary pod beside a release's nodes, without changing the release."""

import contextlib
import secrets
import shlex
import time
from collections.abc import Callable
from pathlib import Path

import click
import msgspec

from raft_zmq.errors import RaftLabError, SettingsError
from raftlab.clusters.evidence.containers import NODE_CONTAINER, runs_node
from raftlab.clusters.evidence.pod_survey import ask_nodes
from raftlab.clusters.evidence.settling import ROLLOUT_S
from raftlab.clusters.kubernetes import helm
from raftlab.clusters.kubernetes.diagnosis.machines import UNREADY_MACHINE
from raftlab.clusters.kubernetes.diagnosis.watching import DeploymentError, PodsError
from raftlab.clusters.kubernetes.objects import Object, is_on_unready_machine, name_of, statuses_of
from raftlab.clusters.kubernetes.pod_logs import log_text
from raftlab.clusters.kubernetes.pod_states import wait_until_exited
from raftlab.clusters.kubernetes.pods import (
    client_image,
    container_of,
    create_pod,
    find_nodes,
    node_pods,
    pick_fields,
    pod_beside,
    settings_of,
)
from raftlab.clusters.kubernetes.release import Release
from raftlab.clusters.kubernetes.release_diagnosis import service_of, wait_for_nodes
from raftlab.verdict.parsers.evidence_file import Period
from raftlab.verdict.words import utc

PROGRAM = Path(__file__).with_name("probe.py")
POD_S = 180
_REMOVE_KEYS_S = 30
CONFIG_VOLUME = "config"
CLIENT_PORT = 6000
RESOURCES = {"requests": {"cpu": "10m", "memory": "64Mi"}, "limits": {"cpu": "1", "memory": "128Mi"}}


class ProbeReport(msgspec.Struct):
    """The output of probe.py."""

    period: Period
    history: str = ""


def run_probe(release: Release, name: str, show: Callable[[str], None] = click.echo) -> ProbeReport:
    """Run the check's client in a temporary pod beside the release `name`, and return its report.

    Raises DeploymentError if the deployment cannot work, and SettingsError if the release cannot be checked at all.

    Other errors become the period's problems.
    """
    release = release.named(name)
    nodes = find_nodes(release)
    _check_settings(release, nodes)

    begin = utc(time.time())
    try:
        _wait_for_rollout(release, nodes, show)
        pods = node_pods(release)
        responding = _responding(release, pods)
        _check_environment(release, responding)
        pod = describe_pod(nodes, client_image(release, nodes, list(filter(runs_node, pods))))
        pod["spec"]["affinity"] = _prefer_working_machines(responding)
        return with_missing_members(read_report(_run_pod(release, pod)), nodes)
    except DeploymentError:
        raise
    except RaftLabError as error:
        return ProbeReport(Period(begin=begin, problems=(f"The client did not finish: {error}",)))


def _wait_for_rollout(release: Release, nodes: Object, show: Callable[[str], None]) -> None:
    """Wait until the nodes' rollout is complete, because it would disturb the client.

    A stuck rollout raises PodsError only if no node runs, since those that run may still serve.
    """
    try:
        wait_for_nodes(release, nodes, ROLLOUT_S, show, verifies=False, ends_on=[UNREADY_MACHINE])
    except PodsError:
        reachable = [pod for pod in node_pods(release) if not is_on_unready_machine(pod)]
        statuses = [status for pod in reachable for status in statuses_of(pod)]
        if not any(status["name"] == NODE_CONTAINER and "running" in status["state"] for status in statuses):
            raise


def _responding(release: Release, pods: list[Object]) -> list[Object]:
    names = {node.node for node in ask_nodes(release, pods) if node.state == "running"}
    return [pod for pod in pods if name_of(pod) in names]


def _prefer_working_machines(responding: list[Object]) -> Object:
    """Build an affinity for the machines whose nodes respond.

    For about a minute after a machine has stopped, Kubernetes still assigns pods to it, which never start.
    """
    machines = sorted({pod["spec"]["nodeName"] for pod in responding})

    fields = [{"key": "metadata.name", "operator": "In", "values": [machine]} for machine in machines]
    terms = [{"weight": 100, "preference": {"matchFields": [field]}} for field in fields]
    return {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": terms}}


def with_missing_members(report: ProbeReport, nodes: Object) -> ProbeReport:
    """Add a problem for each pod that should run but has not joined, because the client knows only the members."""
    period = report.period
    if not period.members:
        return report

    wanted = (f"{nodes['metadata']['name']}-{number}" for number in range(nodes["spec"]["replicas"]))
    missing = [f"{pod} should run, but is not a member of the cluster." for pod in wanted if pod not in period.members]
    return ProbeReport(msgspec.structs.replace(period, problems=(*period.problems, *missing)), report.history)


def _check_settings(release: Release, nodes: Object) -> None:
    settings = settings_of(release, nodes)
    helm_command = shlex.join(helm.command(release))

    if settings.get("state_machine"):
        raise SettingsError(
            f"The release {release.name} has a custom state machine, which must not receive the client's key-value "
            f"operations. Check it with `{helm_command} test {release.name}`, and collect its logs with "
            "playbooks/collect_logs.yml."
        )
    if settings.get("log_level") in ("warning", "error"):
        raise SettingsError(
            f"The release {release.name} has the log level {settings['log_level']}, which omits the events that the "
            f"checks need. Set the chart's value raft.log_level=info first. `{helm_command} get values {release.name}` "
            "shows where it is set."
        )


def _check_environment(release: Release, responding: list[Object]) -> None:
    """Raise RaftLabError if the nodes' image selects a custom state machine, which no manifest shows."""
    if not responding:
        return

    node = name_of(responding[0]), f"--container={NODE_CONTAINER}"
    state_machine, _ = release.capture("exec", *node, "--", "printenv", "RAFT_STATE_MACHINE")
    if state_machine.strip():
        raise RaftLabError("A custom state machine must not receive key-value operations. Use `helm test`.")


def describe_pod(nodes: Object, image: str) -> Object:
    """Build the manifest of the pod that runs probe.py with the nodes' settings and keys."""
    name = f"{nodes['metadata']['name']}-check-{secrets.token_hex(4)}"
    node = container_of(nodes)
    arguments = [name, "/history/history.jsonl", f"{service_of(nodes)}:{CLIENT_PORT}"]
    container = {
        **pick_fields(node, "name", "env", "envFrom"),
        "command": ["python", "-c", PROGRAM.read_text(encoding="utf-8"), *arguments],
        "resources": RESOURCES,
        "volumeMounts": [*_config(node["volumeMounts"]), {"name": "history", "mountPath": "/history"}],
    }
    spec = {
        "restartPolicy": "Never",
        "activeDeadlineSeconds": POD_S,
        "terminationGracePeriodSeconds": _REMOVE_KEYS_S,
        "volumes": [*_config(nodes["spec"]["template"]["spec"]["volumes"]), {"name": "history", "emptyDir": {}}],
    }
    return pod_beside(nodes, image, name, container, **spec)


def _config(volumes: list[Object]) -> list[Object]:
    return [volume for volume in volumes if volume["name"] == CONFIG_VOLUME]


def _run_pod(release: Release, pod: Object) -> str:
    """Return the pod's output, and delete the pod. Raises RaftLabError."""
    name = pod["metadata"]["name"]
    try:
        create_pod(release, pod)
        wait_until_exited(release, name, [NODE_CONTAINER], POD_S)
        return log_text(release, name, NODE_CONTAINER)
    finally:
        with contextlib.suppress(RaftLabError):  # keep the original error; the pod has a deadline
            release.kubectl("delete", "pod", name, "--ignore-not-found")


def read_report(output: str) -> ProbeReport:
    last_line = output.strip().rpartition("\n")[2]
    try:
        return msgspec.json.decode(last_line, type=ProbeReport)
    except msgspec.DecodeError:
        raise RaftLabError(output.strip() or "it exited without output.") from None
