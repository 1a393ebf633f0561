"""Recognize a Raft that was written for another interface, and name the command that can test it."""

import contextlib
import re
import shlex
from collections.abc import Iterable
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.base.texts import Text

# Message types that only Maelstrom has, or the import of one of its libraries. Executables contain them too.
MAELSTROM = re.compile(rb"init_ok|write_ok|jepsen-io/maelstrom|\n(from|import|use) maelstrom")
GO_RPC_IMPORT = b'"net/rpc"'
GO_RPC_SYMBOL = b"net/rpc.(*"  # a method's name in an executable
LESSONS_FIELD = b"commit_index"  # every response of a program for the lessons has it
FILE_BYTES_MAX = 64 << 20


def reject_other_interface(file: Path) -> None:
    """Raise SettingsError for a Maelstrom node, and for the executable of a net/rpc server."""
    content = _content(file)
    if MAELSTROM.search(content):
        raise runs_as_server(file, "maelstrom", file)
    _reject_go_rpc(file, content, GO_RPC_SYMBOL)


def reject_go_rpc_build(source: Path, program: Path) -> None:
    """Raise SettingsError if the source has compiled to a net/rpc server."""
    _reject_go_rpc(source, _content(program), GO_RPC_SYMBOL)


def reject_go_rpc_project(path: Path, files: Iterable[Path]) -> None:
    """Raise SettingsError if these files are the sources of a net/rpc server."""
    _reject_go_rpc(path, b"".join(_content(file) for file in files if file.suffix == ".go"), GO_RPC_IMPORT)


def runs_as_server(path: Path, like: str, *arguments: Path) -> SettingsError:
    command = shlex.join(["raftlab", "server", "new", "--like", like, *map(str, arguments)])
    named = path.resolve() if path == Path() else path
    problem = Text(
        t"{named} does not implement the interface that these lessons require. Test it as a server instead: {command}"
    )
    return SettingsError(problem)


def _reject_go_rpc(path: Path, content: bytes, mark: bytes) -> None:
    if mark in content and LESSONS_FIELD not in content.lower():
        raise runs_as_server(path, "go-rpc")


def _content(file: Path) -> bytes:
    with contextlib.suppress(OSError), file.open("rb") as content:  # the loader explains an unreadable file
        return content.read(FILE_BYTES_MAX)
    return b""
