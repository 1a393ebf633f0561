"""The format of evidence.json, in which the log collector describes the files of a run.

Times are UTC, formatted as in the node logs. An unknown time is "".
"""

import glob
from collections.abc import Iterator
from pathlib import Path
from typing import Literal

import msgspec

from raft_zmq.errors import SettingsError
from raft_zmq.text_file import read_text
from raftlab.verdict.parsers.lines import matching, read_lines
from raftlab.verdict.parsers.standing import Standing
from raftlab.verdict.parsers.timestamps import with_times_in_utc

MANIFEST_FILE = "evidence.json"
CLUSTER_FOLDER = "cluster"  # settings and versions, written by the collector

Role = Literal["node", "client", "history", "other"]


class ContainerRun(msgspec.Struct, frozen=True, kw_only=True):
    """The part of a file that one run of a container wrote."""

    restart: int | None  # the container's restart count; None for lines that Kubernetes no longer has
    first_line: int
    lines: int
    begin: str = ""
    end: str = ""  # the time of collection if the container was still running
    error: str = ""  # why kubectl could not read the log
    continues: bool = False  # whether it is known that no line is missing between the previous run and this one


class LogFile(msgspec.Struct, frozen=True, kw_only=True):
    """The log of a container, oldest run first. `path` is relative to the run's directory."""

    path: str
    pod: str
    container: str
    role: Role
    state: str  # "running", "deleted", "stopped", or the reason that Kubernetes gives, such as CrashLoopBackOff
    runs: tuple[ContainerRun, ...]


class Observation(msgspec.Struct, frozen=True, kw_only=True):
    """The status that a ready node reported to the client."""

    ts: str
    node: str
    term: int
    leader: str
    applied: int
    digest: str


class Period(msgspec.Struct, frozen=True, kw_only=True):
    """The time during which the client of playbooks/check.yml ran. The verdict covers nothing before it."""

    begin: str
    members: tuple[str, ...] = ()
    written_index: int = 0  # the leader's commit index after the client's last write
    observations: tuple[Observation, ...] = ()
    problems: tuple[str, ...] = ()  # what kept the client from producing complete evidence


class Diagnosis(msgspec.Struct, frozen=True, kw_only=True):
    """Why the deployment cannot work."""

    summary: str
    command: str  # shows more


class Manifest(msgspec.Struct, frozen=True, kw_only=True):
    """Where and when the files were collected: from a release, or from the `directory` of local nodes."""

    context: str = ""
    namespace: str = ""
    release: str = ""
    directory: str = ""
    collected: str
    files: tuple[LogFile, ...]
    period: Period | None = None
    diagnosis: Diagnosis | None = None
    standings: tuple[Standing, ...] = ()  # since 0.9.0; it lacks the running nodes that could not be asked

    def file_of(self, node: str) -> LogFile | None:
        return next((file for file in self.files if file.role == "node" and file.pod == node), None)


def read_manifest(folder: Path) -> Manifest | None:
    """Return None for logs that were saved in another way. Raises SettingsError."""
    path = folder / MANIFEST_FILE
    if not path.exists():
        return None
    try:
        return msgspec.json.decode(with_times_in_utc(read_text(path)), type=Manifest)
    except (msgspec.DecodeError, RecursionError) as error:
        raise SettingsError(f"Cannot read {path}: {error}. Collect the logs again, or delete this file.") from None


def altered_files(folder: Path, manifest: Manifest) -> Iterator[str]:
    """Describe each listed file that is missing, or has fewer lines than it had. An archive may omit an empty one."""
    for file in manifest.files:
        if file.path.startswith((f"{CLUSTER_FOLDER}/", ".")):  # no check reads these
            continue

        listed = sum(run.lines for run in file.runs)
        path = _find(folder, file.path)
        found = sum(1 for _ in read_lines(path, blank=True)) if path else 0
        if found < listed and not path:
            yield f"{file.path} is missing, although {MANIFEST_FILE} lists it."
        elif found < listed:
            yield f"{file.path} has only {found} of the {listed} lines that {MANIFEST_FILE} lists."


def _find(folder: Path, relative: str) -> Path | None:
    """The file at this path below the folder, in any letter case."""
    paths = [folder]
    for name in relative.lower().split("/"):
        paths = [path for parent in paths if parent.is_dir() for path in matching(parent, glob.escape(name))]
    return next((path for path in paths if path.is_file()), None)


def write_manifest(folder: Path, manifest: Manifest) -> None:
    (folder / MANIFEST_FILE).write_bytes(msgspec.json.format(msgspec.json.encode(manifest)) + b"\n")
