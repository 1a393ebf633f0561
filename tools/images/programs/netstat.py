#!/usr/bin/env python
"""List the connections, or the listening sockets. This is a small subset of netstat."""

import argparse
import socket
import struct
from collections.abc import Iterator
from pathlib import Path

PROTOCOLS = ("tcp", "udp", "unix")
# In the order of the kernel's numbers, which start at 1. A UDP socket without a peer has the state CLOSE.
STATES = (
    *("ESTABLISHED", "SYN_SENT", "SYN_RECV", "FIN_WAIT1", "FIN_WAIT2", "TIME_WAIT"),
    *("CLOSE", "CLOSE_WAIT", "LAST_ACK", "LISTEN", "CLOSING"),
)
UNIX_LISTENING_FLAG = 1 << 16

Socket = tuple[bool, str]  # whether it listens, and its line


def internet_sockets(protocol: str) -> Iterator[Socket]:
    for table in (protocol, f"{protocol}6"):
        for _, local, remote, state, queues, *_ in _read_rows(table):
            sending_bytes, received_bytes = (int(queue, 16) for queue in queues.split(":"))
            addresses = f"{_address(local):23} {_address(remote):23}"
            line = f"{table:5} {received_bytes:6} {sending_bytes:6} {addresses} {STATES[int(state, 16) - 1]}"
            yield remote.endswith(":0000"), line


def unix_sockets() -> Iterator[Socket]:
    for _, _, _, flags, _, _, inode, *path in _read_rows("unix"):
        yield bool(int(flags, 16) & UNIX_LISTENING_FLAG), " ".join(["unix ", inode, *path])


def _read_rows(table: str) -> list[list[str]]:
    path = Path("/proc/net", table)
    if not path.exists():  # the kernel has no IPv6
        return []
    return [line.split() for line in path.read_text(encoding="utf-8", errors="replace").splitlines()[1:]]


def _address(text: str) -> str:
    """Convert `0100007F:1770` to `127.0.0.1:6000`. The kernel prints an address as 32-bit words in its byte order."""
    host, port = text.split(":")
    packed = b"".join(struct.pack("=I", int(host[start : start + 8], 16)) for start in range(0, len(host), 8))
    family = socket.AF_INET if len(packed) == 4 else socket.AF_INET6
    return f"{socket.inet_ntop(family, packed)}:{int(port, 16) or '*'}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("-n", action="store_true", help="numeric addresses (the default)")
    parser.add_argument("-l", dest="listening", action="store_true", help="listening sockets instead of connections")
    for flag, protocol in zip(("-t", "-u", "-x"), PROTOCOLS, strict=True):
        parser.add_argument(flag, f"--{protocol}", dest="protocols", action="append_const", const=protocol)
    options = parser.parse_args()

    print(f"Proto Recv-Q Send-Q {'Local Address':23} {'Foreign Address':23} State")
    for protocol in options.protocols or PROTOCOLS:
        for listens, line in unix_sockets() if protocol == "unix" else internet_sockets(protocol):
            if listens == options.listening:
                print(line)


if __name__ == "__main__":
    main()
