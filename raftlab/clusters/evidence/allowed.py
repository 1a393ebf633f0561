"""What a run folder may hold about the cluster. It is handed in, so anything that is not listed here stays out.

Commands, arguments, annotations, URLs and other people's variables are not listed, because they often hold passwords.
"""

import re
from collections.abc import Iterable
from typing import Any

from msgspec.structs import replace

from raft_zmq.settings import Settings
from raftlab.clusters.kubernetes.diagnosis.finding import Finding
from raftlab.clusters.kubernetes.diagnosis.objects import KubernetesEvent
from raftlab.clusters.kubernetes.objects import Object

HIDDEN = "(not collected)"


def _below(parents: str, fields: str) -> str:
    """Return the path PARENT.FIELD for each combination of a parent and a field.

    Paths are separated by spaces, and their parts by dots. A list has the fields of its items.
    """
    return "".join(f" {parent}.{field} " for parent in parents.split() for field in fields.split())


PROBES = _below(
    "startupProbe livenessProbe readinessProbe",
    "initialDelaySeconds periodSeconds timeoutSeconds failureThreshold httpGet.port tcpSocket.port grpc.port",
)
CONTAINER = f"name image imagePullPolicy ports resources restartPolicy securityContext volumeMounts env.name {PROBES}"
POD_SPEC = (
    "affinity imagePullSecrets nodeName nodeSelector priorityClassName restartPolicy securityContext "
    "serviceAccountName terminationGracePeriodSeconds tolerations topologySpreadConstraints"
    + _below("initContainers containers", CONTAINER)
    + _below("volumes", "name emptyDir persistentVolumeClaim configMap.name secret.secretName")
    + _below("volumes.projected.sources", "configMap.name secret.name")
)
CONTAINER_STATUS = "name imageID ready started restartCount" + _below(
    "state lastState",
    "running waiting.reason terminated.reason terminated.exitCode terminated.startedAt terminated.finishedAt",
)
CLAIM_SPEC = "accessModes resources storageClassName volumeName"
EVERY_OBJECT = (
    "kind"
    + _below("metadata", "name labels creationTimestamp deletionTimestamp ownerReferences.kind ownerReferences.name")
    + _below("status.conditions", "type status reason lastTransitionTime")
)
FIELDS = {
    "Pod": _below("spec", POD_SPEC)
    + _below("status", "phase reason podIP qosClass startTime")
    + _below("status.initContainerStatuses status.containerStatuses", CONTAINER_STATUS),
    "StatefulSet": _below("spec", "replicas selector serviceName podManagementPolicy updateStrategy minReadySeconds")
    + _below("spec.template.spec", POD_SPEC)
    + _below("spec.volumeClaimTemplates", "metadata.name" + _below("spec", CLAIM_SPEC))
    + _below("status", "replicas readyReplicas updatedReplicas currentRevision updateRevision"),
    "Service": _below("spec", "type clusterIP selector ports publishNotReadyAddresses"),
    "PersistentVolumeClaim": _below("spec", CLAIM_SPEC) + _below("status", "phase capacity"),
    "PodDisruptionBudget": _below("spec", "maxUnavailable minAvailable selector")
    + _below("status", "currentHealthy desiredHealthy disruptionsAllowed"),
}
VARIABLES = {
    *(f"RAFT_{name.upper()}" for name in Settings.__struct_fields__),
    *("RAFT_CONFIG", "RAFTCTL_CONFIG", "CLIENT_DNS_NAME", "CLIENT_NAME", "CLIENT_PORT", "CLIENT_SERVICE"),
}
VALUES = (
    "affinity backup fullnameOverride image minReadySeconds monitoring nameOverride networkPolicy nodeSelector "
    "podDisruptionBudget priorityClassName raft rbac replicas resources securityContext startCluster storage "
    "terminationGracePeriodSeconds tolerations topologySpreadConstraints upgradeWithout"
    + _below("auth", "mode existingSecret clients")
    + _below("client", "enabled name keyName port resources")
    + PROBES
)

# Kubernetes builds the messages of these events from names and numbers.
WHOLE_EVENTS = (
    "BackOff Created Evicted ExternalProvisioning FailedBinding FailedScheduling Killing Preempted Provisioning "
    "ProvisioningSucceeded Pulled Pulling Scheduled Started SuccessfulCreate SuccessfulDelete WaitForFirstConsumer"
)
# Any other message may quote a command, its output or a field's value, so only these phrases are copied.
PHRASES = re.compile(
    r"^(?:Startup|Liveness|Readiness) probe (?:failed|errored)"
    r"|dial tcp [\d.:a-f\[\]]+ connect: [a-z ]+|statuscode: \d+|timed out|deadline exceeded"
    r'|^Failed to pull image "[\w.:/@-]+"|^Error: \w+$|not found|not present with pull policy of Never|no such host'
    r"|pull access denied|401 Unauthorized|403 Forbidden|429 Too Many Requests|invalid reference|no match for platform"
    r'|^MountVolume\.\w+ failed for volume "[\w.-]+"|no space left on device|[\w.]+ "[\w.-]+" not found'
    r"|executable file not found|no such file or directory|permission denied|couldn't find key [\w.-]+ in \w+ [\w./-]+"
    r"|(?:exceeded|failed) quota: .*|violates PodSecurity .*|(?:maximum|minimum) \w+ usage per .*"
    r"""|ValidatingAdmissionPolicy '[\w.-]+'|admission webhook "[\w.-]+" denied"""
    # from kubectl and Helm, about a manifest
    r'|no matches for kind "\w+" in version "[\w./-]+"|unknown field "[\w.\[\]/-]+"|[\w.]+ "[\w.-]+" is invalid'
    r"|[\w.\[\]/-]+: (?:(?:Invalid|Required|Unsupported|Duplicate) value|Forbidden)|field is immutable"
    r"|cannot unmarshal \w+ into Go struct field [\w.]+ of type [\w.]+|failed (?:pre|post)-install|job [\w.-]+ failed"
    r"|quantities must match the regular expression"
    # from server-side apply; a path's earlier parts can quote values
    r"|[\w./-]+: (?:field not declared in schema|duplicate entries|expected (?:numeric|string|boolean|list|map))"
)


def allowed_fields(found: Object) -> Object:
    """Copy a Kubernetes object with only the fields that a run folder may hold.

    Of its environment variables, only the product's own keep their values.
    """
    kept: Object = _pick(found, f"{EVERY_OBJECT} {FIELDS.get(found.get('kind', ''), '')}".split())
    for original, copy in zip(_variables_of(found), _variables_of(kept), strict=True):
        if original["name"] in VARIABLES and "value" in original:
            copy["value"] = original["value"]
    return kept


def _variables_of(found: Object) -> list[Object]:
    spec = found.get("spec", {})
    spec = spec.get("template", found).get("spec", {})
    containers = [*spec.get("initContainers", ()), *spec.get("containers", ())]
    return [variable for container in containers for variable in container.get("env", ())]


def allowed_values(values: Object) -> Object:
    """Copy the chart's values, keeping only those that a run folder may hold."""
    return dict(_pick(values, VALUES.split()))


def allowed_event(event: KubernetesEvent) -> KubernetesEvent:
    if event.reason in WHOLE_EVENTS.split():
        return event
    return KubernetesEvent(event.reason, allowed_phrases(event.message))


def allowed_finding(finding: Finding) -> Finding:
    message = finding.message and allowed_phrases(finding.message)
    return replace(finding, message=message, warning=finding.warning and allowed_event(finding.warning))


def allowed_phrases(message: str) -> str:
    return " … ".join(PHRASES.findall(message)) or HIDDEN


def _pick(source: Any, paths: Iterable[str]) -> Any:
    """A copy with only these paths. An empty path stands for the whole value."""
    paths = list(paths)
    if "" in paths:
        return source
    if isinstance(source, list):
        return [_pick(item, paths) for item in source]
    if not isinstance(source, dict):
        return None

    rests: dict[str, list[str]] = {}
    for name, _, rest in (path.partition(".") for path in paths):
        rests.setdefault(name, []).append(rest)
    return {name: _pick(value, rests[name]) for name, value in source.items() if name in rests}
