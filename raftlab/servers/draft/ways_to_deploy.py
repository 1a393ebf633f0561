"""Find the ways in which a user's folder can be deployed, and choose one."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

import yaml

from raft_zmq.errors import SettingsError
from raft_zmq.text_file import is_binary
from raftlab.clusters.kubernetes.objects import Object, field_of, name_of
from raftlab.servers.draft.addresses import selects_nodes
from raftlab.servers.draft.compose import command_advice, is_compose_file
from raftlab.servers.draft.files import distance, join, relative, text_of
from raftlab.servers.draft.nodes import NodeObjects, containers_of, possible_nodes
from raftlab.servers.draft.scripts import Command, applied_files
from raftlab.servers.draft.text import printable
from raftlab.servers.manifests.inspection import is_built_in, namespaces_of, replicas_of
from raftlab.servers.manifests.rendering import CHART_FILE, KUSTOMIZATION_FILES, SUFFIXES, objects_of, render
from raftlab.servers.server_yaml.server_format import Chart

IS_MANIFEST = re.compile(r"""(?=.*\bapiVersion["']?\s*:)(?=.*\bkind["']?\s*:)""", re.DOTALL)
CHART_NAME = re.compile(r"""^name:\s*["']?([a-z0-9][a-z0-9-]*)""", re.MULTILINE)
ORDER = {"Namespace": 0, "StatefulSet": 2, "Deployment": 3, "Job": 3, "Pod": 3}  # other kinds have 1
LISTED_MAX = 5
RECOGNIZED = (
    "The nodes must be the pods of one StatefulSet, or of at least three Deployments that have one replica each and "
    "run the same image."
)


class NoManifestsError(Exception):
    """The folder is not meant for Kubernetes, so its nodes will run as local processes. `advice` says what to edit."""

    def __init__(self, message: str, template: str = "own", advice: str = "") -> None:
        super().__init__(message)
        self.template, self.advice = template, advice


@dataclass
class ManifestChoice:
    """Entries for `manifests` that include the nodes."""

    entries: list[str | Chart]
    objects: list[Object]
    directory: Path  # of the nodes' file, chart or kustomization
    origin: str
    doubts: list[str] = field(default_factory=list)

    @property
    def nodes(self) -> NodeObjects:
        return possible_nodes(self.objects)[0]


class Manifests:
    """The plain manifests, charts and kustomizations of a folder, at any depth."""

    def __init__(self, root: Path, files: Sequence[Path], scripts: dict[Path, list[Command]]) -> None:
        self._root, self._files, self._scripts = root, files, scripts
        self._errors: dict[Path, str] = {}
        self._plain: dict[Path, list[Object]] = {}
        self._rendered: dict[Path, tuple[str | Chart, list[Object]]] = {}

        for file in files:
            try:
                self._read(file)
            except SettingsError as error:
                self._errors[file] = str(error)

        # A kustomization changes its resources, and its patches are incomplete.
        kustomized = [file.parent for file in self._rendered if file.name in KUSTOMIZATION_FILES]
        self._plain = {
            file: found for file, found in self._plain.items() if not any(map(file.is_relative_to, kustomized))
        }

    def _read(self, file: Path) -> None:
        if _is_rendered(file):
            directory = self._name(file.parent)
            entry = Chart(chart=directory, release=_chart_name(file)) if file.name == CHART_FILE else directory
            self._rendered[file] = entry, objects_of(render(entry, self._root))
        elif file.suffix.lower() in SUFFIXES and _may_be_manifest(text_of(file)):
            self._plain[file] = objects_of(render(self._name(file), self._root))

    def choose(self) -> ManifestChoice:
        """Choose the manifests that most likely deploy the nodes, and note the alternatives as doubts.

        Raises NoManifestsError, or SettingsError if the manifests have no nodes that the lab can find.
        """
        choices = sorted(self._choices(), key=lambda choice: bool(choice.nodes.problem))
        errors = [error for file, error in self._errors.items() if _may_have_nodes(file)]
        if not choices:
            raise self._without_nodes(list(dict.fromkeys(errors))[:LISTED_MAX])

        chosen = choices[0]
        others = dict.fromkeys(choice.origin for choice in choices if choice.directory != chosen.directory)
        if others:
            chosen.doubts.append(f"Check `manifests`: nodes are also defined in {_listed(list(others))}.")
        chosen.doubts += [
            f"Check `manifests`: {self._name(file)} is left out. {error}"
            for file, error in self._errors.items()
            if file.parent == chosen.directory or _is_rendered(file)
        ][:LISTED_MAX]
        return chosen

    def _choices(self) -> Iterator[ManifestChoice]:
        """Yield the ways to deploy the nodes, in order of preference."""
        yield from self._from_scripts()
        yield from self._from_directories()

        # The only overlay of a base is what its author deploys. Among several, nothing tells which one fits the lab.
        overlays = Counter(base for file in self._rendered for base in _resources_of(file))
        for file in sorted(self._rendered, key=lambda file: overlays[file.parent] == 1):
            entry, objects = self._rendered[file]
            if possible_nodes(objects):
                form = "chart" if isinstance(entry, Chart) else "kustomization"
                yield ManifestChoice([entry], objects, file.parent, self._describe(form, file.parent))

    def _from_scripts(self) -> Iterator[ManifestChoice]:
        """A script that applies the nodes, with what other scripts apply from the same directories."""
        applied = {
            script: [file for file in applied_files(commands) if file in self._plain]
            for script, commands in self._scripts.items()
        }
        for script, files in sorted(applied.items(), key=lambda item: -len(item[1])):
            if self._has_nodes(files):
                directories = {file.parent for file in files}
                also = [file for others in applied.values() for file in others if file.parent in directories]
                yield self._complete([*files, *also], f"the files that {self._name(script)} applies")

    def _from_directories(self) -> Iterator[ManifestChoice]:
        by_directory: dict[Path, list[Path]] = {}
        for file in self._plain:
            by_directory.setdefault(file.parent, []).append(file)
        if not any(map(self._has_nodes, by_directory.values())):  # each Deployment may have its own directory
            by_directory = {self._root: list(self._plain)}

        for directory, files in by_directory.items():
            if self._has_nodes(files):
                yield self._complete(sorted(files, key=self._order), self._describe("directory", directory))

    def _complete(self, files: Sequence[Path], origin: str) -> ManifestChoice:
        """Add the files that the nodes need from elsewhere, and leave out those that the lab cannot apply with them."""
        nodes = possible_nodes(self._objects(files))[0]
        main = next(file for file in files if nodes.workloads[0] in self._plain[file])
        rest = sorted(self._plain.keys() - set(files), key=lambda file: (distance(file.parent, main.parent), file))
        needed = [file for file in rest if any(_is_needed(found, nodes) for found in self._plain[file])]

        chosen: list[Path] = [main]
        left_out = {file: "no script applies it" for file in rest if file.parent == main.parent}
        for file in dict.fromkeys(each for each in [*files, *needed] if each != main):
            if not (conflict := _conflict(self._plain[file], self._objects(chosen))):
                chosen.append(file)
                left_out.pop(file, None)
            elif file in files:
                left_out[file] = conflict

        ordered = [file for file in dict.fromkeys([*needed, *files]) if file in chosen]
        doubts = [
            f"Check `manifests`: {self._name(file)} is left out, because {why}." for file, why in left_out.items()
        ]
        return ManifestChoice(
            [self._name(file) for file in ordered], self._objects(ordered), main.parent, origin, doubts
        )

    def _without_nodes(self, errors: Sequence[str]) -> Exception:
        """Return the error for a folder in which no nodes were found.

        A folder with manifests is refused, because a template for local processes would not test them.
        """
        if problem := "\n".join(errors) or printable(self._why_unfit()):
            return SettingsError(
                f"{problem}\nNothing was written. Correct this, and run the command again. To test the nodes as local "
                "processes instead, add `--like http`, or `--like own` for another protocol."
            )
        if compose := next(filter(is_compose_file, self._files), None):
            found = f"Found {self._name(compose)}, but the lab does not run Compose files."
            return NoManifestsError(found, "http", command_advice(compose, self._root))
        return NoManifestsError("Found no Kubernetes workload.")

    def _why_unfit(self) -> str:
        """Explain why the folder's workloads or templates cannot be the nodes; "" if it has neither."""
        sources = {**self._plain, **{file.parent: objects for file, (_, objects) in self._rendered.items()}}
        workloads = [
            f"{_workload(found)} in {self._name(path)}"
            for path, objects in sources.items()
            for found in objects
            if containers_of(found)
        ]
        if workloads:
            return f"Found {_listed(workloads)}. {RECOGNIZED}"
        if templates := [self._name(file) for file in self._errors if _is_template(file)]:
            return f"Found {_listed(templates)} with placeholders, outside a Helm chart. Render such files first."
        return ""

    def _has_nodes(self, files: Sequence[Path]) -> bool:
        return bool(possible_nodes(self._objects(files)))

    def _objects(self, files: Sequence[Path]) -> list[Object]:
        return [found for file in dict.fromkeys(files) for found in self._plain[file]]

    def _order(self, file: Path) -> int:
        return max((ORDER.get(found["kind"], 1) for found in self._plain[file]), default=1)

    def _describe(self, form: str, directory: Path) -> str:
        return f"the top {form}" if directory == self._root else f"the {form} {self._name(directory)}"

    def _name(self, path: Path) -> str:
        return relative(path, self._root)


def _chart_name(file: Path) -> str:
    found = CHART_NAME.search(text_of(file))
    return found[1] if found else Chart(chart="").release


def _resources_of(file: Path) -> set[Path]:
    """The files and bases that a kustomization lists."""
    try:
        settings = yaml.safe_load(text_of(file))
    except yaml.YAMLError:
        return set()
    names = (name for key in ("resources", "bases") for name in field_of(settings, key) or ())
    return {join(file.parent, str(name)) for name in names}


def _is_rendered(file: Path) -> bool:
    return file.name in (CHART_FILE, *KUSTOMIZATION_FILES)


def _is_template(file: Path) -> bool:
    return bool(re.search(r"\{[{%]", text_of(file)))


def _may_be_manifest(text: str) -> bool:
    return bool(IS_MANIFEST.match(text)) or is_binary(text)


def _may_have_nodes(file: Path) -> bool:
    text = text_of(file)
    names_workload = bool(re.search("StatefulSet|Deployment", text))
    return _is_rendered(file) or is_binary(text) or (names_workload and not _is_template(file))


def _is_needed(found: Object, nodes: NodeObjects) -> bool:
    """Whether this is the nodes' Service, or another object that they refer to by name."""
    if found["kind"] == "Service":
        return selects_nodes(found, nodes)
    return not containers_of(found) and name_of(found) in _strings([each.get("spec") for each in nodes.workloads])


def _strings(value: object) -> set[str]:
    if isinstance(value, dict | list):
        return {text for part in (value.values() if isinstance(value, dict) else value) for text in _strings(part)}
    return {str(value)}


def _conflict(objects: Sequence[Object], chosen: Sequence[Object]) -> str:
    """Why the lab cannot apply the objects together with the chosen ones; "" if it can."""
    defined = {(found["kind"], name_of(found)) for found in chosen}
    if any((found["kind"], name_of(found)) in defined for found in objects):
        return "it repeats an object of another file"
    if unknown := [found for found in objects if not is_built_in(found)]:
        return f"the lab's cluster does not know the kind {unknown[0]['kind']} of {unknown[0]['apiVersion']}"
    if len(namespaces_of([*chosen, *objects])) > 1:
        return "it uses another namespace"
    return ""


def _workload(found: Object) -> str:
    replicas = f" with {replicas_of(found)} replicas" if replicas_of(found) != 1 else ""
    return f"the {found['kind']} {name_of(found)} (image {NodeObjects([found]).image}){replicas}"


def _listed(texts: Sequence[str]) -> str:
    more = f" and {len(texts) - LISTED_MAX} more" if len(texts) > LISTED_MAX else ""
    return ", ".join(texts[:LISTED_MAX]) + more
