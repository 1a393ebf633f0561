"""Find loopback ports that stay free for a node while it is stopped.

A node outlives the command that chose its ports, so no process can hold them for it. Instead, all commands on a machine
take their ports from one cycle, in which a port returns only after all the others.
"""

import errno
import fcntl
import os
import random
import socket
from collections.abc import Collection, Iterator
from contextlib import suppress
from itertools import islice
from pathlib import Path

HOST = "127.0.0.1"
# Well-known services use lower ports, and Linux, macOS and Windows use higher ones as ephemeral ports. Outside this
# range, another program's outgoing connection could take a stopped node's port.
PORTS = range(10_000, 32_768)
# Some servers also listen on the next port, so the cycle takes long steps. A prime makes it visit every port.
STEP = 14_071
# The position in the cycle. Ports belong to the machine, so this file is the same for each user and each TMPDIR.
CURSOR = Path("/tmp/raft-zmq-port-cursor")  # noqa: S108  # see _open_cursor
CURSOR_BYTES = 2


def free_ports(count: int, taken: Collection[int] = ()) -> list[int]:
    """Return `count` free ports, excluding `taken`, whose nodes may be stopped."""
    return list(islice((port for port in _cycle() if port not in taken and is_free(port)), count))


def _cycle() -> Iterator[int]:
    """The next ports, for at most one round."""
    position = random.randrange(len(PORTS))  # a reboot deletes the cursor, but stopped clusters keep their ports
    for _ in PORTS:
        with suppress(OSError):  # without a usable file, continue alone
            position = _advance_cursor(default=position)
        yield PORTS[position * STEP % len(PORTS)]
        position += 1


def _advance_cursor(default: int) -> int:
    """Return the machine's position in the cycle, and store the next one."""
    file = _open_cursor()
    try:
        fcntl.flock(file, fcntl.LOCK_EX)
        stored = os.pread(file, CURSOR_BYTES, 0)
        position = int.from_bytes(stored) if stored else default
        following = (position + 1) % len(PORTS)
        os.pwrite(file, following.to_bytes(CURSOR_BYTES), 0)
    finally:
        os.close(file)
    return position


def _open_cursor() -> int:
    """Open or create the file. Another user may have put a link there, which must not be followed."""
    try:
        file = os.open(CURSOR, os.O_RDWR | os.O_CREAT | os.O_EXCL)
    except FileExistsError:
        return os.open(CURSOR, os.O_RDWR | os.O_NOFOLLOW)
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
