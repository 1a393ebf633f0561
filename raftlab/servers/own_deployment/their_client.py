"""Run the user's own client pods. The lab cannot know what they expect, so an error is not a proof."""

from collections.abc import Iterator

from raft_zmq.waiting import wait
from raftlab.clusters.kubernetes.diagnosis.finding import target_of
from raftlab.clusters.kubernetes.objects import Object, field_of, labels_of, name_of
from raftlab.clusters.kubernetes.pod_states import get_pods
from raftlab.experiments.show import ResultRow
from raftlab.servers.own_deployment.applying import THEIRS, AppliedObjects

STEP = "your-client"
CLIENT_S = 30.0
POLL_S = 1.0


def run_client(applied: AppliedObjects) -> ResultRow | str:
    """Start the user's client pods, and wait for them. Returns their result, or a sentence on why there is none."""
    if not applied.clients:
        return "your client: the manifests have no client Pod or Job"

    applied.start_clients()
    wait(lambda: all(_has_ended(*group) for group in _pods_by_client(applied)), CLIENT_S, POLL_S)

    groups = list(_pods_by_client(applied))
    unfinished = {target_of(client): pods for client, pods in groups if not _has_succeeded(client, pods)}
    succeeded = ", ".join(name for name in map(target_of, applied.clients) if name not in unfinished)
    if not unfinished:
        return ResultRow(STEP, "passed", f"{succeeded} exited with code 0.")

    targets = {target_of(pod) for pods in unfinished.values() for pod in pods}
    problems = [found.sentence() for found in applied.diagnose() if found.target in targets]
    failed = ", ".join(name for name, pods in unfinished.items() if "Failed" in _phases(pods))
    if problems or failed:
        return ResultRow(STEP, "inconclusive", problems[0] if problems else f"{failed} failed. Read its log.")

    running = f"your client: {', '.join(unfinished)} had not finished after {CLIENT_S:g} s, so only its log is saved"
    return f"{running}. {succeeded} exited with code 0" if succeeded else running


def _pods_by_client(applied: AppliedObjects) -> Iterator[tuple[Object, list[Object]]]:
    pods = get_pods(applied.release, THEIRS)
    for client in applied.clients:
        if client["kind"] == "Job":
            yield client, [pod for pod in pods if labels_of(pod).get("job-name") == name_of(client)]
        else:
            yield client, [pod for pod in pods if name_of(pod) == name_of(client)]


def _phases(pods: list[Object]) -> set[str]:
    return {pod["status"].get("phase", "") for pod in pods}


def _has_succeeded(client: Object, pods: list[Object]) -> bool:
    needed = field_of(client, "spec", "completions") or field_of(client, "spec", "parallelism") or 1
    return sum(map(_has_exited_with_0, pods)) >= needed


def _has_exited_with_0(pod: Object) -> bool:
    """Whether all of the pod's containers last exited with code 0.

    With the default restartPolicy, a pod never reaches the phase Succeeded.
    """
    ends = [
        field_of(status, "state", "terminated") or field_of(status, "lastState", "terminated")
        for status in pod["status"].get("containerStatuses", ())
    ]
    return pod["status"].get("phase") == "Succeeded" or {field_of(end, "exitCode") for end in ends} == {0}


def _has_ended(client: Object, pods: list[Object]) -> bool:
    """Whether a client Pod or Job has succeeded, or has failed for good. A Job replaces a pod that has failed."""
    is_final = any(not pod["metadata"].get("ownerReferences") for pod in pods)
    return _has_succeeded(client, pods) or (is_final and "Failed" in _phases(pods))
