"""Copies a server to a folder from which it also starts on other machines, with its files and without their paths."""

import os
import re
import shlex
import shutil
import tempfile
from pathlib import Path
from typing import NamedTuple

import click
import msgspec

from raft_zmq.errors import RaftLabError
from raftlab.described_file import to_yaml
from raftlab.foreign.cluster import local_cluster
from raftlab.foreign.contract import HttpClient, Server
from raftlab.foreign.file import read_server
from raftlab.foreign.programs import FOLDER, PART, fill_folder, program, split_variables
from raftlab.foreign.trial import begin
from raftlab.remote.process_group import run

FILE = "server.yaml"
NODES = 3
NOT_COPIED = (".*", "artifacts", "__pycache__")
BYTES_MAX = 100 << 20  # of all files together
SECRET = b"PRIVATE KEY-----"
VERSION_S = 5.0
RUNS_OTHERS = re.compile(r"python[\d.]*|java|node|deno|bun|ruby|dotnet|(ba|da|z)?sh|env|nice")


class ServerCopy(NamedTuple):
    """What the folder has: the files of the user, the commands of the nodes, and the version that the server says."""

    files: list[str]
    commands: list[str]
    version: str


def copy_server(file: Path, target: Path) -> ServerCopy:
    """Write server.yaml with the files that its commands name, or all files beside it if the server needs more.

    Raises RaftLabError if it does not start there.
    """
    server, home = read_server(file), file.parent.resolve()
    target.mkdir(parents=True)
    node = _copy_named(server.node, home, target)
    client = _copy_named(server.client, home, target) if isinstance(server.client, str) else server.client
    checks = {name: _copy_named(one, home, target) for name, one in server.checks.items() if isinstance(one, str)}
    if isinstance(client, HttpClient) and client.headers:
        click.echo(f"The report's {FILE} contains your HTTP headers. Remove any secrets before you publish it.")
    server = msgspec.structs.replace(server, node=node, client=client, mit="", image="", manifest="", **checks)
    (target / FILE).write_text(to_yaml(server), encoding="utf-8")
    try:
        commands = _start(target / FILE)
    except RaftLabError:
        _copy_all(home, target)
        commands = _start(target / FILE)
    files = sorted(str(path.relative_to(target)) for path in target.rglob("*") if path.is_file())
    return ServerCopy(files, commands, _version(server, target))


def _copy_named(command: str, home: Path, target: Path) -> str:
    """Copy the files that the command names. Returns the command with their new places."""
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
    """How to call a program that other machines have in another place; "" if it belongs to the user."""
    return "python3" if name.startswith("python") else name if shutil.which(name) else ""


def _copy_all(home: Path, target: Path) -> None:
    """Copy all files of the server's folder, but no hidden ones."""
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
    """Copy a file with its execute permission, unless it has a private key."""
    if SECRET not in path.read_bytes():
        place.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(path, place)


def _start(file: Path) -> list[str]:
    """Start the server, and execute the first operations. Returns the commands of its nodes."""
    server = read_server(file)
    with (
        tempfile.TemporaryDirectory(prefix="raftlab-") as folder,
        local_cluster(server, file.parent, server.nodes or NODES, Path(folder)) as cluster,
    ):
        begin(cluster, Path(folder))
        return [shlex.join(node.command).replace(str(Path(folder).resolve()), "") for node in cluster.nodes]


def _version(server: Server, home: Path) -> str:
    """What the program of a node prints for --version; "" if it does not know this option, or only runs the server."""
    _, (first, *_) = split_variables(shlex.split(server.node))
    if RUNS_OTHERS.fullmatch(Path(first).name):
        return ""
    with tempfile.TemporaryDirectory(prefix="raftlab-") as folder:  # it may start as a server
        output, code = run([program(fill_folder(first, home), home), "--version"], VERSION_S, cwd=folder)
    line = output.partition("\n")[0]
    return line if code == 0 and any(map(str.isdigit, line)) else ""
