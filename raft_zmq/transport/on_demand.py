"""A client's connection that makes a new attempt only when its owner asks for one.

libzmq would retry forever in its own thread, with a DNS lookup each time, and an idle client runs no code that could
stop it. So libzmq gets an interval that practically never ends, and the monitor reports when that interval begins.
"""

import math
from collections.abc import Callable

import zmq

from raft_zmq.keys.pairs import ClientKeys
from raft_zmq.transport import sockets
from raft_zmq.transport.dealer import ClientConnection
from raft_zmq.transport.monitor import Change

RETRY_S = 0.02  # between the starts of two attempts; it doubles …
RETRY_S_MAX = 0.08  # … up to this limit
OUTDATED_S = 0.5  # an attempt that began this long ago says nothing about the next one
_NEVER_MS = 1 << 29  # six days; with -1, libzmq would not report a failed lookup


class OnDemandConnection(ClientConnection):
    """While somebody waits for it, call `retry` at `retry_at`, which can change whenever `changes` returns any."""

    extra_events = zmq.EVENT_CONNECT_RETRIED

    def __init__(
        self,
        address: str,
        keys: ClientKeys | None,
        cluster_id: str,
        context: sockets.Context,
        clock: Callable[[], float],
    ) -> None:
        super().__init__(address, keys, cluster_id, context=context, clock=clock)
        self.retry_at = math.inf  # infinity during an attempt, and while connected
        self._attempted_at = clock()
        self._retry_s = RETRY_S

    @property
    def first_attempt_at(self) -> float:
        """When the current attempt began, unless it or one just before it has failed; then minus infinity."""
        is_repeated = self._retry_s > RETRY_S
        has_failed = self.retry_at < math.inf or self.monitor.given_up_at < math.inf
        return -math.inf if is_repeated or has_failed else self._attempted_at

    def changes(self) -> list[Change]:
        changes = self.monitor.changes()
        if self.turn_to_next_key():
            changes.append(Change.STOPPED)
        if Change.STOPPED in changes:
            self.retry_at = self._attempted_at + self._retry_s
        if self.connected:
            self.retry_at = math.inf
        return changes

    def retry(self, now_s: float) -> None:
        """Start the next attempt, if it is due. That drops unread responses, so it waits until there are none."""
        if now_s < self.retry_at or sockets.is_readable(self.socket):
            return

        is_first = now_s > self._attempted_at + OUTDATED_S
        self._retry_s = RETRY_S if is_first else min(2 * self._retry_s, RETRY_S_MAX)
        self._attempted_at = now_s
        self.retry_at = self.monitor.given_up_at = math.inf
        self.reconnect()

    def connect(self) -> None:
        self.socket.set(zmq.RECONNECT_IVL, _NEVER_MS)
        self.socket.set(zmq.RECONNECT_IVL_MAX, _NEVER_MS)
        super().connect()
