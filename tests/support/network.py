"""A network for some tests alone.

Chromium ends its requests with ERR_NETWORK_CHANGED whenever the machine gets or loses an address, also those to
127.0.0.1. Each container that starts or ends causes that.
"""

import ctypes
import fcntl
import socket
import struct
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

CLONE_NEWNET = 0x40000000
SIOCSIFFLAGS, IFF_UP = 0x8914, 1


@contextmanager
def own_network() -> Iterator[None]:
    """Meanwhile, this thread and all that it starts see only 127.0.0.1. Without Linux or root, nothing changes."""
    if sys.platform != "linux":
        yield
        return
    libc = ctypes.CDLL(None)
    with Path("/proc/thread-self/ns/net").open("rb") as before:
        if libc.unshare(CLONE_NEWNET) != 0:
            yield
            return
        try:
            with socket.socket() as control:
                fcntl.ioctl(control, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
            yield
        finally:
            assert libc.setns(before.fileno(), CLONE_NEWNET) == 0
