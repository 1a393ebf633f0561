"""Containers that do not start, exit, or fail their probes."""

import re
from collections.abc import Iterator

import msgspec

from raftlab.remote._diagnosis.dns import UNRESOLVED
from raftlab.remote._diagnosis.finding import BRIEFLY_S, CERTAIN, MAY_HEAL, Finding, target_of
from raftlab.remote._diagnosis.objects import (
    Object,
    Objects,
    containers_of,
    is_ready,
    is_rolled_out,
    labels_of,
    name_of,
    statuses_of,
)

NO_IMAGE = ("ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull")
NO_CONTAINER = ("CreateContainerConfigError", "CreateContainerError")
IMAGE_IS_REFUSED = re.compile(r"not found|not present|denied|unauthorized|forbidden|invalid|no match for", re.I)
REGISTRY_IS_SLOW = re.compile(r"timeout|deadline|canceled|too ?many ?requests|QPS|EOF|reset by peer|: 5\d\d ", re.I)
NO_SOURCE = re.compile(r'(configmap|secret) "(\S+)" not found$')
REFUSED_PORT = re.compile(r":(\d+): connect: connection refused")

# The kubelet restarts a container at once, and then after 10, 20 and 40 s.
EXITS_MAX = 3
EXITS_MAX_WITHOUT_PEERS = 5  # DNS may remember for 30 s that a name did not exist
PEER_IS_ABSENT = re.compile(rf"{UNRESOLVED.pattern}|connection refused", re.I)
KILLED = 137  # the exit code after SIGKILL
ERROR = re.compile(r"^panic:|fatal|error|exception|denied|cannot|invalid", re.I)


def waiting_containers(objects: Objects) -> Iterator[Finding]:
    for pod in objects.live_pods():
        for status in statuses_of(pod):
            if finding := _why_waiting(objects, pod, status):
                yield _unless_outdated(objects, pod, finding)


def _why_waiting(objects: Objects, pod: Object, status: Object) -> Finding | None:
    waiting = status["state"].get("waiting", {})
    reason, message = waiting.get("reason"), waiting.get("message", "")
    if reason in NO_IMAGE:
        return _no_image(objects, pod, status, message)

    if reason in NO_CONTAINER:
        field = _field(status, "securityContext" if "root" in message else "env")
    elif reason and (message := _missing_source(objects, pod)):
        field = "spec.volumes"
    else:
        return None
    return Finding(
        problem="A container cannot be created.",
        target=target_of(pod),
        field=field,
        evidence=message,
        fix="Correct the field, or create the object that it names in the same namespace.",
        timeout_s=BRIEFLY_S,
    )


def _missing_source(objects: Objects, pod: Object) -> str:
    """The event stays for an hour, even if the ConfigMap or Secret came a moment later."""
    message = objects.warning(pod, "FailedMount")
    source = NO_SOURCE.search(message)
    return message if source and objects.lacks(source[1], source[2]) else ""


def _no_image(objects: Objects, pod: Object, status: Object, message: str) -> Finding:
    if message.startswith("Back-off") and ": " not in message:  # before Kubernetes 1.32, only an event has the reason
        failures = [event["message"] for event in objects.warnings() if _is_failed_pull(event, pod)]
        message = failures[-1] if failures else message

    timeout_s = BRIEFLY_S  # until the kubelet has tried again
    if REGISTRY_IS_SLOW.search(message):
        timeout_s = MAY_HEAL
    elif IMAGE_IS_REFUSED.search(message):
        timeout_s = CERTAIN

    image = status.get("image", "")
    reason = message.rpartition(image)[2].lstrip('": ') if image else ""  # the message repeats the name several times
    return Finding(
        problem="An image cannot be pulled.",
        target=target_of(pod),
        field=_field(status, "image"),
        evidence=f"{image}: {reason}" if reason else message,
        fix=(
            "Correct the image's name and tag, or push it to a registry that the cluster can reach. A private registry "
            "needs imagePullSecrets."
        ),
        timeout_s=timeout_s,
        delays=True,
    )


def _is_failed_pull(event: Object, pod: Object) -> bool:
    return event["involvedObject"].get("uid") == pod["metadata"].get("uid") and "Failed to pull" in event["message"]


def exited_containers(objects: Objects) -> Iterator[Finding]:
    for pod in objects.live_pods():
        for status in statuses_of(pod):
            if finding := _why_exited(objects, pod, status):
                yield _unless_outdated(objects, pod, finding)


def _why_exited(objects: Objects, pod: Object, status: Object) -> Finding | None:
    end = status["state"].get("terminated") or status.get("lastState", {}).get("terminated")
    if not end or status.get("ready") or _is_expected(objects, pod, status, end):
        return None

    is_running = "running" in status["state"]
    if is_running and end.get("reason") != "OOMKilled":
        return None  # this run may succeed

    exits = status.get("restartCount", 0) + (not is_running)
    is_last_run = pod.get("spec", {}).get("restartPolicy") == "Never"
    if end.get("reason") == "OOMKilled" or "OOM-killed" in end.get("message", ""):
        timeout_s = BRIEFLY_S if exits > 1 else MAY_HEAL  # after a single kill, the next run may just start slowly
        return _out_of_memory(pod, status, CERTAIN if is_last_run or exits >= EXITS_MAX else timeout_s)

    log = end.get("message") or objects.log(name_of(pod), status["name"])
    if finding := _cannot_execute(pod, status, end, log):
        return finding

    exits_max = EXITS_MAX_WITHOUT_PEERS if PEER_IS_ABSENT.search(log) else EXITS_MAX
    keeps_failing = exits >= exits_max and not _was_interrupted(objects, pod, end)
    return _exited(objects, pod, status, end, CERTAIN if is_last_run or keeps_failing else MAY_HEAL)


def _was_interrupted(objects: Objects, pod: Object, end: Object) -> bool:
    """An injected crash or a restart of the machine also counts as a restart, but says nothing about the next run."""
    if end.get("reason") == "Unknown":
        return True
    return end.get("exitCode") == KILLED and not objects.warning(pod, "Unhealthy").startswith("Liveness")


def _is_expected(objects: Objects, pod: Object, status: Object, end: Object) -> bool:
    """Whether the container has done its job, or a Job makes up for its failure."""
    is_init = status in pod["status"].get("initContainerStatuses", ())
    if end.get("exitCode") == 0:
        return is_init or pod.get("spec", {}).get("restartPolicy") != "Always"

    job = objects.owner_of(pod)
    if not job or job["kind"] != "Job":
        return False

    sets = objects.of_kind("StatefulSet")
    is_obsolete = job["status"].get("succeeded") or (sets and all(map(is_rolled_out, sets)))
    failures_max = min(EXITS_MAX, job["spec"].get("backoffLimit", EXITS_MAX) + 1)
    return bool(is_obsolete) or job["status"].get("failed", 0) < failures_max


def _out_of_memory(pod: Object, status: Object, timeout_s: float) -> Finding:
    spec = pod.get("spec", {})
    containers = [*spec.get("initContainers", ()), *spec.get("containers", ())]
    container: Object = next((found for found in containers if found["name"] == status["name"]), {})
    limit = container.get("resources", {}).get("limits", {}).get("memory")
    return Finding(
        problem="A container runs out of memory.",
        target=target_of(pod),
        field=_field(status, "resources.limits.memory"),
        evidence=f"OOMKilled, with a limit of {limit}" if limit else "OOMKilled, although it has no limit",
        fix="Raise the memory limit." if limit else "Give the machine more memory, or make the program use less.",
        timeout_s=timeout_s,
    )


def _cannot_execute(pod: Object, status: Object, end: Object, log: str) -> Finding | None:
    """The kernel also reports a program as missing if it lacks the loader of a dynamic binary."""
    line = log.strip().rpartition("\n")[2]
    if end.get("reason") == "StartError":
        field, line = "command", line.rpartition("container process: ")[2]
        fix = "Correct the command. The image must contain it as an executable file."
    elif re.search(r"^exec \S+: no such file|exec user process caused.*no such file", line):
        field = "image"
        fix = (
            "The program exists, but its dynamic loader or interpreter does not. For a scratch or Alpine image, link "
            "it statically; in Go, with CGO_ENABLED=0."
        )
    elif "exec format error" in line:
        field, fix = "image", "Build the program for Linux and for the cluster's CPU architecture."
    else:
        return None
    problem = "A container's program cannot be executed."
    return Finding(problem=problem, target=target_of(pod), field=_field(status, field), evidence=line, fix=fix)


def _exited(objects: Objects, pod: Object, status: Object, end: Object, timeout_s: float) -> Finding:
    line = _last_error(end.get("message") or objects.log(name_of(pod), status["name"]))
    probe = objects.warning(pod, "Unhealthy")
    field, fix = _field(status, "args, env or image"), "Correct what the program reports."
    if re.search(r"permission denied", line, re.I):
        field, fix = "spec.securityContext", "Let the container's user access that path: set fsGroup or runAsUser."
    elif re.search(r"read-only file system", line, re.I):
        field, fix = _field(status, "volumeMounts"), "Mount a writable volume at that path."
    elif not line and probe.startswith("Liveness"):
        field, line = _field(status, "livenessProbe"), probe
        fix = "Kubernetes stops a container whose liveness probe fails. Correct the probe's port and path."
    elif end["exitCode"] == 0:
        field, fix = _field(status, "command"), "Keep the program running, or run it as a Job."

    return Finding(
        problem="A container exits.",
        target=target_of(pod),
        field=field,
        evidence=f"Exit code {end['exitCode']}: {line or 'no error message'}",
        fix=fix,
        look=("logs", name_of(pod), f"--container={status['name']}"),
        timeout_s=timeout_s,
    )


def _last_error(log: str) -> str:
    """The last line that looks like an error. In a stack trace, the indented lines are frames."""
    lines = [line for line in log.splitlines() if line.strip() and not line.startswith((" ", "\t"))]
    panics = [line for line in lines if line.startswith("panic:")]
    errors = panics or [line for line in lines if ERROR.search(line)]
    if errors:
        return errors[-1]
    return "" if not lines or lines[-1].startswith("{") else lines[-1]


def failing_probes(objects: Objects) -> Iterator[Finding]:
    for pod in objects.live_pods():
        is_running = any("running" in status["state"] for status in statuses_of(pod))
        if is_running and not is_ready(pod) and (message := objects.warning(pod, "Unhealthy")):
            yield Finding(
                problem="A pod runs, but is not ready.",
                target=target_of(pod),
                field=f"spec.containers[].{message.partition(' ')[0].lower()}Probe",
                evidence=message,
                fix=_fix_of_probe(pod, message),
                look=("logs", name_of(pod)),
                timeout_s=MAY_HEAL,
            )


def _fix_of_probe(pod: Object, message: str) -> str:
    """A wrong port is never proven, because a program may open an undeclared port only once it is ready."""
    declared = [str(port["containerPort"]) for each in containers_of(pod) for port in each.get("ports", ())]
    refused = REFUSED_PORT.search(message)
    if refused and declared and refused[1] not in declared:
        return (
            f"The probe uses port {refused[1]}, but the pod declares {', '.join(declared)}. Set it to the port on "
            "which the program answers probes."
        )
    return "Check the probe's port and path, and read in the log what the program is waiting for."


def _unless_outdated(objects: Objects, pod: Object, finding: Finding) -> Finding:
    """After a correcting upgrade, the StatefulSet still has to replace the broken pods."""
    wanted = (objects.owner_of(pod) or {}).get("status", {}).get("updateRevision")
    is_outdated = wanted and labels_of(pod).get("controller-revision-hash") != wanted
    return msgspec.structs.replace(finding, timeout_s=MAY_HEAL) if is_outdated else finding


def _field(status: Object, field: str) -> str:
    return f"spec.containers[{status['name']}].{field}"
