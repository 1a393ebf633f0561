"""List this machine's TCP connections and the processes that own them (Linux only)."""

import os
import socket
import struct
from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress
from ipaddress import ip_address
from pathlib import Path
from typing import NamedTuple

from raft_zmq.processes import running, with_descendants

TABLES = (Path("/proc/net/tcp"), Path("/proc/net/tcp6"))
LOCAL, REMOTE, STATE, INODE = 1, 2, 3, 9  # columns of these tables
ESTABLISHED, LISTENS = "01", "0A"
IPV4_IN_IPV6 = "0000000000000000FFFF0000"

# A request to the kernel about sockets: man 7 sock_diag
NETLINK, SOCK_DIAG = 16, 4  # the socket family, which Python defines only on Linux, and the protocol
BY_FAMILY = 20  # message type of the query and its replies
REQUEST, ALL, DONE, ERROR = 0x1, 0x300, 3, 2  # flags, and message types of the final reply
HEADER = struct.Struct("=IHHII")  # length, type, flags, sequence number, sender
QUERY = struct.Struct("=BBBxI")  # family, protocol, extensions, states
ENDS = struct.Struct("!HH16s16s")  # both ports and both addresses
ANY_INTERFACE, NO_COOKIE = bytes(4), b"\xff" * 8
REMOTE_AT, INODE_AT, INFO_AT = (HEADER.size + size for size in (24, 68, 72))  # in the reply
INFO, ONLY_ESTABLISHED = 2, 1 << 1
ATTRIBUTE = struct.Struct("=HH")  # length, kind
SENT_AT = 156  # tcpi_data_segs_out in linux/tcp.h

Address = tuple[str, int]


class TcpConnection(NamedTuple):
    """One end of a connection. `accepted` means that this is the listening side."""

    local: str
    remote: str
    accepted: bool


def is_possible() -> bool:
    """Whether this system reports which process owns a connection."""
    return TABLES[0].exists()


def find_inode(local: Address, remote: Address) -> int:
    """The inode of the socket with these local and remote addresses; 0 if no process owns it."""
    try:
        return _query_inode(local, remote)
    except OSError:  # sandboxes lack netlink. The tables are slower, because they list all sockets.
        ends = [_plain(*address) for address in (local, remote)]
        return next((int(row[INODE]) for row in _rows() if [_address(row[LOCAL]), _address(row[REMOTE])] == ends), 0)


def _plain(host: str, port: int) -> str:
    host = host.removeprefix("::ffff:")
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def _rows() -> list[list[str]]:
    return [line.split() for table in TABLES if table.exists() for line in table.read_text("ascii").splitlines()[1:]]


def _query_inode(local: Address, remote: Address) -> int:
    family = socket.AF_INET6 if ":" in local[0] else socket.AF_INET
    addresses = (socket.inet_pton(family, address).ljust(16, b"\0") for address, _ in (local, remote))
    ends = ENDS.pack(local[1], remote[1], *addresses) + ANY_INTERFACE + NO_COOKIE
    query = QUERY.pack(family, socket.IPPROTO_TCP, 0, 0xFFFFFFFF) + ends
    with socket.socket(NETLINK, socket.SOCK_RAW, SOCK_DIAG) as kernel:
        kernel.send(HEADER.pack(HEADER.size + len(query), BY_FAMILY, REQUEST, 0, 0) + query)
        reply = kernel.recv(1 << 13)
    if HEADER.unpack_from(reply)[1] != BY_FAMILY:
        return 0
    inode: int = struct.unpack_from("=I", reply, INODE_AT)[0]
    return inode


def sent() -> dict[str, int]:
    """The number of data packets sent on the open connections, keyed by remote address."""
    counts: Counter[str] = Counter()
    for family in (socket.AF_INET, socket.AF_INET6):
        query = QUERY.pack(family, socket.IPPROTO_TCP, INFO, ONLY_ESTABLISHED) + bytes(ENDS.size + 12)
        with socket.socket(NETLINK, socket.SOCK_RAW, SOCK_DIAG) as kernel:
            kernel.send(HEADER.pack(HEADER.size + len(query), BY_FAMILY, REQUEST | ALL, 0, 0) + query)
            for reply in _replies(kernel):
                size = 4 if reply[HEADER.size] == socket.AF_INET else 16
                address = ip_address(reply[REMOTE_AT : REMOTE_AT + size])
                counts[str(getattr(address, "ipv4_mapped", None) or address)] += _sent_by(reply)
    return dict(counts)


def _replies(kernel: socket.socket) -> Iterator[bytes]:
    """One reply for each socket."""
    while True:
        part = kernel.recv(1 << 16)
        while part:
            length, kind, *_ = HEADER.unpack_from(part)
            if kind in (DONE, ERROR):
                return
            yield part[:length]
            part = part[(length + 3) & ~3 :]


def _sent_by(reply: bytes) -> int:
    """The packet count from the tcp_info extension; 0 if the kernel is too old to report it."""
    at = INFO_AT
    while at < len(reply):
        length, kind = ATTRIBUTE.unpack_from(reply, at)
        if kind == INFO and length >= ATTRIBUTE.size + SENT_AT + 4:
            count: int = struct.unpack_from("=I", reply, at + ATTRIBUTE.size + SENT_AT)[0]
            return count
        at += (length + 3) & ~3
    return 0


def processes_of(sessions: Collection[int]) -> Iterator[tuple[int, int]]:
    """Yield (session, PID) for the processes in these sessions and their descendants, session leaders first."""
    yield from zip(sessions, sessions, strict=True)
    entries = running()
    for session in sessions:
        found = with_descendants((entry for entry in entries if entry.session == session), entries)
        yield from ((session, entry.pid) for entry in found if entry.pid != session)


def sockets_of(pid: int) -> set[int]:
    """The inodes of the sockets that a process has open."""
    folder, inodes = f"/proc/{pid}/fd", set()
    with suppress(OSError):  # it has exited, or belongs to another user
        for name in os.listdir(folder):  # noqa: PTH208
            with suppress(OSError):  # it was closed a moment ago
                kind, _, inode = os.readlink(f"{folder}/{name}").partition(":")  # noqa: PTH115
                if kind == "socket":
                    inodes.add(int(inode.strip("[]")))
    return inodes


def connections_of(sessions: Mapping[str, int]) -> dict[str, list[TcpConnection]]:
    """The connections of all processes in each of these sessions."""
    names = {session: name for name, session in sessions.items()}
    owners = {inode: names[session] for session, pid in processes_of(names) for inode in sockets_of(pid)}
    rows = _rows()
    listening = {row[LOCAL].rpartition(":")[2] for row in rows if row[STATE] == LISTENS and int(row[INODE]) in owners}
    found: dict[str, list[TcpConnection]] = {name: [] for name in sessions}
    for row in rows:
        if row[STATE] == ESTABLISHED and (owner := owners.get(int(row[INODE]))):
            accepted = row[LOCAL].rpartition(":")[2] in listening
            found[owner].append(TcpConnection(_address(row[LOCAL]), _address(row[REMOTE]), accepted))
    return found


def _address(text: str) -> str:
    """Convert an address from /proc/net/tcp: "0100007F:1770" is 127.0.0.1:6000."""
    words, _, port = text.removeprefix(IPV4_IN_IPV6).partition(":")
    packed = b"".join(struct.pack("=I", int(words[start : start + 8], 16)) for start in range(0, len(words), 8))
    address = socket.inet_ntop(socket.AF_INET if len(packed) == 4 else socket.AF_INET6, packed)
    return _plain(address, int(port, 16))
