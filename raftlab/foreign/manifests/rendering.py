"""Turn the entries of `manifests` into plain Kubernetes objects. Helm and kubectl render charts and kustomizations."""

import json
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

import yaml

from raft_zmq.errors import RaftLabError, SettingsError
from raft_zmq.text_file import read_text
from raft_zmq.yaml_file import parse_documents
from raftlab.foreign.description.server_format import Chart, RunningServer
from raftlab.foreign.manifests.inspection import DEFAULT_NAMESPACE
from raftlab.remote import programs
from raftlab.remote.kubernetes.objects import Object
from raftlab.remote.kubernetes.release import Release, lab_context

SUFFIXES = (".yaml", ".yml", ".json")
CHART_FILE = "Chart.yaml"
KUSTOMIZATION_FILES = ("kustomization.yaml", "kustomization.yml", "Kustomization")
# Until the lab has a cluster, this is the version that its kind creates (inventory/group_vars/lab/tools.yml).
KUBE_VERSION = "v1.37.0"
VERSION_TIMEOUT_S = 10.0


class Manifest(NamedTuple):
    """Plain YAML or JSON, and the objects in it. Those of a chart are only a preview of what Helm will install."""

    source: str  # the file, chart or kustomization
    text: str
    objects: list[Object]
    release: str = ""  # of a chart
    helm_arguments: tuple[str, ...] = ()


def render_all(server: RunningServer, home: Path) -> list[Manifest]:
    """Raises SettingsError."""
    return [manifest for entry in server.manifests for manifest in render(entry, home, server.namespace)]


def render(entry: str | Chart, home: Path, namespace: str = "") -> list[Manifest]:
    """The manifests of a file, a directory, a kustomization or a chart. Raises SettingsError."""
    if isinstance(entry, Chart):
        return [_preview(entry, home, namespace or DEFAULT_NAMESPACE)]

    path = home / entry
    if (path / CHART_FILE).is_file() or path.name == CHART_FILE:
        raise SettingsError(f"manifests: {entry} is a Helm chart. List its directory as {{chart: DIRECTORY}}.")
    if path.name in KUSTOMIZATION_FILES:
        path = path.parent
    if any((path / name).is_file() for name in KUSTOMIZATION_FILES):
        return [_output_of(["kubectl", "kustomize", str(path.absolute())], entry)]
    if not path.is_dir():
        return [_read(path, entry)]

    files = sorted(file for file in path.iterdir() if file.suffix.lower() in SUFFIXES)
    return [_read(file, str(Path(entry, file.name))) for file in files]


def objects_of(manifests: Iterable[Manifest]) -> list[Object]:
    return [found for manifest in manifests for found in manifest.objects]


def installed_by_helm(release: Release, name: str) -> list[Object]:
    """The objects of a Helm release, without its hooks. They may differ from the preview."""
    where = (f"--kube-context={release.context}", f"--namespace={release.namespace}")
    return _output_of(["helm", "get", "manifest", *where, "--", name], f"the release {name}").objects


def _preview(chart: Chart, home: Path, namespace: str) -> Manifest:
    """This needs no cluster, and is enough to find the nodes, their images and their namespace."""
    arguments = (
        *(f"--values={home.absolute() / name}" for name in chart.values),
        *(f"--set-json={name}={json.dumps(value, default=str)}" for name, value in chart.set.items()),
        *("--", chart.release, str(home.absolute() / chart.chart)),
    )
    options = ("--skip-tests", f"--namespace={namespace}", f"--kube-version={_kube_version()}")
    manifest = _output_of(["helm", "template", *options, *arguments], chart.chart)
    return manifest._replace(release=chart.release, helm_arguments=arguments)


def _kube_version() -> str:
    """The version of the lab's cluster, which is the only one that gets the manifests."""
    if not (context := lab_context()):
        return KUBE_VERSION

    try:
        versions = Release(context).kubectl("version", "--output=json", timeout_s=VERSION_TIMEOUT_S)
    except RaftLabError:  # `make lab` also replaces a cluster that has stopped
        return KUBE_VERSION
    return str(json.loads(versions)["serverVersion"]["gitVersion"])


def _output_of(command: Sequence[str], source: str) -> Manifest:
    done = programs.run(command, encoding="utf-8", errors="replace")
    if done.returncode:
        raise SettingsError(f"`{command[0]} {command[1]}` cannot render {source}: {done.stderr.strip()}")
    return Manifest(source, done.stdout, _parse(done.stdout, f"the output of {source}"))


def _read(file: Path, source: str) -> Manifest:
    try:
        text = read_text(file)
    except OSError as error:
        raise SettingsError(f"Cannot read {file}: {error.strerror}.") from None
    return Manifest(source, text, _parse(text, file))


def _parse(text: str, place: object) -> list[Object]:
    try:
        documents = list(yaml.safe_load_all(text))  # like Helm and kubectl, it accepts duplicate keys
    except (yaml.YAMLError, ValueError, RecursionError):
        documents = list(parse_documents(text, place))  # it also reads JSON with tabs, and explains an error
    return list(_objects_in(documents, place))


def _objects_in(documents: Iterable[object], place: object) -> Iterator[Object]:
    for document in filter(None, documents):
        if not isinstance(document, dict) or not {"apiVersion", "kind"} <= document.keys():
            raise SettingsError(f"{place} has a document without apiVersion and kind. List only Kubernetes manifests.")

        if document["kind"] == "List":
            yield from _objects_in(document.get("items") or (), place)
        else:
            yield document
