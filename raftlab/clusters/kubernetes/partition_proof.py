"""Verify from another pod that a NetworkPolicy has isolated a pod.

    python -m raftlab.clusters.kubernetes.partition_proof

Kubernetes accepts any policy, but the network plugin may ignore it or keep established connections open, such as
replication streams. The witness therefore opens connections before the partition, and then closes them one at a time.
If the remote kernel acknowledges the close, packets are still getting through. This needs no knowledge of the server,
and works even if the server is busy.

The first input line is empty, and the rest are calls (calls.py).

The first line of the input has no settings, the others are calls (calls.py).
"""

import asyncio
import contextlib
import os
import signal
import socket
import threading
import time
from itertools import takewhile

from raftlab.clusters.calls import open_input, serve

ATTEMPTS = 10  # a new policy takes a few seconds to apply
ACK_S = 1.0
TCP_INFO = 11  # linux/tcp.h. Its first byte is the state of the connection …
UNCONFIRMED = (4, 9, 11)  # … such as FIN_WAIT1, LAST_ACK and CLOSING


class Witness:
    """The methods that the lab calls remotely. `address` is a server's host and port."""

    def __init__(self) -> None:
        self._connections: dict[str, list[socket.socket]] = {}
        self._timeouts: dict[str, threading.Timer] = {}

    def connect(self, address: str, timeout_s: float) -> str:
        """Open connections before a partition. Returns an error message, or "".

        Without `release`, this process exits after the timeout, and Kubernetes deletes the policy that it owns.
        """
        connections = [*takewhile(bool, (_connect(address) for _ in range(ATTEMPTS)))]  # a busy server accepts few
        if not connections:
            return "it was not accepting connections even before the partition"
        self._connections[address] = [*filter(None, connections)]
        timer = self._timeouts[address] = threading.Timer(timeout_s, os._exit, (0,))
        timer.daemon = True
        timer.start()
        return ""

    def wait_for_cut(self, address: str) -> str:
        """Wait until packets stop getting through. Returns what still works, or ""."""
        connections = self._connections[address]
        for connection in connections:
            time.sleep(ACK_S * (ATTEMPTS / len(connections) - 1))
            # A single packet can be lost even without a partition
            if not _passes(connection) and not _accepts(address):
                return ""
        if _accepts(address):
            return "this cluster's network plugin ignores NetworkPolicies"
        return "this cluster's network plugin applies NetworkPolicies only to new connections"

    def release(self, address: str) -> str:
        """Close the connections after the partition has healed."""
        self._timeouts.pop(address).cancel()
        for connection in self._connections.pop(address):
            connection.close()
        return ""


def _connect(address: str) -> socket.socket | None:
    host, _, port = address.rpartition(":")
    try:
        return socket.create_connection((host, int(port)), 2 * ACK_S)
    except OSError:
        return None


def _accepts(address: str) -> bool:
    if connection := _connect(address):
        connection.close()
    return connection is not None


def _passes(connection: socket.socket) -> bool:
    """Whether the other end acknowledges closing this connection."""
    with contextlib.suppress(OSError):  # it has reset the connection
        connection.shutdown(socket.SHUT_WR)
    time.sleep(ACK_S)
    return connection.getsockopt(socket.IPPROTO_TCP, TCP_INFO, 1)[0] not in UNCONFIRMED


async def main() -> None:
    """Serve calls until the input closes."""
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))  # a container's first process would otherwise ignore it
    _, calls = await open_input()
    await serve(calls, Witness())


if __name__ == "__main__":
    asyncio.run(main())
