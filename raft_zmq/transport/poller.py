"""Wait for messages on several sockets, with about half the system calls of `zmq.Poller`.

`zmq.Poller` queries every socket before and after it sleeps, and each query takes two system calls. This poller sleeps
on the sockets' file descriptors instead. These are edge-triggered (ZMQ_FD in zmq_getsockopt(3)): a descriptor signals
only the first message after its socket was found empty, and any use of the socket may clear the signal.
"""

import select
import socket as plain
from typing import Any, TypeAlias

import zmq

from raft_zmq.transport.sockets import Socket

Polled: TypeAlias = Socket | plain.socket

_READABLE = int(zmq.POLLIN)


class Poller:
    """After using a ZeroMQ socket, call `recheck`, unless the last operation found that the socket was empty."""

    def __init__(self) -> None:
        self._kernel = select.poll()
        self._by_descriptor: dict[int, Polled] = {}
        self._unchecked: dict[Any, int] = {}  # ZeroMQ sockets, with the event to query

    def register(self, socket: Polled) -> None:
        self._by_descriptor[socket.fileno()] = socket
        self._kernel.register(socket.fileno(), select.POLLIN)
        if not isinstance(socket, plain.socket):
            self.recheck(socket)

    def unregister(self, socket: Socket) -> None:
        del self._by_descriptor[socket.fileno()]
        self._kernel.unregister(socket.fileno())
        self._unchecked.pop(socket, None)

    def recheck(self, socket: Socket) -> None:
        """Make the next `poll` query this socket, which may have messages without a signal."""
        self._unchecked[socket] = _READABLE

    def poll(self, timeout_ms: int | None = None) -> list[Polled]:
        """Wait until the timeout at most, and return the sockets that may be readable. Some may turn out empty."""
        if self._unchecked:
            self._unchecked = dict(zmq.zmq_poll([*self._unchecked.items()], 0))
        found: list[Polled] = [*self._unchecked]
        for descriptor, _ in self._kernel.poll(0 if found else timeout_ms):
            if (socket := self._by_descriptor[descriptor]) not in self._unchecked:
                found.append(socket)
        return found
