"""Partition a pod with policy routing in its network namespace, so that only the allowed addresses stay reachable.

The first rules route these addresses through the main table, and the last one routes everything else to a TUN device
that nobody reads. Reverse path filtering drops the incoming packets. Linux deletes the device with the process that
opened it, even after SIGKILL. The last rule then finds no route, and the main table applies again.
"""

import contextlib
import errno
import fcntl
import os
import socket
import struct
from collections.abc import Iterable, Iterator
from ipaddress import ip_address
from pathlib import Path
from typing import NamedTuple

from raftlab.clusters.linux.netlink import (
    CREATE,
    DELETE_RULE,
    NEW_ROUTE,
    NEW_RULE,
    REPLACE,
    attribute,
    bring_up,
    request,
)

PRIORITY = 7070  # of these rules; the main table's is 32766
TABLE = 77
MAIN = 254

DESTINATION, OUTPUT_DEVICE, RULE_PRIORITY = 1, 4, 6  # attributes
DEVICE = "raftlab"
TUN, NEW_DEVICE = "/dev/net/tun", 0x400454CA  # linux/if_tun.h
IS_TUN, WITHOUT_HEADER = 0x1, 0x1000
TO_TABLE, UNICAST, STATIC, SCOPE_LINK = 1, 1, 4, 253
FILTER = Path("/proc/sys/net/ipv4/conf/all/rp_filter")
STRICT = "1"


class Cut(NamedTuple):
    """The state needed to heal a partition: the open device, and the previous rp_filter setting."""

    device: int
    filter: str


def cut(allowed: Iterable[str]) -> Cut:
    """Allow packets to reach only these addresses."""
    addresses = [ip_address(address) for address in allowed]
    done = Cut(_open_device(), FILTER.read_text(encoding="utf-8").strip())
    FILTER.write_text(STRICT, encoding="utf-8")
    try:
        for family, version in ((socket.AF_INET, 4), (socket.AF_INET6, 6)):
            with contextlib.suppress(_NoSuchFamily):
                _add_rules(family, [address.packed for address in addresses if address.version == version])
    except OSError:
        heal(done)
        raise
    return done


def _open_device() -> int:
    """Create a device that exists as long as its file is open."""
    device = os.open(TUN, os.O_RDWR)
    fcntl.ioctl(device, NEW_DEVICE, struct.pack("16sH22x", DEVICE.encode(), IS_TUN | WITHOUT_HEADER))
    bring_up(DEVICE)
    return device


def _add_rules(family: int, allowed: Iterable[bytes]) -> None:
    route = struct.pack("=8BI", family, 0, 0, 0, TABLE, STATIC, SCOPE_LINK, UNICAST, 0)
    _request(
        NEW_ROUTE, REPLACE | CREATE, route + attribute(OUTPUT_DEVICE, struct.pack("=I", socket.if_nametoindex(DEVICE)))
    )
    for address in allowed:
        _request(NEW_RULE, CREATE, _rule(family, PRIORITY, MAIN, address))
    _request(NEW_RULE, CREATE, _rule(family, PRIORITY + 1, TABLE))


def heal(done: Cut) -> None:
    """Delete the device, its route, and the rules."""
    os.close(done.device)
    for family in (socket.AF_INET, socket.AF_INET6):
        for priority in (PRIORITY + 1, PRIORITY):
            with contextlib.suppress(_NoSuchFamily, FileNotFoundError):
                while True:
                    _request(DELETE_RULE, 0, struct.pack("=8BI", family, *[0] * 7, 0) + _priority(priority))
    FILTER.write_text(done.filter, encoding="utf-8")


def gateways(pid: int) -> Iterator[str]:
    """The gateways in a process's routing table. Kubernetes health checks can come from them."""
    lines = Path(f"/proc/{pid}/net/route").read_text(encoding="utf-8").splitlines()[1:]
    for hop in {line.split()[2] for line in lines} - {"00000000"}:
        yield socket.inet_ntoa(struct.pack("=I", int(hop, 16)))


class _NoSuchFamily(Exception):
    """The kernel does not support this address family, such as IPv6."""


def _rule(family: int, priority: int, table: int, destination: bytes = b"") -> bytes:
    header = struct.pack("=8BI", family, 8 * len(destination), 0, 0, table, 0, 0, TO_TABLE, 0)
    return header + _priority(priority) + (attribute(DESTINATION, destination) if destination else b"")


def _priority(priority: int) -> bytes:
    return attribute(RULE_PRIORITY, struct.pack("=I", priority))


def _request(kind: int, flags: int, body: bytes) -> None:
    """Send a request to the kernel. Raises OSError if it refuses."""
    try:
        request(kind, flags, body)
    except OSError as error:
        if error.errno in (errno.EAFNOSUPPORT, errno.EOPNOTSUPP):
            raise _NoSuchFamily from error
        raise
