"""The images of the current sources: their tags, and whether they must be built or pushed."""

import hashlib
import os
import re
from collections.abc import Iterator, Sequence
from importlib.util import find_spec
from pathlib import Path

import yaml

from roles.decide.decisions import commands
from roles.decide.decisions.lab import Build, Images, Registry
from roles.decide.decisions.request import ROOT, RefusalError
from roles.decide.decisions.run import Run
from roles.decide.decisions.target import Target

# Their hash is the tag, because Kubernetes may keep running an old image if the tag stays the same.
_PACKAGES = ("raft_zmq", "raftlab", "experiments", "client")
_LIBRARY_LISTS = ("pyproject.toml", "requirements.txt")
_SOURCES = (*_PACKAGES, "Dockerfile", ".dockerignore", *_LIBRARY_LISTS, "tools/image.py")
_TARGETS = ("server", "client")
_HASH_DIGITS = 12


def content_hash(names: Sequence[str], folder: Path, settings: Sequence[object] = ()) -> str:
    """Identify the settings, and these files and directories of the folder, wherever it is."""
    digest = hashlib.sha256(" ".join(map(str, settings)).encode())
    for name in names:
        for file in _files(folder / name):
            digest.update(os.fsencode(file.relative_to(folder)))
            digest.update(hashlib.sha256(file.read_bytes()).digest())
    return digest.hexdigest()[:_HASH_DIGITS]


def _files(path: Path) -> Iterator[Path]:
    """Without byte code, and without the hidden files that editors leave in a directory."""
    if path.is_file():
        yield path
    elif path.is_dir() and path.name != "__pycache__":
        for child in sorted(path.glob("[!.]*")):
            yield from _files(child)


def _raft_sources(raft: str) -> tuple[list[str], Path]:
    """The user's Raft, the modules that it imports, and the folder to which their names are relative."""
    from raftlab.learning.runtime.sources import sources_of  # an upgrade without such a Raft needs no raftlab

    folder, files = sources_of(Path(raft))
    return [str(file.relative_to(folder)) for file in files], folder


def raft_hash(run: Run) -> str:
    return content_hash(*_raft_sources(run.settings.raft)) if run.settings.raft else ""


def _platform(target: Target) -> str:
    """kind runs on the platform of the engine. The user chooses that of any other cluster."""
    platform = "" if target.platform == "kind" else os.environ.get("DOCKER_DEFAULT_PLATFORM", "")
    if platform and not re.fullmatch("linux/(amd64|arm64)(/v[0-9]+)?", platform):
        raise RefusalError(f"DOCKER_DEFAULT_PLATFORM: expected linux/amd64 or linux/arm64, found '{platform}'.")
    return platform


def _architecture(run: Run, target: Target) -> str:
    platform = _platform(target)
    return platform.split("/")[1] if platform else run.machine.engine.stdout.strip()


def _version() -> str:
    return str(yaml.safe_load((ROOT / "chart" / "Chart.yaml").read_bytes())["version"])


def tags(run: Run, target: Target) -> list[str]:
    """The images without the user's Raft are always built too. The lab deploys the last tag."""
    settings = [_version(), run.settings.base_image, run.settings.base_python, _architecture(run, target)]
    source_tag = f"src-{content_hash(_SOURCES, ROOT, settings)}"
    return [source_tag, f"{source_tag}-{raft_hash(run)}"] if run.settings.raft else [source_tag]


def builds(registry: str, all_tags: list[str]) -> list[Build]:
    """One for each tag and image. Only the server with the second tag includes the user's Raft."""
    return [
        Build(
            name=f"{registry}/raft-zmq-{image}",
            tag=tag,
            stage="server-own-raft" if image == "server" and tag != all_tags[0] else image,
        )
        for tag in all_tags
        for image in _TARGETS
    ]


def _are_built(run: Run, planned: list[Build]) -> bool:
    references = [f"{build['name']}:{build['tag']}" for build in planned]
    return not run.machine.ask("docker", "image", "inspect", "--format=.", *references).returncode


def require_built(run: Run, target: Target) -> None:
    all_tags = tags(run, target)
    is_just_built = (run.memory.pushed_to, run.memory.pushed_tag) == (
        target.registry,
        all_tags[-1],
    )  # even with --check
    if not is_just_built and not _are_built(run, builds(target.registry, all_tags)):
        raise RefusalError(
            "The images of the current sources do not exist. "
            f"Build them with `{commands.playbook('playbooks/build.yml')}`."
        )


def _is_pushed(run: Run, name: str, all_tags: list[str]) -> bool:
    """The version is the chart's default tag, so it must name the image without the user's Raft."""

    def manifest(tag: str) -> str:
        insecure = ["--insecure"] if name.startswith("localhost:") else []
        return run.machine.ask("docker", "manifest", "inspect", *insecure, f"{name}:{tag}").stdout

    source = manifest(all_tags[0])
    return bool(source) and source == manifest(_version()) and all(map(manifest, all_tags[1:]))


def plan(run: Run, target: Target) -> Images:
    """What it takes to get the images into the target's registry."""
    all_tags, architecture = tags(run, target), _architecture(run, target)
    planned = builds(target.registry, all_tags)
    names = [build["name"] for build in planned[: len(_TARGETS)]]
    missing = [] if _are_built(run, planned) else planned
    needs_push = not all(_is_pushed(run, name, all_tags) for name in names)

    libraries_hash = content_hash(_LIBRARY_LISTS, ROOT, [run.settings.base_python, architecture])
    stamp = run.machine.build_dir / "wheelhouse" / "made-from"
    needs_libraries = bool(missing) and not (stamp.exists() and stamp.read_text(encoding="utf-8") == libraries_hash)
    if needs_libraries and not find_spec("pip"):
        raise RefusalError(f"The build needs pip beside this Ansible. Run `{commands.make('.venv')}`, and activate it.")

    if missing:
        run.changes.append(f"Would build the server and client images with the tag {all_tags[-1]}.")
    if needs_push:
        run.changes.append(f"Would push the images to {target.registry}.")
    run.memory.pushed_to, run.memory.pushed_tag = target.registry, all_tags[-1]

    raft_files, raft_dir = _raft_sources(run.settings.raft) if run.settings.raft and missing else ([], ROOT)
    return Images(
        names=names,
        tags=all_tags,
        version=_version(),
        platform=_platform(target),
        architecture=architecture,
        base=run.settings.base_image,
        base_python=run.settings.base_python,
        libraries_hash=libraries_hash,
        needs_libraries=needs_libraries,
        raft_dir=str(raft_dir),
        raft_files=raft_files,
        builds=missing,
        needs_push=needs_push,
    )


def plan_registry(run: Run, target: Target) -> Registry:
    """Only kind has one of the lab's own. A container with its name is this checkout's: see labs.select_lab."""
    name, port = f"{target.cluster}-registry", target.registry.partition(":")[2]
    if target.platform != "kind":
        return Registry(name=name, port=port, needs="nothing")

    found = run.machine.ask("docker", "container", "inspect", "--format={{.State.Running}}", name)
    if found.stdout.startswith("true"):
        return Registry(name=name, port=port, needs="nothing")

    run.changes.append(f"Would start the registry {name} on port {port}.")
    return Registry(name=name, port=port, needs="create" if found.returncode else "start")
