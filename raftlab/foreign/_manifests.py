"""Read a user's Kubernetes manifests, to find the nodes and the namespace. The lab never changes them."""

from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

from raft_zmq.errors import SettingsError
from raft_zmq.text_file import read_text
from raft_zmq.yaml_file import parse_documents

Object = dict[str, Any]

DEFAULT_NAMESPACE = "default"


def read_manifests(files: Iterable[Path]) -> list[Object]:
    """The objects in these YAML or JSON files. Raises SettingsError."""
    objects: list[Object] = []
    for file in files:
        try:
            documents = list(parse_documents(read_text(file), file))
        except OSError as error:
            raise SettingsError(f"Cannot read {file}: {error.strerror}.") from None
        objects += _objects_in(documents, file)
    return objects


def _objects_in(documents: Iterable[object], file: Path) -> Iterator[Object]:
    for document in filter(None, documents):
        if not isinstance(document, dict) or not {"apiVersion", "kind"} <= document.keys():
            raise SettingsError(f"{file} has a document without apiVersion and kind. List only Kubernetes manifests.")

        if document["kind"] == "List":
            yield from _objects_in(document.get("items") or (), file)
        else:
            yield document


def field_of(found: object, *path: str) -> Any:
    """A nested field; None if it is missing. Kubernetes has not validated the object yet."""
    for name in path:
        found = found.get(name) if isinstance(found, dict) else None
    return found


def namespace_of(objects: Sequence[Object]) -> str:
    """The namespace that the objects name, or Kubernetes' default. Raises SettingsError if they name several."""
    names = sorted({str(name) for found in objects if (name := field_of(found, "metadata", "namespace"))})
    if len(names) > 1:
        raise SettingsError(f"The manifests use the namespaces {' and '.join(names)}. The lab supports only one.")
    return names[0] if names else DEFAULT_NAMESPACE


def mapping_at(found: object, *path: str) -> dict[str, str]:
    """A nested mapping of strings, such as labels; empty if it is missing."""
    mapping = field_of(found, *path)
    return {str(name): str(value) for name, value in mapping.items()} if isinstance(mapping, dict) else {}


def pod_labels(workload: Object) -> dict[str, str]:
    return mapping_at(workload, "spec", "template", "metadata", "labels")


def find_nodes(objects: Sequence[Object], selector: str) -> Object:
    """The StatefulSet whose pods have the labels of a selector such as app=raft. Raises SettingsError."""
    wanted = {tuple(term.replace(" ", "").replace("==", "=").split("=", 1)) for term in selector.split(",")}
    sets = [found for found in objects if found["kind"] == "StatefulSet"]
    matching = [found for found in sets if wanted <= pod_labels(found).items()]
    if len(matching) == 1:
        return matching[0]

    if not sets:
        raise SettingsError("The manifests have no StatefulSet. The lab needs one, because it deletes the nodes' pods.")
    labels = "; ".join(",".join(map("=".join, pod_labels(found).items())) or "no labels" for found in sets)
    raise SettingsError(
        f"pods: expected {selector} to match the pods of one StatefulSet, but it matches {len(matching)}. Their pods "
        f"have: {labels}. Correct `pods` in the server file."
    )
