"""Change the devices, addresses and routes of the current network namespace. See `man 7 rtnetlink`."""

import fcntl
import os
import socket
import struct

NETLINK, NETLINK_ROUTE = 16, 0  # `socket` defines these only on Linux
NEW_LINK, NEW_ADDRESS, NEW_ROUTE, NEW_RULE, DELETE_RULE = 16, 20, 24, 32, 33  # linux/rtnetlink.h
REQUEST, ACKNOWLEDGE, REPLACE, CREATE = 0x1, 0x4, 0x100, 0x400  # linux/netlink.h
SET_FLAGS, UP, NO_ARP = 0x8914, 0x1, 0x80  # linux/sockios.h, linux/if.h


def attribute(kind: int, value: bytes) -> bytes:
    """Encode an attribute, padded to a multiple of four bytes."""
    return struct.pack("=HH", 4 + len(value), kind) + value + bytes(-len(value) % 4)


def request(kind: int, flags: int, body: bytes) -> None:
    """Send a request to the kernel. Raises OSError if it refuses."""
    with socket.socket(NETLINK, socket.SOCK_RAW, NETLINK_ROUTE) as kernel:
        kernel.send(struct.pack("=IHHII", 16 + len(body), kind, REQUEST | ACKNOWLEDGE | flags, 1, 0) + body)
        (number,) = struct.unpack_from("=i", kernel.recv(1 << 16), 16)
    if number:
        raise OSError(-number, os.strerror(-number))


def bring_up(device: str, flags: int = 0) -> None:
    """Enable a device, and replace its other flags."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as any_socket:
        fcntl.ioctl(any_socket, SET_FLAGS, struct.pack("16sH22x", device.encode(), UP | flags))
