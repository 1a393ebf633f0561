"""Wait for messages on several sockets, with about half the system calls of `zmq.Poller`.

`zmq.Poller` queries every socket before and after it sleeps, and each query takes two system calls. This poller sleeps
on the sockets' file descriptors instead. These are edge-triggered (ZMQ_FD in zmq_getsockopt(3)): a descriptor signals
only the first message after its socket was found empty, and any use of the socket may clear the signal.
"""

import select
import socket as plain
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import zmq

from raft_zmq.transport.sockets import Socket

if TYPE_CHECKING:  # slow import
    from asyncio import AbstractEventLoop

type Polled = Socket | plain.socket

_READABLE = int(zmq.POLLIN)


class _Select:
    """Stands in for `select.poll`, which eventlet removes."""

    def __init__(self) -> None:
        self._descriptors: set[int] = set()

    def register(self, descriptor: int, _events: int) -> None:
        self._descriptors.add(descriptor)

    def unregister(self, descriptor: int) -> None:
        self._descriptors.remove(descriptor)

    def poll(self, timeout_ms: int | None) -> list[tuple[int, int]]:
        readable, _, _ = select.select([*self._descriptors], [], [], None if timeout_ms is None else timeout_ms / 1000)
        return [(descriptor, select.POLLIN) for descriptor in readable]


class Poller:
    """Waits until one of several ZeroMQ or plain sockets may be readable.

    After using a ZeroMQ socket, call `recheck`, unless the last operation found that the socket was empty.
    """

    def __init__(self) -> None:
        self._kernel = select.poll() if hasattr(select, "poll") else _Select()
        self._by_descriptor: dict[int, Polled] = {}
        self._unchecked: dict[Any, int] = {}  # ZeroMQ sockets, with the event to query

    def register(self, socket: Polled) -> None:
        self._by_descriptor[socket.fileno()] = socket
        self._kernel.register(socket.fileno(), select.POLLIN)
        if not isinstance(socket, plain.socket):
            self.recheck(socket)

    def unregister(self, socket: Polled) -> None:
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
        signaled = self._kernel.poll(0 if found else timeout_ms)
        if timeout_ms and not signaled and not found:
            # Python does not poll again if a signal handler or another thread has held it up beyond the timeout.
            signaled = self._kernel.poll(0)
        for descriptor, _ in signaled:
            if (socket := self._by_descriptor[descriptor]) not in self._unchecked:
                found.append(socket)
        return found


class LoopPoller(Poller):
    """A poller that also registers its sockets with the event loop."""

    def __init__(self, loop: AbstractEventLoop, on_signal: Callable[[], None]) -> None:
        super().__init__()
        self._loop, self._on_signal = loop, on_signal

    def register(self, socket: Polled) -> None:
        super().register(socket)
        self._loop.add_reader(socket.fileno(), self._on_signal)

    def unregister(self, socket: Polled) -> None:
        self._loop.remove_reader(socket.fileno())
        super().unregister(socket)
