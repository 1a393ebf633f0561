"""What Kubernetes says about each pod that is not ready, and the few messages that prove a mistake."""

import re
from collections.abc import Iterator

from msgspec.structs import replace

from raftlab.clusters.kubernetes.diagnosis.finding import BRIEFLY_S, CERTAIN, MAY_HEAL, Finding, target_of
from raftlab.clusters.kubernetes.diagnosis.objects import KubernetesEvent, Objects
from raftlab.clusters.kubernetes.objects import (
    Object,
    all_containers_of,
    is_on_unready_machine,
    is_ready,
    labels_of,
    name_of,
    statuses_of,
)

LOG_LINES = 3
LINE_CHARACTERS = 300
ERROR = re.compile(r"fatal|error|exception|denied|cannot|invalid", re.I)
MISSING_SOURCE = re.compile(r'(configmap|secret) "(\S+)" not found$')

NO_IMAGE = ("ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull")
IMAGE_IS_ABSENT = re.compile(r"not found|invalid reference|no match for", re.I)
IMAGE_IS_PRIVATE = re.compile(r"denied|unauthorized|forbidden", re.I)  # Docker Hub also says this about a wrong name
RESTARTS_MAX = 2  # the kubelet restarts a container at once, and then after 10 s
NO_LOADER = re.compile(r"^exec \S+: no such file|exec user process caused.*no such file")


def unready_pods(objects: Objects) -> Iterator[Finding]:
    """Yield a finding for each pod that is neither ready nor finished, unless its machine is the cause.

    The nodes come first, because the other pods usually wait for them.
    """
    for pod in sorted(objects.live_pods(), key=objects.is_node, reverse=True):
        if is_ready(pod) or _is_done(objects, pod) or is_on_unready_machine(pod):
            continue

        status = _awaited_container(pod)
        finding = _about_container(objects, pod, status) if status else _about_pod(objects, pod)
        must_work = objects.is_node(pod) and not _is_outdated(objects, pod)
        yield finding if must_work else replace(finding, timeout_s=MAY_HEAL)


def _is_done(objects: Objects, pod: Object) -> bool:
    """Whether the pod or its Job has finished successfully.

    The exit codes count too, because the pod's phase follows them by some seconds.
    """
    exit_codes = {status["state"].get("terminated", {}).get("exitCode") for status in statuses_of(pod)}
    has_succeeded = exit_codes == {0} and pod.get("spec", {}).get("restartPolicy") != "Always"

    job_status = (objects.owner_of(pod) or {}).get("status", {})
    return has_succeeded or pod.get("status", {}).get("phase") == "Succeeded" or bool(job_status.get("succeeded"))


def _is_outdated(objects: Objects, pod: Object) -> bool:
    """Whether the pod is not of its StatefulSet's latest revision.

    After a correcting upgrade, the StatefulSet still has to replace the broken pods.
    """
    wanted = (objects.owner_of(pod) or {}).get("status", {}).get("updateRevision")
    return bool(wanted) and labels_of(pod).get("controller-revision-hash") != wanted


def _awaited_container(pod: Object) -> Object | None:
    """Return the status of the container that keeps the pod from being ready, if there is one.

    Init containers run in order. Of the others, one that does not run says more than one that is not ready.
    """
    for status in pod.get("status", {}).get("initContainerStatuses", ()):
        is_sidecar = _spec_of(pod, status).get("restartPolicy") == "Always"
        has_ended = status["state"].get("terminated", {}).get("exitCode") == 0
        if not (status.get("started") if is_sidecar else has_ended):
            return dict(status)

    unready = [status for status in statuses_of(pod) if not status.get("ready")]
    return min(unready, key=lambda status: "running" in status["state"], default=None)


def _spec_of(pod: Object, status: Object) -> Object:
    return next((container for container in all_containers_of(pod) if container["name"] == status["name"]), {})


def _about_pod(objects: Objects, pod: Object) -> Finding:
    """Build the finding for a pod that waits for something besides a container, such as a machine or readiness gate."""
    status = pod.get("status", {})
    unmet = [condition for condition in status.get("conditions", ()) if condition.get("status") != "True"]
    cause: Object = next((found for found in (status, *unmet) if found.get("message")), {})
    message = cause.get("message", "").partition(" preemption:")[0].removesuffix(" no new claims to deallocate,")

    claims = _unbound_claims(objects, pod)
    unbound = [f"the claim {name_of(claim)} is not bound" for claim in claims]
    about_claims = (event for claim in claims for event in objects.events_about(claim))

    finding = Finding(
        problem="No machine can run a pod." if cause.get("reason") == "Unschedulable" else "A pod is not ready.",
        target=target_of(pod),
        evidence=_joined(status.get("phase"), cause.get("reason"), message or ", ".join(unbound)),
        warning=next(about_claims, None) or _latest_warning(objects, pod),
    )
    if "didn't match pod anti-affinity" not in message:
        return finding

    is_final = not objects.may_get_machines and len(objects.live_pods()) == len(objects.pods)
    fix = "Use preferredDuringSchedulingIgnoredDuringExecution, or add a machine for each pod."
    timeout_s = BRIEFLY_S if is_final else MAY_HEAL
    return replace(finding, field="spec.affinity.podAntiAffinity", fix=fix, timeout_s=timeout_s)


def _unbound_claims(objects: Objects, pod: Object) -> list[Object]:
    volumes = pod.get("spec", {}).get("volumes", ())
    used = {volume.get("persistentVolumeClaim", {}).get("claimName") for volume in volumes}
    claims = [claim for claim in objects.of_kind("PersistentVolumeClaim") if name_of(claim) in used]
    return [claim for claim in claims if claim["status"].get("phase") == "Pending"]


def _latest_warning(objects: Objects, pod: Object) -> KubernetesEvent | None:
    return next((event for event in objects.events_about(pod) if _is_informative(objects, pod, event)), None)


def _is_informative(objects: Objects, pod: Object, event: KubernetesEvent) -> bool:
    """Whether a warning helps to explain the pod's current state.

    Some warnings only repeat the state. All remain for an hour, even if their cause went away a moment later.
    """
    if event.reason in ("BackOff", "FailedScheduling") or re.fullmatch(r"Error: \w+", event.message):
        return False
    if event.message.startswith("Startup probe"):
        return any("startupProbe" in _spec_of(pod, status) and not status.get("started") for status in statuses_of(pod))
    source = MISSING_SOURCE.search(event.message)
    return not source or objects.lacks(source[1], source[2])


def _about_container(objects: Objects, pod: Object, status: Object) -> Finding:
    name, state = status["name"], status["state"]
    kind = "init container" if status in pod["status"].get("initContainerStatuses", ()) else "container"
    end = state.get("terminated") or status.get("lastState", {}).get("terminated") or {}
    has_run = bool(end) or "running" in state
    previous = ["--previous"] if "running" in state else []

    problem = "has exited" if end else "has not started"
    if "running" in state:
        problem = "runs, but the pod is not ready"
    finding = Finding(
        problem=f"The {kind} {name} {problem}.",
        target=target_of(pod),
        evidence=_describe_state(status, end),
        message=(end or state.get("waiting", {})).get("message", ""),
        warning=_latest_warning(objects, pod),
        log=_last_lines(objects.log(name_of(pod), name)) if has_run else (),
        look=("logs", name_of(pod), f"--container={name}", *previous) if end else (),
        has_crashed=bool(end.get("exitCode")),
    )

    if state.get("waiting", {}).get("reason") in NO_IMAGE:
        return _without_image(finding, pod, status)
    if not end or "running" in state:  # the cause of an earlier exit may be gone
        return finding
    if pod.get("spec", {}).get("restartPolicy") == "Never":
        finding = replace(finding, timeout_s=CERTAIN if end.get("exitCode") else MAY_HEAL)
    return _with_cause_of_exit(finding, pod, status, end)


def _describe_state(status: Object, end: Object) -> str:
    if not end:
        return str(status["state"].get("waiting", {}).get("reason", "Running"))

    exit_code = _joined(f"Last exit code {end.get('exitCode')}", end.get("reason"))
    return f"{exit_code}. Restarts: {status.get('restartCount', 0)}"


def _last_lines(log: str) -> tuple[str, ...]:
    """The end of a log, but its last error first. In a stack trace, the indented lines are frames."""
    lines = [line[:LINE_CHARACTERS] for line in log.splitlines() if line.strip() and not line[0].isspace()]
    panics = [line for line in lines if line.startswith("panic:")]
    errors = panics or list(filter(ERROR.search, lines))
    telling = (errors or lines)[-1:]
    return tuple(dict.fromkeys([*telling, *lines[1 - LOG_LINES :]]))


def _without_image(finding: Finding, pod: Object, status: Object) -> Finding:
    waiting = status["state"]["waiting"]
    message = waiting.get("message", "")
    if finding.warning and "Failed to pull" in finding.warning.message:  # before Kubernetes 1.32, only it says why
        message = finding.warning.message
        finding = replace(finding, warning=None)

    image = _spec_of(pod, status).get("image") or status.get("image", "")
    finding = replace(finding, log=(), look=())  # any log is that of an earlier image
    reason = message.rpartition(image)[2].lstrip('": ') if image else ""  # the message repeats the name several times
    finding = replace(finding, problem="An image cannot be pulled.", evidence=image, message=reason or message)

    may_get_access = bool(pod.get("spec", {}).get("imagePullSecrets"))
    if waiting["reason"] == "ErrImageNeverPull":
        fix = (
            "With the pull policy Never, the machine must have the image. List it under `images` in the server file, "
            "or run `kind load docker-image`."
        )
    elif IMAGE_IS_ABSENT.search(reason or message):
        fix = "Correct the image's name and tag, or push it to a registry that the cluster can reach."
    elif IMAGE_IS_PRIVATE.search(reason or message) and not may_get_access:
        fix = "Correct the image's name, or push the image. A private registry needs imagePullSecrets."
    else:
        return finding
    return replace(finding, field=_field(pod, status, "image"), fix=fix, timeout_s=BRIEFLY_S)


def _with_cause_of_exit(finding: Finding, pod: Object, status: Object, end: Object) -> Finding:
    """Add the faulty field and its fix to the finding, if the container's exit has a recognizable cause.

    An exit alone proves nothing, because a program may exit until its peers, a database or a key is there.
    """
    message = end.get("message", "")
    last_line = finding.log[-1] if finding.log else ""
    limit = _spec_of(pod, status).get("resources", {}).get("limits", {}).get("memory")

    timeout_s = CERTAIN
    if limit and (end.get("reason") == "OOMKilled" or "OOM-killed" in message):
        field, fix = "resources.limits.memory", f"Raise the memory limit, which is {limit}."
        timeout_s = CERTAIN if status.get("restartCount", 0) >= RESTARTS_MAX else finding.timeout_s
    elif end.get("reason") == "StartError" and 'exec: "' in message:
        field, fix = "command", "Correct the command. The image must contain it as an executable file."
        finding = replace(finding, message=message.rpartition("container process: ")[2])
    elif NO_LOADER.search(last_line):
        field = "image"
        fix = (
            "The program exists, but its dynamic loader or interpreter does not. For a scratch or Alpine image, link "
            "it statically; in Go, with CGO_ENABLED=0."
        )
    elif last_line.startswith("exec ") and "exec format error" in last_line:
        field, fix = "image", "Build the program for Linux and for the cluster's CPU architecture."
    else:
        return finding

    # With the cause known, a warning shows only one of its effects, such as a failed probe.
    return replace(finding, field=_field(pod, status, field), fix=fix, timeout_s=timeout_s, warning=None)


def _field(pod: Object, status: Object, field: str) -> str:
    is_init = status in pod["status"].get("initContainerStatuses", ())
    return f"spec.{'initContainers' if is_init else 'containers'}[{status['name']}].{field}"


def _joined(*parts: str | None) -> str:
    return ": ".join(filter(None, parts))
