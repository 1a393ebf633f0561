"""The pod settings that the lab copies from the user's own manifest."""

from pathlib import Path
from typing import Any

from raft_zmq.errors import SettingsError
from raft_zmq.text_file import read_text
from raft_zmq.yaml_file import parse_documents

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


def read_settings(path: Path) -> tuple[dict[str, Any], dict[str, Any]]:
    """The settings of the manifest's first pod and of its first container. Raises SettingsError."""
    try:
        objects = [document for document in parse_documents(read_text(path), path) if isinstance(document, dict)]
    except OSError as error:
        raise SettingsError(f"Cannot read the manifest {path}: {error.strerror}.") from None
    for item in objects:
        spec = item.get("spec") or {}
        pod = spec if item.get("kind") == "Pod" else (spec.get("template") or {}).get("spec") or {}
        if containers := pod.get("containers"):
            return _chosen(pod, POD_FIELDS), _chosen(containers[0], CONTAINER_FIELDS)
    raise SettingsError(
        f"{path} does not define a pod. Specify the file that contains your server's StatefulSet, Deployment or Pod."
    )


def _chosen(settings: dict[str, Any], names: tuple[str, ...]) -> dict[str, Any]:
    return {name: settings[name] for name in names if settings.get(name)}
