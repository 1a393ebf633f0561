"""Count each client's connections, so that one client cannot take all of the node's file descriptors.

libzmq does not report both facts of a connection together. The handshake shows the key, the monitor shows which file
descriptors open and close, and only a message has both. So a connection is anonymous until its first message.
"""

import contextlib
import math
import os
from collections import Counter
from collections.abc import Callable

import zmq

from raft_zmq.keys.pairs import ClientRole, ClientUser
from raft_zmq.transport import sockets
from raft_zmq.transport.monitor import Monitor

HELD_PER_FREE_MAX = 16  # a client leaves one file descriptor free for this many that it holds
ADMIN_CONNECTIONS = 8  # which an admin gets even if the other clients have taken everything

_RECOUNT_S = 1.0  # listing 20,000 file descriptors takes too long for each handshake
_EVENTS = zmq.EVENT_ACCEPTED | zmq.EVENT_DISCONNECTED | zmq.EVENT_CLOSED
_SOURCE_DESCRIPTOR = int(zmq.SRCFD)


class Connections:
    """The open connections of the client port. Call `update` regularly, because events accumulate."""

    def __init__(self, port: sockets.Socket, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._own_files = 0  # those of the process that are not connections of this port
        self._recount_at_s = -math.inf
        self._monitor = Monitor(port, _EVENTS)
        self._clients: dict[int, str] = {}  # by file descriptor; "" until its first message
        self._identified: Counter[str] = Counter()  # the values of `_clients`
        self._silent: Counter[str] = Counter()  # admitted, but without a message so far

    def admit(self, client: ClientUser) -> bool:
        """Count a new connection, unless the client has its share of the file descriptors."""
        self.update()
        held = self._identified[client.name] + self._silent[client.name]
        from_reserve = client.role is ClientRole.ADMIN and held < ADMIN_CONNECTIONS
        free = sockets.files_for_clients(self._used_files(), from_reserve=from_reserve)
        if held >= HELD_PER_FREE_MAX * free:
            return False
        self._silent[client.name] += 1
        return True

    def identify(self, frame: zmq.Frame, client: str) -> None:
        """Note who sent a message. Its connection may have closed since."""
        descriptor = frame.get(_SOURCE_DESCRIPTOR)
        if (before := self._clients.get(descriptor, client)) != client:
            self._clients[descriptor] = client
            self._identified[before] -= 1
            self._identified[client] += 1
            self._silent[client] = max(0, self._silent[client] - 1)

    def update(self) -> None:
        while sockets.is_readable(self._monitor.socket):
            event, descriptor = self._monitor.read()
            if event == zmq.EVENT_ACCEPTED:
                self._clients[descriptor] = ""
                self._identified[""] += 1
            elif event == zmq.EVENT_CLOSED:  # the port, for a new key; its connections end without an event
                self._clients.clear()
                self._identified.clear()
            elif descriptor in self._clients:
                self._identified[self._clients.pop(descriptor)] -= 1
        self._forget_closed_silent()

    def close(self) -> None:
        """Call this before the port is closed."""
        self._monitor.close()

    def _used_files(self) -> int:
        """Count the files in use. Handshakes do not count, or a client's refused attempts would lock out the others."""
        if (now_s := self._clock()) >= self._recount_at_s:
            self._recount_at_s = now_s + _RECOUNT_S
            with contextlib.suppress(OSError):  # no descriptor is free for the listing
                listed = set(map(int, os.listdir("/dev/fd"))) - self._clients.keys()  # noqa: PTH208  # numbers
                self.update()  # for the connections that were accepted meanwhile
                self._own_files = len(listed - self._clients.keys())
        return self._own_files + len(self._clients) - self._identified[""] + self._silent.total()

    def _forget_closed_silent(self) -> None:
        """Subtract the silent connections that have closed.

        Their keys are unknown. The clients with the fewest come first, so that none is refused for another's leak.
        """
        closed = self._silent.total() - self._identified[""]
        if closed <= 0:
            return
        for client, count in reversed(self._silent.most_common()):
            self._silent[client] -= min(count, closed)
            closed -= min(count, closed)
