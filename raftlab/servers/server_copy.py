"""Copy a server and its files to a self-contained directory that also works on other machines."""

import os
import re
import shlex
import shutil
import tempfile
from pathlib import Path
from typing import NamedTuple

import msgspec

from raft_zmq.errors import RaftLabError
from raftlab.base.described_file import to_yaml
from raftlab.clusters.linux.process_group import run
from raftlab.servers.cluster import local_cluster
from raftlab.servers.server_yaml.command_files import FOLDER, PART, fill_folder, program, split_variables
from raftlab.servers.server_yaml.reading import read_server
from raftlab.servers.server_yaml.server_format import ServerDescription
from raftlab.servers.smoke_test.first_operations import begin

FILE = "server.yaml"
NODES = 3
NOT_COPIED = (".*", "artifacts", "__pycache__")
BYTES_MAX = 100 << 20  # for all files combined
SECRET = b"PRIVATE KEY-----"
VERSION_S = 5.0
LAUNCHERS = re.compile(r"python[\d.]*|java|node|deno|bun|ruby|dotnet|(ba|da|z)?sh|env|nice")


class ServerCopy(NamedTuple):
    """The contents of the copy: the user's files, the node commands, and the version that the server reports."""

    files: list[str]
    commands: list[str]
    version: str


def copy_server(file: Path, target: Path) -> ServerCopy:
    """Copy server.yaml and the files that its commands refer to, or the whole directory if the server needs more.

    Raises RaftLabError if the copy does not start.
    """
    server, home = read_server(file), file.parent.resolve()
    target.mkdir(parents=True)
    node = _copy_named(server.node, home, target)
    client = _copy_named(server.client, home, target) if isinstance(server.client, str) else server.client
    checks = {name: _copy_named(check, home, target) for name, check in server.checks.items() if isinstance(check, str)}
    server = msgspec.structs.replace(server, node=node, client=client, mit="", image="", manifest="", **checks)
    (target / FILE).write_text(to_yaml(server), encoding="utf-8")
    try:
        commands = _start(target / FILE)
    except RaftLabError:
        _copy_all(home, target)
        commands = _start(target / FILE)
    files = sorted(str(path.relative_to(target)) for path in target.rglob("*") if path.is_file())
    return ServerCopy(files, commands, _version(server, target))


def starts(file: Path) -> bool:
    """Whether the server starts and passes the smoke test."""
    try:
        _start(file)
    except RaftLabError:
        return False
    return True


def _copy_named(command: str, home: Path, target: Path) -> str:
    """Copy the files that the command refers to. Returns the command with updated paths."""
    command = command.replace(str(home), FOLDER)
    words = shlex.split(command)
    variables, _ = split_variables(words)
    for number, word in enumerate(words):
        for part in PART.findall(word):
            path = Path(os.path.normpath(home / fill_folder(part, home)))
            if not ("/" in part or "." in part) or not path.is_file():
                continue
            if path.is_relative_to(home):
                _copy(path, target / path.relative_to(home))
            elif number == len(variables) and (installed := _installed(path.name)):
                command = command.replace(part, installed)
            else:
                _copy(path, target / path.name)
                command = command.replace(part, f"./{path.name}")
    return command


def _installed(name: str) -> str:
    """The portable name of an installed program; "" if the program belongs to the user."""
    if name.startswith("python"):
        return "python3"
    return name if shutil.which(name) else ""


def _copy_all(home: Path, target: Path) -> None:
    """Copy all files in the server's directory, except hidden ones."""
    ignore = shutil.ignore_patterns(*NOT_COPIED)
    size = 0
    for folder, folders, names in os.walk(home):
        left_out = ignore(folder, [*folders, *names])
        folders[:] = [name for name in folders if name not in left_out]
        for path in (Path(folder, name) for name in names if name not in left_out):
            size += path.stat().st_size if path.is_file() else 0
            if size > BYTES_MAX:
                raise RaftLabError(
                    f"The server needs more files than its commands refer to, and {home} is larger than "
                    f"{BYTES_MAX >> 20} MiB. Move server.yaml to a directory that contains only the server's files."
                )
            if path.is_file() and not (target / path.relative_to(home)).exists():
                _copy(path, target / path.relative_to(home))


def _copy(path: Path, place: Path) -> None:
    """Copy a file with its permissions, unless it contains a private key."""
    if SECRET not in path.read_bytes():
        place.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(path, place)


def _start(file: Path) -> list[str]:
    """Start the server and run the smoke test. Returns the node commands."""
    server = read_server(file)
    with (
        tempfile.TemporaryDirectory(prefix="raftlab-") as folder,
        local_cluster(server, file.parent, server.nodes or NODES, Path(folder)) as cluster,
    ):
        begin(cluster, Path(folder))
        return [shlex.join(node.command).replace(str(Path(folder).resolve()), "") for node in cluster.nodes]


def _version(server: ServerDescription, home: Path) -> str:
    """The node program's --version output; "" if it lacks that option or is only an interpreter or wrapper."""
    _, (first, *_) = split_variables(shlex.split(server.node))
    if LAUNCHERS.fullmatch(Path(first).name):
        return ""
    with tempfile.TemporaryDirectory(prefix="raftlab-") as folder:  # the program may start a server instead
        output, code = run([program(fill_folder(first, home), home), "--version"], VERSION_S, cwd=folder)
    line = output.partition("\n")[0]
    return line if code == 0 and any(map(str.isdigit, line)) else ""
