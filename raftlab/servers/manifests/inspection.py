"""Look at a user's Kubernetes objects, for the nodes, the namespace and pod settings. The lab never changes them."""

import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from raft_zmq.errors import SettingsError
from raft_zmq.text_file import read_text
from raft_zmq.yaml_file import parse_manifests
from raftlab.clusters.kubernetes.objects import Object, field_of, name_of

DEFAULT_NAMESPACE = "default"
WORKLOAD_KINDS = ("StatefulSet", "Deployment")
NODE_COUNTS = range(3, 10)  # fewer cannot lose one
POD_NAME_LABEL = "statefulset.kubernetes.io/pod-name"  # Kubernetes adds it to the pods of a StatefulSet
NODES_RULE = "The nodes must be the pods of one StatefulSet, or of one Deployment each."
BUILT_IN_GROUPS = (  # without the suffix .k8s.io
    *("", "apps", "autoscaling", "batch", "policy"),
    *("admissionregistration", "apiextensions", "apiregistration", "certificates", "coordination", "discovery"),
    *("flowcontrol.apiserver", "networking", "node", "rbac.authorization", "resource", "scheduling", "storage"),
)
# What the lab copies into the pods that it starts for a server
POD_FIELDS = (
    "affinity",
    "imagePullSecrets",
    "nodeSelector",
    "securityContext",
    "serviceAccountName",
    "tolerations",
    "volumes",
)
CONTAINER_FIELDS = ("env", "envFrom", "imagePullPolicy", "resources", "securityContext", "volumeMounts")
TERM = re.compile(r"(?:[^,(]|\([^)]*\))+")  # of a label selector
COMPARISON = re.compile(r"\s*([^\s!=]+)\s*(==?|!=|(?<=\s)(?:in|notin)\b)\s*\(?([^()]*)\)?\s*")


def has_name(found: Object) -> bool:
    return bool(field_of(found, "metadata", "name"))


def is_built_in(found: Object) -> bool:
    """Whether a cluster without operators has the object's API group."""
    return _group_of(found).removesuffix(".k8s.io") in BUILT_IN_GROUPS


def may_be_custom(found: Object) -> bool:
    """Whether an operator could add the object's API group. Its name must have a dot."""
    return "." in _group_of(found) and not is_built_in(found)


def _group_of(found: Object) -> str:
    return str(found["apiVersion"]).rpartition("/")[0]


def namespaces_of(objects: Sequence[Object]) -> list[str]:
    return list(dict.fromkeys(str(name) for found in objects if (name := field_of(found, "metadata", "namespace"))))


def namespace_of(objects: Sequence[Object], given: str = "") -> str:
    """The one namespace of the objects and the server file, or Kubernetes' default. Raises SettingsError."""
    names = sorted({*namespaces_of(objects), given} - {""})
    if len(names) > 1:
        who = "The manifests and `namespace`" if given else "The manifests"
        raise SettingsError(f"{who} use the namespaces {' and '.join(names)}. The lab supports only one.")
    return names[0] if names else DEFAULT_NAMESPACE


def mapping_at(found: object, *path: str) -> dict[str, str]:
    """A nested mapping of strings, such as labels; empty if it is missing."""
    mapping = field_of(found, *path)
    return {str(name): str(value) for name, value in mapping.items()} if isinstance(mapping, dict) else {}


def pod_labels(workload: Object) -> dict[str, str]:
    return mapping_at(workload, "spec", "template", "metadata", "labels")


def replicas_of(workload: Object) -> Any:
    replicas = field_of(workload, "spec", "replicas")
    return 1 if replicas is None else replicas  # Kubernetes' default


def matches(selector: str, labels: Mapping[str, str]) -> bool:
    """Whether the labels satisfy a selector in kubectl's syntax, such as `tier=db,app in (a,b)`."""
    return all(_satisfies(term.strip(), labels) for term in TERM.findall(selector))


def _satisfies(term: str, labels: Mapping[str, str]) -> bool:
    if comparison := COMPARISON.fullmatch(term):
        name, operator, values = comparison.groups()
        has_value = labels.get(name) in [value.strip() for value in values.split(",")]
        return not has_value if operator in ("!=", "notin") else has_value
    return term[1:].strip() not in labels if term.startswith("!") else term in labels


def find_nodes(objects: Sequence[Object], selector: str) -> list[Object]:
    """The StatefulSet, or the Deployments, whose pods match the selector. Raises SettingsError."""
    workloads = [found for found in objects if found["kind"] in WORKLOAD_KINDS]
    if not workloads:
        raise SettingsError(f"The manifests have no StatefulSet and no Deployment. {NODES_RULE}")

    matching = [found for found in workloads if matches(selector, _running_labels(found))]
    if len(matching) == 1 or {found["kind"] for found in matching} == {"Deployment"}:
        return matching

    matched = " and ".join(f"the {found['kind']} {name_of(found)}" for found in matching) or "no pod"
    labels = "; ".join(",".join(map("=".join, pod_labels(found).items())) or "no labels" for found in workloads)
    hint = f" Add the label {POD_NAME_LABEL}, without a value, to select only a StatefulSet's pods." if matching else ""
    raise SettingsError(
        f"pods: {selector} matches {matched}. {NODES_RULE} The pods have: {labels}. Correct `pods` in the server "
        f"file.{hint}"
    )


def _running_labels(workload: Object) -> dict[str, str]:
    added = {POD_NAME_LABEL: ""} if workload["kind"] == "StatefulSet" else {}
    return pod_labels(workload) | added


def count_nodes(workloads: Sequence[Object]) -> int:
    """The number of pods of a StatefulSet, or of Deployments. Raises SettingsError if the lab cannot test them."""
    for found in workloads:
        if found["kind"] == "Deployment" and replicas_of(found) != 1:
            raise SettingsError(
                f"spec.replicas of the Deployment {name_of(found)}: expected 1, found {replicas_of(found)!r}. Its pods "
                f"are interchangeable, so the lab cannot tell which node a new pod replaces. {NODES_RULE}"
            )

    if workloads[0]["kind"] == "StatefulSet":
        what, count = f"spec.replicas of the StatefulSet {name_of(workloads[0])}", replicas_of(workloads[0])
    else:
        what, count = f"Deployments that match `pods` ({', '.join(map(name_of, workloads))})", len(workloads)
    if count not in NODE_COUNTS:
        raise SettingsError(
            f"{what}: expected {NODE_COUNTS[0]} to {NODE_COUNTS[-1]}, found {count!r}. The lab deletes a node, and the "
            "others must still be a majority."
        )
    return int(count)


def read_settings(path: Path) -> tuple[Object, Object]:
    """The settings of the manifest's first pod and of its first container. Raises SettingsError."""
    try:
        documents = parse_manifests(read_text(path), path, unique_keys=True)
    except OSError as error:
        raise SettingsError(f"Cannot read the manifest {path}: {error.strerror}.") from None
    for item in (document for document in documents if isinstance(document, dict)):
        spec = item.get("spec") or {}
        pod = spec if item.get("kind") == "Pod" else (spec.get("template") or {}).get("spec") or {}
        if containers := pod.get("containers"):
            return _chosen(pod, POD_FIELDS), _chosen(containers[0], CONTAINER_FIELDS)
    raise SettingsError(
        f"{path} does not define a pod. Specify the file that contains your server's StatefulSet, Deployment or Pod."
    )


def _chosen(settings: Object, names: tuple[str, ...]) -> Object:
    return {name: settings[name] for name in names if settings.get(name)}
