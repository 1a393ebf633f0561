"""Wait for pods, and explain why they do not start."""

import json
from collections.abc import Collection
from functools import partial

from raft_zmq.waiting import wait
from raftlab.clusters.kubernetes.diagnosis import diagnose
from raftlab.clusters.kubernetes.diagnosis.reading import read_objects
from raftlab.clusters.kubernetes.diagnosis.watching import PodsError, watch
from raftlab.clusters.kubernetes.objects import Object, is_ready, statuses_of
from raftlab.clusters.kubernetes.release import Release

Pod = Object

POLL_S = 0.5
START_S = 300.0  # for large images, and for clusters that add machines on demand
PLACE_S = 45.0  # by then, Kubernetes must have created all pods, and has usually scheduled them
_SIDECAR_S = 30.0  # for the other containers to follow one that has failed


def wait_until_ready(release: Release, selection: str, count: int = 1) -> list[Pod]:
    """Wait until `count` pods that match this kubectl option are ready. Raises PodsError with the reason."""
    pods: list[Pod] = []

    def are_ready() -> bool:
        pods[:] = get_pods(release, selection)
        return len(pods) == count and all(map(is_ready, pods))

    watch(release, partial(read_objects, release, selection), partial(wait, are_ready, pause_s=POLL_S), START_S)
    return pods


def wait_until_exited(release: Release, name: str, containers: Collection[str], timeout_s: float) -> int:
    """Wait until these containers of the pod `name` have exited, and return their highest exit code.

    Other containers are ignored, because an injected one may never exit. Raises PodsError.
    """
    codes: list[int] = []

    def has_exited() -> bool:
        pods = get_pods(release, named(name))
        statuses = [status for pod in pods for status in statuses_of(pod) if status["name"] in containers]
        codes[:] = [each["state"]["terminated"]["exitCode"] for each in statuses if "terminated" in each["state"]]
        return 0 < len(codes) == len(statuses)

    read = partial(read_objects, release, named(name))
    try:  # in silence, because the caller prints the pod's log
        watch(release, read, partial(wait, has_exited, pause_s=POLL_S), timeout_s, show=lambda _: None)
    except PodsError:
        has_exited()  # the diagnosis also reports a container that has failed, which is a result here
        if not any(codes) or not wait(has_exited, _SIDECAR_S, POLL_S):
            raise
    return max(codes)


def why_not_ready(release: Release, selection: str, count: int) -> str:
    """The reason Kubernetes gives for not running `count` pods; "" if it gives none."""
    objects = read_objects(release, selection)
    findings = diagnose(objects) if sum(map(is_ready, objects.pods)) < count else []
    return findings[0].sentence() if findings else ""


def named(pod: str) -> str:
    """The kubectl option that selects a single pod."""
    return f"--field-selector=metadata.name={pod}"


def get_pods(release: Release, selection: str) -> list[Pod]:
    listed = release.proxy.pods(selection) if release.proxy else None
    pods: list[Pod] = json.loads(listed or release.kubectl("get", "pods", selection, "--output=json"))["items"]
    return pods
