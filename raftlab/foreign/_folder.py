"""Write server.yaml for a folder that has its own manifests and Dockerfiles."""

import re
from collections.abc import Sequence
from pathlib import Path

import yaml

from raftlab.foreign._folder_files import list_files, relative, text_of
from raftlab.foreign._folder_images import Builds
from raftlab.foreign._folder_manifests import choose_manifests
from raftlab.foreign._folder_scripts import is_script, read_script
from raftlab.foreign._manifests import Object, field_of, mapping_at, pod_labels, read_manifests

PLAIN = re.compile(r"[\w.][\w ./=&:@-]*(?<![ :])", re.ASCII)
PERSISTENT = ("persistentVolumeClaim", "hostPath", "nfs")


class Draft:
    """The text of server.yaml. Each of the `warnings` is also a comment in it."""

    def __init__(self) -> None:
        self.text = (
            "# The lab builds the images, applies the manifests unchanged in its kind cluster, and tests the pods.\n"
        )
        self.warnings: list[str] = []
        self.uses_go_rpc = False

    def section(self, comment: str) -> None:
        self.add(f"\n# {comment}")

    def add(self, line: str) -> None:
        self.text += f"{line}\n"

    def warn(self, text: str, indent: str = "") -> None:
        self.warnings.append("".join(char if char.isprintable() else "?" for char in text))
        self.add(f"{indent}# {self.warnings[-1]}")


def describe_folder(folder: Path) -> Draft | None:
    """None if the folder is not a project with a StatefulSet. Raises SettingsError for an invalid manifest."""
    root = folder.resolve()
    manifests, warnings = ([], []) if root == Path.home().resolve() else choose_manifests(root)
    objects = read_manifests(manifests)
    sets = [found for found in objects if found["kind"] == "StatefulSet"]
    if not sets:
        return None

    draft = Draft()
    draft.section("In the order of applying. All paths are relative to this file.")
    for warning in warnings:
        draft.warn(warning)
    draft.add(f"manifests: [{', '.join(_scalar(relative(file, root)) for file in manifests)}]")

    files = list_files(root)
    commands = [command for file in files if is_script(file) for command in read_script(file)]
    _add_pods(draft, sets)
    _add_addresses(draft, sets[0], _services(objects, sets[0]))
    _add_storage(draft, sets[0])
    _add_images(draft, objects, Builds(root, files, commands))
    _add_client(draft, files)
    return draft


def _add_pods(draft: Draft, sets: Sequence[Object]) -> None:
    labels = ",".join(map("=".join, pod_labels(sets[0]).items()))
    draft.section("The labels of the StatefulSet's pods.")
    if len(sets) > 1:
        draft.warn(f"Check `pods`: there are {len(sets)} StatefulSets, and this is the first, {_name(sets[0])}.")
    if not labels:
        draft.warn("Add labels to the StatefulSet's pod template, and put them in `pods`, such as app=raft.")
    draft.add(f"pods: {_scalar(labels)}")


def _services(objects: Sequence[Object], nodes: Object) -> list[Object]:
    """The Services that may be meant for the nodes, those for clients first. Even with a wrong selector."""
    others = [
        pod_labels(found) or mapping_at(found, "metadata", "labels") for found in objects if _is_other(found, nodes)
    ]
    services = [
        found
        for found in objects
        if found["kind"] == "Service"
        and (_selects(found, pod_labels(nodes)) or not any(_selects(found, labels) for labels in others))
    ]
    return sorted(services, key=lambda found: (_is_headless(found), not _selects(found, pod_labels(nodes))))


def _is_other(found: Object, nodes: Object) -> bool:
    return found is not nodes and bool(_containers(found))


def _is_headless(service: Object) -> bool:
    return bool(field_of(service, "spec", "clusterIP") == "None")


def _selects(service: Object, labels: dict[str, str]) -> bool:
    selector = mapping_at(service, "spec", "selector")
    return bool(selector) and selector.items() <= labels.items()


def _add_addresses(draft: Draft, nodes: Object, services: Sequence[Object]) -> None:
    declared = [port for container in _containers(nodes) for port in _items(container, "ports")]
    numbers = {port.get("name"): port.get("containerPort") for port in declared}
    targets = {  # the Service's port for each port of a pod
        numbers.get(target, target): port.get("port")
        for port in (_items(services[0], "spec", "ports") if services else [])
        if (target := port.get("targetPort", port.get("port")))
    }
    listening = [port.get("containerPort") for port in declared] or list(targets)
    ports = [port for port in [port for port in targets if port in listening] or listening if isinstance(port, int)]

    draft.section("The port on which each pod accepts clients.")
    if len(ports) > 1:
        draft.warn(f"Check `port`: it is the first of {', '.join(map(str, ports))}.")
    if not ports:
        draft.warn("Add `port`: the manifests do not name one.")
    draft.add(f"port: {ports[0]}" if ports else "# port: 6000")

    draft.section("The lab also writes and reads through this Service: NAME or NAME:PORT.")
    if not services:
        draft.warn("The manifests have no Service for the nodes. If you add one, name it in `service`.")
        return
    if len(services) > 1 and _is_headless(services[0]) == _is_headless(services[1]):
        draft.warn(f"Check `service`: it could also be {_name(services[1])}.")
    port = next(iter(ports), None)
    exposed = targets.get(port) or next(iter(targets.values()), None) or port
    draft.add(f"service: {_scalar(_name(services[0]) + ('' if exposed == port else f':{exposed}'))}")


def _add_storage(draft: Draft, nodes: Object) -> None:
    volumes = _items(nodes, "spec", "template", "spec", "volumes")
    if field_of(nodes, "spec", "volumeClaimTemplates") or any(kind in each for each in volumes for kind in PERSISTENT):
        return
    draft.section("The StatefulSet has no persistent volume, so data may be lost when all pods are deleted at once.")
    draft.add("# Remove this line if the data must survive that.")
    draft.add("in_memory: true")


def _add_images(draft: Draft, objects: Sequence[Object], builds: Builds) -> None:
    programs: dict[str, set[str]] = {}
    for container in (container for found in objects for container in _containers(found)):
        if isinstance(image := container.get("image"), str):
            command = container.get("command")
            first = command[:1] if isinstance(command, list) else []
            programs.setdefault(image, set()).update(Path(str(word)).name for word in first)
    recipes = {image: builds.recipe(image, names) for image, names in programs.items()}

    draft.section("`build` runs first, with sh, in this file's directory. Docker then builds `directory`.")
    if any(recipes.values()):
        draft.add("images:")
    for image, recipe in recipes.items():
        if recipe:
            draft.add(f"  {_scalar(image)}:")
            for warning in recipe.warnings:
                draft.warn(warning, indent="    ")
            draft.add(f"    directory: {_scalar(recipe.directory)}")
            if recipe.build:
                draft.add(f"    build: {_scalar(recipe.build)}")
    if pulled := [image for image, recipe in recipes.items() if not recipe]:
        note = f"Pulled from a registry, because no Dockerfile matches: {', '.join(map(_scalar, pulled))}."
        draft.warn(f"{note} If you build one, add it to `images`.")


def _add_client(draft: Draft, files: Sequence[Path]) -> None:
    sources = (text_of(file) for file in files if file.suffix == ".go")
    draft.uses_go_rpc = any('"net/rpc"' in text for text in sources)
    if draft.uses_go_rpc:
        draft.section("The lab compiles lab-client.go. Its method and type names must match your server's.")
        draft.add("client: ./lab-client")
        return
    draft.section("A client program, or HTTP requests. For an example: raftlab server new --like http example.yaml")
    draft.warn("Edit `client`: the code does not use Go's net/rpc, so the lab does not know its protocol.")
    draft.add("client: ./EDIT-ME")


def _containers(found: Object) -> list[Object]:
    pod = field_of(found, "spec", "template", "spec") or found.get("spec")
    return [*_items(pod, "containers"), *_items(pod, "initContainers")]


def _items(found: object, *path: str) -> Sequence[Object]:
    items = field_of(found, *path)
    return [item for item in items if isinstance(item, dict)] if isinstance(items, list) else []


def _name(found: Object) -> str:
    return str(field_of(found, "metadata", "name"))


def _scalar(text: str) -> str:
    """YAML that is read as this string, on one line, also inside a list."""
    if PLAIN.fullmatch(text) and ": " not in text and not text[0].isdigit() and yaml.safe_load(text) == text:
        return text
    return yaml.safe_dump(text, default_style='"', allow_unicode=True, width=1 << 30).strip()
