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

# The hash of an image's sources is its tag, because Kubernetes may keep running an old image under the same tag.
_LIBRARY_LISTS = ("tools/images/server.txt", "tools/images/lab.txt")
_SHARED_SOURCES = ("Dockerfile", ".dockerignore", "raft_zmq", "tools/images/programs", "tools/images/server.txt")
_SOURCES = {
    "server": (*_SHARED_SOURCES, "tools/images/server.toml"),
    "client": (*_SHARED_SOURCES, "tools/images/lab.txt", "pyproject.toml", "raftlab", "experiments", "client"),
}
_OWN_RAFT = "server-own-raft"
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


def _builds(run: Run, target: Target) -> list[Build]:
    """The server, the client and, with the user's Raft, a second server. That one contains the lab, like the client."""
    settings = [_version(), run.settings.base_image, run.settings.base_python, _architecture(run, target)]
    server, client = (
        Build(name=f"{target.registry}/raft-zmq-{stage}", tag=f"src-{content_hash(files, ROOT, settings)}", stage=stage)
        for stage, files in _SOURCES.items()
    )
    if not run.settings.raft:
        return [server, client]
    return [server, client, Build(name=server["name"], tag=f"{client['tag']}-{raft_hash(run)}", stage=_OWN_RAFT)]


def tag(run: Run, target: Target) -> str:
    """The chart's value image.tag, which names the tags of both images."""
    tags = {build["stage"]: build["tag"] for build in _builds(run, target)}
    return f"{tags.get(_OWN_RAFT, tags['server'])}+{tags['client']}"


def _is_built(run: Run, build: Build) -> bool:
    return not run.machine.ask("docker", "image", "inspect", "--format=.", f"{build['name']}:{build['tag']}").returncode


def require_built(run: Run, target: Target) -> None:
    is_just_built = (run.memory.pushed_to, run.memory.pushed_tag) == (target.registry, tag(run, target))  # or --check
    if not is_just_built and not all(_is_built(run, build) for build in _builds(run, target)):
        raise RefusalError(
            "The images of the current sources do not exist. "
            f"Build them with `{commands.playbook('playbooks/build.yml')}`."
        )


def _is_pushed(run: Run, build: Build) -> bool:
    """The version is the chart's default tag, so it must name the image without the user's Raft."""

    def manifest(tag: str) -> str:
        insecure = ["--insecure"] if build["name"].startswith("localhost:") else []
        return run.machine.ask("docker", "manifest", "inspect", *insecure, f"{build['name']}:{tag}").stdout

    source = manifest(build["tag"])
    return bool(source) and (build["stage"] == _OWN_RAFT or source == manifest(_version()))


def plan(run: Run, target: Target) -> Images:
    """What it takes to get the images into the target's registry."""
    planned, chart_tag, architecture = _builds(run, target), tag(run, target), _architecture(run, target)
    missing = [build for build in planned if not _is_built(run, build)]
    unpushed = [build for build in planned if not _is_pushed(run, build)]

    libraries_hash = content_hash(_LIBRARY_LISTS, ROOT, [run.settings.base_python, architecture])
    stamp = run.machine.build_dir / "wheelhouse" / "made-from"
    needs_libraries = bool(missing) and not (stamp.exists() and stamp.read_text(encoding="utf-8") == libraries_hash)
    if needs_libraries and not find_spec("pip"):
        raise RefusalError(f"The build needs pip beside this Ansible. Run `{commands.make('.venv')}`, and activate it.")

    run.changes += [f"Would build the image {build['name']}:{build['tag']}." for build in missing]
    if unpushed:
        run.changes.append(f"Would push the images to {target.registry}.")
    run.memory.pushed_to, run.memory.pushed_tag = target.registry, chart_tag

    needs_raft = any(build["stage"] == _OWN_RAFT for build in missing)
    raft_files, raft_dir = _raft_sources(run.settings.raft) if needs_raft else ([], ROOT)
    return Images(
        tag=chart_tag,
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
        pushes=unpushed,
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
