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

PRIORITY = 7070  # of these rules; the main table's is 32766
TABLE = 77
MAIN = 254

NETLINK, NETLINK_ROUTE = 16, 0  # `socket` defines these only on Linux
NEW_ROUTE, NEW_RULE, DELETE_RULE = 24, 32, 33  # linux/rtnetlink.h
DESTINATION, OUTPUT_DEVICE, RULE_PRIORITY = 1, 4, 6  # attributes
REQUEST, ACKNOWLEDGE, REPLACE, CREATE = 0x1, 0x4, 0x100, 0x400  # linux/netlink.h
DEVICE = "raftlab"
TUN, NEW_DEVICE, SET_FLAGS = "/dev/net/tun", 0x400454CA, 0x8914  # linux/if_tun.h, linux/sockios.h
IS_TUN, WITHOUT_HEADER, UP = 0x1, 0x1000, 0x1
TO_TABLE, UNICAST, STATIC, SCOPE_LINK = 1, 1, 4, 253
FILTER = Path("/proc/sys/net/ipv4/conf/all/rp_filter")
STRICT = "1"


class Cut(NamedTuple):
    """The state needed to heal a partition: the open device, and the previous rp_filter setting."""

    device: int
    filter: str


def cut(allowed: Iterable[str]) -> Cut:
    """Allow packets to reach only these addresses."""
    addresses = [ip_address(one) for one in allowed]
    done = Cut(_open_device(), FILTER.read_text(encoding="utf-8").strip())
    FILTER.write_text(STRICT, encoding="utf-8")
    try:
        for family, version in ((socket.AF_INET, 4), (socket.AF_INET6, 6)):
            with contextlib.suppress(_NoSuchFamily):
                _add_rules(family, [one.packed for one in addresses if one.version == version])
    except OSError:
        heal(done)
        raise
    return done


def _open_device() -> int:
    """Create a device that exists as long as its file is open."""
    device = os.open(TUN, os.O_RDWR)
    fcntl.ioctl(device, NEW_DEVICE, struct.pack("16sH22x", DEVICE.encode(), IS_TUN | WITHOUT_HEADER))
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as any_socket:
        fcntl.ioctl(any_socket, SET_FLAGS, struct.pack("16sH22x", DEVICE.encode(), UP))
    return device


def _add_rules(family: int, allowed: Iterable[bytes]) -> None:
    route = struct.pack("=8BI", family, 0, 0, 0, TABLE, STATIC, SCOPE_LINK, UNICAST, 0)
    _request(
        NEW_ROUTE, REPLACE | CREATE, route + _attribute(OUTPUT_DEVICE, struct.pack("=I", socket.if_nametoindex(DEVICE)))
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
    return header + _priority(priority) + (_attribute(DESTINATION, destination) if destination else b"")


def _priority(priority: int) -> bytes:
    return _attribute(RULE_PRIORITY, struct.pack("=I", priority))


def _attribute(kind: int, value: bytes) -> bytes:
    return struct.pack("=HH", 4 + len(value), kind) + value


def _request(kind: int, flags: int, body: bytes) -> None:
    """Send a request to the kernel. Raises OSError if it refuses."""
    with socket.socket(NETLINK, socket.SOCK_RAW, NETLINK_ROUTE) as kernel:
        kernel.send(struct.pack("=IHHII", 16 + len(body), kind, REQUEST | ACKNOWLEDGE | flags, 1, 0) + body)
        (number,) = struct.unpack_from("=i", kernel.recv(1 << 16), 16)
    if -number in (errno.EAFNOSUPPORT, errno.EOPNOTSUPP):
        raise _NoSuchFamily
    if number:
        raise OSError(-number, os.strerror(-number))
