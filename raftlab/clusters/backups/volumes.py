"""Copies of a kind cluster's volumes. They need only Docker, so the cluster may be stopped, paused or broken."""

import re
import subprocess
import tarfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO

from raft_zmq.cli.backup_files import MODE
from raft_zmq.errors import RaftLabError
from raft_zmq.own_files import replacing
from raft_zmq.storage.identity import IDENTITY_FILE
from raftlab.clusters import programs
from raftlab.clusters.backups.selection import statefulset_of
from raftlab.clusters.kubernetes.kind_volumes import VOLUMES

SUFFIX = ".volumes.tar.gz"
_IN_A_VOLUME = re.compile(r"[^/]+/(?P<volume>[^/_]+)_(?P<namespace>[^/_]+)_(?P<claim>[^/]+)")
_NO_SUCH_PATH = re.compile("Could not find the file|No such container:path")  # depends on Docker's version


@dataclass
class VolumeCopy:
    """The volumes of one StatefulSet, or a single other volume."""

    file: Path
    archive: tarfile.TarFile
    claims: dict[str, str] = field(default_factory=dict)  # NAMESPACE/NAME by volume
    has_node_data: bool = False


def node_states(cluster: str) -> dict[str, str]:
    """Docker's state of each container of the cluster."""
    listed = _docker("ps", "--all", f"--filter=label=io.x-k8s.kind.cluster={cluster}", "--format={{.Names}} {{.State}}")
    return dict(line.split() for line in listed.splitlines())


def copy_volumes(states: dict[str, str], is_needed: Callable[[str], bool], prefix: Path) -> list[VolumeCopy]:
    """Copy the volumes as they are at one instant. Raises RaftLabError and OSError, and then leaves no file."""
    if all(state == "running" and _has_nothing_needed(node, is_needed) for node, state in states.items()):
        return []  # some engines cannot pause a container

    copies: dict[Path, VolumeCopy] = {}
    with ExitStack() as stack:
        for node, state in states.items():
            if state == "running":
                _docker("pause", node)
                stack.callback(_docker, "unpause", node)

        for member, content in (entry for node in states for entry in _read_volumes(node)):
            place = _IN_A_VOLUME.match(member.name)
            if not place or not is_needed(place["volume"]):
                continue

            file = Path(f"{prefix}-{place['namespace']}.{statefulset_of(place['claim']) or place['claim']}{SUFFIX}")
            if file not in copies:
                copies[file] = VolumeCopy(file, stack.enter_context(new_archive(file)))

            copy = copies[file]
            copy.archive.addfile(member, content)
            copy.claims[place["volume"]] = f"{place['namespace']}/{place['claim']}"
            copy.has_node_data |= member.name == f"{place[0]}/data/{IDENTITY_FILE}"
    return list(copies.values())


def _has_nothing_needed(node: str, is_needed: Callable[[str], bool]) -> bool:
    """Whether the volumes of this running kind node can be listed, and none of them is needed."""
    listed, problem = programs.capture(["docker", "exec", node, "sh", "-c", f"[ ! -e {VOLUMES} ] || ls {VOLUMES}"])
    return not problem and not any(is_needed(name.partition("_")[0]) for name in listed.splitlines())


@contextmanager
def new_archive(file: Path) -> Iterator[tarfile.TarFile]:
    """Open a new gzipped tar archive for the body to fill.

    The file gets its name once it is complete. Compression removes the preallocated space of the logs.
    """
    with replacing(file, MODE) as new, tarfile.open(new, "w:gz", compresslevel=1) as archive:
        yield archive


def _read_volumes(node: str) -> Iterator[tuple[tarfile.TarInfo, IO[bytes] | None]]:
    command = ["docker", "cp", f"{node}:{VOLUMES}", "-"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        problem = ""
        try:
            with tarfile.open(fileobj=process.stdout, mode="r|") as stream:
                for member in stream:
                    yield member, stream.extractfile(member) if member.isfile() else None
        except tarfile.ReadError as error:
            problem = str(error)
        stderr = process.communicate()[1].decode(errors="replace").strip()

    never_had_a_volume = _NO_SUCH_PATH.search(stderr)
    if (process.returncode or problem) and not never_had_a_volume:
        raise RaftLabError(f"Cannot copy the volumes of {node}: {stderr or problem}")


def _docker(*arguments: str) -> str:
    output, problem = programs.capture(["docker", *arguments])
    if problem:
        raise RaftLabError(f"`docker {arguments[0]}` failed: {problem}")
    return output
