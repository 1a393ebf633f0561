"""Wait for pods, and explain why they do not start."""

import json
import time
from typing import Any

import click

from raft_zmq.errors import RaftLabError
from raftlab.remote.release import Release

Pod = dict[str, Any]

POLL_S = 0.5
START_S = 300.0  # for large images, and for clusters that add machines on demand
PLACE_S = 45.0  # by then, Kubernetes must have created all pods, and has usually scheduled them
STARTING = ("ContainerCreating", "PodInitializing")
LINES = 8  # of an exited container's log


class PodsError(RaftLabError):
    """Kubernetes cannot run these pods right now. Other pods, or a later attempt, may succeed."""


def wait_until_ready(release: Release, selection: str, count: int = 1) -> list[Pod]:
    """Wait until `count` pods that match this kubectl option are ready. Raises PodsError with the reason."""
    began_s = time.monotonic()
    waiting = ""
    while True:
        pods = _get(release, selection)
        if len(pods) == count and all(map(_is_ready, pods)):
            return pods
        passed_s = time.monotonic() - began_s
        problem = next(filter(None, (_problem(release, pod) for pod in pods)), "")
        if not problem and len(pods) < count and passed_s > PLACE_S:
            problem = _missing(release)
        if not problem and passed_s > START_S:
            problem = _unscheduled(pods) or f"The pods did not start within {START_S:g} s. Check `kubectl events`."
        if problem:
            raise PodsError(problem)
        if not waiting and passed_s > PLACE_S and (waiting := _unscheduled(pods)):
            click.echo(f"{waiting} Waiting up to {START_S:g} s, because some clusters add machines on demand …")
        time.sleep(POLL_S)


def why_not_ready(release: Release, selection: str, count: int) -> str:
    """The reason Kubernetes gives for not running `count` pods; "" if it gives none."""
    pods = _get(release, selection)
    problem = next(filter(None, (_problem(release, pod) for pod in pods)), "") or _unscheduled(pods)
    return problem or (_missing(release) if len(pods) < count else "")


def named(pod: str) -> str:
    """The kubectl option that selects a single pod."""
    return f"--field-selector=metadata.name={pod}"


def _get(release: Release, selection: str) -> list[Pod]:
    pods: list[Pod] = json.loads(release.kubectl("get", "pods", selection, "--output=json"))["items"]
    return pods


def _is_ready(pod: Pod) -> bool:
    return any(
        condition["type"] == "Ready" and condition["status"] == "True"
        for condition in pod["status"].get("conditions", ())
    )


def _problem(release: Release, pod: Pod) -> str:
    """Why one of the pod's containers cannot run; "" if it may start soon."""
    name, status = pod["metadata"]["name"], pod["status"]
    for container in (*status.get("initContainerStatuses", ()), *status.get("containerStatuses", ())):
        state = container["state"].get("waiting") or container["state"].get("terminated") or {}
        if state.get("reason", STARTING[0]) in STARTING or state.get("exitCode") == 0:
            continue
        lines = release.kubectl("logs", name, f"--container={container['name']}", f"--tail={LINES}", accept=1)
        said = "".join(f"\n    {line}" for line in lines.splitlines())
        why = state.get("message") or f"exit code {state.get('exitCode')}"
        return f"{name} cannot start: {state['reason']}: {why}{said}"
    return ""


def _unscheduled(pods: list[Pod]) -> str:
    """Why one of the pods cannot be scheduled."""
    for pod in pods:
        for condition in pod["status"].get("conditions", ()):
            if condition.get("reason") == "Unschedulable":  # Kubernetes soon retries after other errors
                return f"{pod['metadata']['name']} cannot start: {condition.get('message')}"
    return ""


def _missing(release: Release) -> str:
    """Why Kubernetes is not creating pods, such as an exceeded quota."""
    events = json.loads(release.kubectl("get", "events", "--field-selector=reason=FailedCreate", "--output=json"))
    messages = [event["message"] for event in events["items"]]
    return f"Kubernetes did not create all pods: {messages[-1]}" if messages else ""
