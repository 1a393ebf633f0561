"""Turn the entries of `manifests` into plain Kubernetes objects. Helm and kubectl render charts and kustomizations."""

import json
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from raft_zmq.errors import SettingsError
from raft_zmq.text_file import read_text
from raft_zmq.yaml_file import parse_manifests
from raftlab.clusters import programs
from raftlab.clusters.kubernetes import helm
from raftlab.clusters.kubernetes.objects import Object
from raftlab.clusters.kubernetes.release import Release
from raftlab.servers.manifests.capabilities import ObjectKind, kinds_defined_by, kinds_in_crds, template_options
from raftlab.servers.manifests.inspection import DEFAULT_NAMESPACE
from raftlab.servers.server_yaml.server_format import Chart, RunningServer

SUFFIXES = (".yaml", ".yml", ".json")
CHART_FILE = "Chart.yaml"
KUSTOMIZATION_FILES = ("kustomization.yaml", "kustomization.yml", "Kustomization")


class RenderedManifest(NamedTuple):
    """Plain YAML or JSON, and the objects in it. Those of a chart are only a preview of what Helm will install."""

    source: str  # the file, chart or kustomization
    text: str
    objects: list[Object]
    release: str = ""  # of a chart
    helm_arguments: tuple[str, ...] = ()


def render_all(server: RunningServer, home: Path) -> list[RenderedManifest]:
    """Render every entry of the server's `manifests` as plain Kubernetes objects. Raises SettingsError."""
    rendered = {entry: render(entry, home) for entry in server.manifests if not isinstance(entry, Chart)}
    # The lab applies those before any chart, so each chart sees their kinds, and those of the charts before it.
    custom_kinds = [kind for plain in rendered.values() for kind in kinds_defined_by(objects_of(plain))]

    manifests = []
    for entry in server.manifests:
        if isinstance(entry, Chart):
            custom_kinds += kinds_in_crds(home / entry.chart)
            preview = _preview(entry, home, server.namespace, custom_kinds)
            custom_kinds += kinds_defined_by(preview.objects)
            manifests.append(preview)
        else:
            manifests += rendered[entry]
    return manifests


def render(entry: str | Chart, home: Path) -> list[RenderedManifest]:
    """The manifests of a file, a directory, a kustomization or a chart. Raises SettingsError."""
    if isinstance(entry, Chart):
        return [_preview(entry, home, "", kinds_in_crds(home / entry.chart))]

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


def objects_of(manifests: Iterable[RenderedManifest]) -> list[Object]:
    return [found for manifest in manifests for found in manifest.objects]


def installed_by_helm(release: Release, name: str) -> list[Object]:
    """The objects of a Helm release, without its hooks. They may differ from the preview."""
    command = helm.command(release, "get", "manifest", "--", name)
    return _output_of(command, f"the release {name}").objects


def _preview(chart: Chart, home: Path, namespace: str, custom_kinds: Iterable[ObjectKind]) -> RenderedManifest:
    """Render a chart with `helm template`.

    This needs no cluster, and is enough to find the nodes, their images and their namespace.
    """
    arguments = (
        *(f"--values={home.absolute() / name}" for name in chart.values),
        *(f"--set-json={name}={json.dumps(value, default=str)}" for name, value in chart.set.items()),
        *("--", chart.release, str(home.absolute() / chart.chart)),
    )
    place = Release(namespace=namespace or DEFAULT_NAMESPACE)
    command = helm.command(place, "template", "--skip-tests", *template_options(custom_kinds), *arguments)
    manifest = _output_of(command, chart.chart)
    return manifest._replace(release=chart.release, helm_arguments=arguments)


def _output_of(command: Sequence[str], source: str) -> RenderedManifest:
    done = programs.run(command, encoding="utf-8", errors="replace")
    if done.returncode:
        program, action, *_ = (word for word in command if not word.startswith("-"))
        raise SettingsError(f"`{program} {action}` cannot render {source}: {done.stderr.strip()}")
    return RenderedManifest(source, done.stdout, _parse(done.stdout, f"the output of {source}"))


def _read(file: Path, source: str) -> RenderedManifest:
    try:
        text = read_text(file)
    except OSError as error:
        raise SettingsError(f"Cannot read {file}: {error.strerror}.") from None
    return RenderedManifest(source, text, _parse(text, file))


def _parse(text: str, place: object) -> list[Object]:
    return list(_objects_in(parse_manifests(text, place), place))


def _objects_in(documents: Iterable[object], place: object) -> Iterator[Object]:
    for document in filter(None, documents):
        if not isinstance(document, dict) or not {"apiVersion", "kind"} <= document.keys():
            raise SettingsError(f"{place} has a document without apiVersion and kind. List only Kubernetes manifests.")

        if document["kind"] == "List":
            yield from _objects_in(document.get("items") or (), place)
        else:
            yield document
