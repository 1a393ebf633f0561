"""Keep forked children from holding a node's data directory and ports, which would outlive the node."""

import os
import socket
import stat
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from raft_zmq.settings import Settings
from raft_zmq.storage.identity import LOCK_FILE

_nodes: list[tuple[Path, set[int]]] = []  # the lock file and the ports of each


def close_in_children(settings: Settings, *, serves_pages: bool = True) -> Callable[[], None]:
    """Have forked children close the node's lock, listeners and accepted connections, until the result is called."""
    ports = {settings.peer_port, settings.client_port, *([settings.http_port] if serves_pages else [])}
    _nodes.append(node := (Path(settings.data_dir, LOCK_FILE), ports))
    return lambda: _nodes.remove(node)


def _close_inherited() -> None:
    """Search all descriptors, because libzmq does not tell which are its own."""
    for lock_file, ports in _nodes:
        for descriptor in map(int, os.listdir("/dev/fd")):  # noqa: PTH208  # numbers
            with suppress(OSError):  # the listing's descriptor is closed, and the lock file may be gone
                if _tcp_port(descriptor) in ports or os.path.samestat(os.fstat(descriptor), lock_file.stat()):
                    with Path(os.devnull).open("rb") as null:  # keeps the number taken, as its owner may close it
                        os.dup2(null.fileno(), descriptor, inheritable=False)


def _tcp_port(descriptor: int) -> int | None:
    """The local port, if this is a TCP socket."""
    if not stat.S_ISSOCK(os.fstat(descriptor).st_mode):
        return None
    timeout_s = socket.getdefaulttimeout()
    socket.setdefaulttimeout(None)  # it would make the socket non-blocking, also for the parent
    try:
        with socket.socket(fileno=os.dup(descriptor)) as copy:
            is_tcp = copy.family in (socket.AF_INET, socket.AF_INET6) and copy.type == socket.SOCK_STREAM
            return copy.getsockname()[1] if is_tcp else None
    finally:
        socket.setdefaulttimeout(timeout_s)


os.register_at_fork(after_in_child=_close_inherited)
