"""What `helm install` will find in `.Capabilities`. On its own, `helm template` knows API groups, but no kinds."""

import json
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

import yaml

from raft_zmq.errors import RaftLabError
from raftlab.clusters import programs
from raftlab.clusters.kubernetes import helm
from raftlab.clusters.kubernetes.objects import Object
from raftlab.clusters.kubernetes.release import Release, lab_context

TIMEOUT_S = 10.0
# Until the lab has a cluster, this is the version that its kind creates (inventory/group_vars/lab/tools.yml).
KUBE_VERSION = "v1.37.0"
STABLE_KINDS = {  # what `kubectl api-resources` lists in that version, and autoscaling/v1
    "v1": (
        "Binding ComponentStatus ConfigMap Endpoints Event LimitRange Namespace Node PersistentVolume "
        "PersistentVolumeClaim Pod PodTemplate ReplicationController ResourceQuota Secret Service ServiceAccount"
    ),
    "admissionregistration.k8s.io/v1": (
        "MutatingAdmissionPolicy MutatingAdmissionPolicyBinding MutatingWebhookConfiguration "
        "ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding ValidatingWebhookConfiguration"
    ),
    "apiextensions.k8s.io/v1": "CustomResourceDefinition",
    "apiregistration.k8s.io/v1": "APIService",
    "apps/v1": "ControllerRevision DaemonSet Deployment ReplicaSet StatefulSet",
    "authentication.k8s.io/v1": "SelfSubjectReview TokenReview",
    "authorization.k8s.io/v1": (
        "LocalSubjectAccessReview SelfSubjectAccessReview SelfSubjectRulesReview SubjectAccessReview"
    ),
    "autoscaling/v1": "HorizontalPodAutoscaler",
    "autoscaling/v2": "HorizontalPodAutoscaler",
    "batch/v1": "CronJob Job",
    "certificates.k8s.io/v1": "CertificateSigningRequest ClusterTrustBundle PodCertificateRequest",
    "coordination.k8s.io/v1": "Lease",
    "discovery.k8s.io/v1": "EndpointSlice",
    "events.k8s.io/v1": "Event",
    "flowcontrol.apiserver.k8s.io/v1": "FlowSchema PriorityLevelConfiguration",
    "networking.k8s.io/v1": "Ingress IngressClass IPAddress NetworkPolicy ServiceCIDR",
    "node.k8s.io/v1": "RuntimeClass",
    "policy/v1": "PodDisruptionBudget",
    "rbac.authorization.k8s.io/v1": "ClusterRole ClusterRoleBinding Role RoleBinding",
    "resource.k8s.io/v1": "DeviceClass DeviceTaintRule ResourceClaim ResourceClaimTemplate ResourceSlice",
    "scheduling.k8s.io/v1": "PriorityClass",
    "storage.k8s.io/v1": "CSIDriver CSINode CSIStorageCapacity StorageClass VolumeAttachment VolumeAttributesClass",
    "storagemigration.k8s.io/v1": "StorageVersionMigration",
}


class ObjectKind(NamedTuple):
    """A kind of object in one version of its API group."""

    api_version: str
    name: str


def template_options(custom_kinds: Iterable[ObjectKind]) -> list[str]:
    """The options with which `helm template` sees the lab's cluster, once that also has these kinds."""
    version, served = _ask_cluster()
    stable = [ObjectKind(api_version, name) for api_version, names in STABLE_KINDS.items() for name in names.split()]

    kinds = {*stable, *served, *custom_kinds}
    names = {kind.api_version for kind in kinds} | {f"{kind.api_version}/{kind.name}" for kind in kinds}
    return [f"--kube-version={version}", f"--api-versions={','.join(sorted(names))}"]


def kinds_defined_by(objects: Iterable[Object]) -> Iterator[ObjectKind]:
    for found in objects:
        if found["kind"] == "CustomResourceDefinition":
            yield from _kinds_in(found.get("spec", {}))


def kinds_in_crds(chart: Path) -> Iterator[ObjectKind]:
    """The kinds in the `crds` directories of a chart and its subcharts, which Helm installs before it renders."""
    text, _ = programs.capture(helm.command(Release(), "show", "crds", str(chart.absolute())))

    with suppress(yaml.YAMLError):  # `helm install` reports it
        for document in yaml.compose_all(text):
            # Helm 3 prints no separator between the files, so a document can have several keys `spec`.
            fields = document.value if isinstance(document, yaml.MappingNode) else ()
            for key, value in fields:
                if key.value == "spec":
                    yield from _kinds_in(yaml.safe_load(yaml.serialize(value)))


def _kinds_in(spec: Object) -> Iterator[ObjectKind]:
    with suppress(KeyError, TypeError):  # Kubernetes reports a malformed definition
        for version in spec["versions"]:
            if version["served"]:
                yield ObjectKind(f"{spec['group']}/{version['name']}", spec["names"]["kind"])


def _ask_cluster() -> tuple[str, list[ObjectKind]]:
    """The version and the kinds of the lab's cluster, which is the only one that gets the manifests."""
    if not (context := lab_context()):
        return KUBE_VERSION, []

    cluster = Release(context)
    try:
        versions = cluster.kubectl("version", "--output=json", timeout_s=TIMEOUT_S)
        # If one API group is unavailable, kubectl lists the others and exits with 1.
        table = cluster.kubectl("api-resources", "--no-headers", timeout_s=TIMEOUT_S, accept=1)
    except RaftLabError:  # `make lab` also replaces a cluster that has stopped
        return KUBE_VERSION, []

    rows = map(str.split, table.splitlines())
    kinds = [ObjectKind(api_version, name) for *_, api_version, _is_namespaced, name in rows]
    return json.loads(versions)["serverVersion"]["gitVersion"], kinds
