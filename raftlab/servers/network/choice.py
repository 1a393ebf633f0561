"""Choose how local nodes reach each other: in network namespaces if the server works in them, or through the proxy."""

import re
import shlex
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.clusters.linux import namespaces
from raftlab.servers.server_yaml.command_files import fill_folder
from raftlab.servers.server_yaml.server_format import PLACEHOLDER, ServerDescription

LOOPBACK = re.compile(
    r"^(?![ \t]*(?:#|//)).*?(\b127\.0\.0\.\d+|\blocalhost\b|\[::1\])", re.MULTILINE
)  # not in comments
SCRIPT_BYTES_MAX = 1 << 20


class NetworkChoice:
    """The method for all clusters of one command. Raises SettingsError if the server needs an unavailable one."""

    def __init__(self, server: ServerDescription, home: Path) -> None:
        if server.needs_namespaces and (problem := namespaces.problem()):
            raise SettingsError(f"This server.yaml needs a network namespace for each node, but {problem}.")
        self.why_proxy = "" if server.needs_namespaces else next(filter(None, _reasons_for_proxy(server, home)), "")
        # Only a start can show what a compiled program has hard-coded, or what it needs from the host.
        self.is_tentative = not self.why_proxy and not server.needs_namespaces

    def __str__(self) -> str:
        if self.why_proxy:
            return f"Network: the lab's proxy, because {self.why_proxy}."
        return "Network: a namespace for each node, with no route to this machine or beyond."


def _reasons_for_proxy(server: ServerDescription, home: Path) -> Iterator[str]:
    if server.network == "proxy":
        yield "server.yaml selects it"
    if "host" not in server.placeholders:
        ports = (name for name in PLACEHOLDER.findall(server.node + server.peer) if "port" in name)
        yield from (f"server.yaml uses {{{name}}} without {{host}}" for name in ports)
    for name, text in _texts(server, home):
        if found := LOOPBACK.search(text):
            yield f"{name} contains {found[1]}"
    yield namespaces.problem()


def _texts(server: ServerDescription, home: Path) -> Iterator[tuple[str, str]]:
    """The server's commands, and the scripts and configuration files that they name."""
    yield "server.yaml", server.peer
    for command in (server.node, server.client, *server.checks.values()):
        yield "server.yaml", str(command)
        words = shlex.split(command) if isinstance(command, str) else []
        for part in (part for word in words for part in (word, *re.split(r"""[\s=:,;"']""", word))):
            path = home / fill_folder(part, home)
            with suppress(OSError, UnicodeDecodeError):  # not a path, or a compiled program
                if path.is_file() and path.stat().st_size < SCRIPT_BYTES_MAX:
                    yield path.name, path.read_text(encoding="utf-8")
