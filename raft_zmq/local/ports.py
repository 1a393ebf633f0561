"""Find loopback ports that stay free for a node while it is stopped."""

import errno
import fcntl
import os
import random
import socket
import tempfile
from collections.abc import Collection, Iterator
from functools import cache
from itertools import islice
from pathlib import Path

HOST = "127.0.0.1"
# Well-known services use lower ports, and Linux, macOS and Windows use higher ones as ephemeral ports. Outside this
# range, another program's outgoing connection could take a stopped node's port.
PORTS = range(10_000, 32_768)
# A lock on byte N reserves port N until the process exits, which covers the time when the node is not listening.
RESERVATIONS = "raft-zmq-ports"


def free_ports(count: int, taken: Collection[int] = ()) -> list[int]:
    """Return `count` free ports, excluding `taken`, whose nodes may be stopped."""
    ports = (port for port in _shuffled_ports() if port not in taken)
    return list(islice((port for port in ports if is_free(port) and _reserve(port)), count))


def _shuffled_ports() -> Iterator[int]:
    """All ports in random order. They are drawn one at a time, because shuffling all of them takes 10 ms."""
    remaining = list(PORTS)
    while remaining:
        yield remaining.pop(random.randrange(len(remaining)))


def _reserve(port: int) -> bool:
    """Reserve the port against this project's other commands. Returns False if it is already reserved."""
    try:
        fcntl.lockf(_reservations(), fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
    except BlockingIOError:
        return False
    except OSError:
        pass  # not every file system has locks
    return True


@cache
def _reservations() -> int:
    """Open the file shared by all users. It stays open, because closing it would release all locks."""
    path = Path(tempfile.gettempdir(), RESERVATIONS)
    try:
        return os.open(path, os.O_RDWR)
    except FileNotFoundError:
        file = os.open(path, os.O_RDWR | os.O_CREAT, 0o666)
        os.fchmod(file, 0o666)
        return file


def is_free(port: int) -> bool:
    """Whether no program listens on the port."""
    with socket.socket() as listener:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # as in a node: ignore closed connections
        try:
            listener.bind((HOST, port))
        except OSError as error:
            return error.errno != errno.EADDRINUSE
    return True
