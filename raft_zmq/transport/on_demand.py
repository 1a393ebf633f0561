"""A client's connection that retries when its owner asks for it, or about once a minute if it needs no DNS.

libzmq retries forever in its own thread, and an idle client runs no code that could slow it down. So libzmq gets a long
interval, and the monitor reports when that interval begins.

libzmq looks up a name for each attempt, one lookup after another, and serves no connection to that name meanwhile. In a
DNS outage, the retries of idle connections would block the healthy ones, so for a name the interval practically never
ends. When many connections start together, the owner can take a shortcut: a new connection to the IP address from one
shared lookup.
"""

import math
import os
from collections.abc import Callable

import msgspec
import zmq

from raft_zmq.keys import proof
from raft_zmq.keys.pairs import ClientKeys, KeyPair, inquiry_pair
from raft_zmq.transport import families, sockets
from raft_zmq.transport.dealer import ClientConnection
from raft_zmq.transport.monitor import ConnectionChange

RETRY_S = 0.02  # between the starts of two attempts; it doubles …
RETRY_S_MAX = 0.08  # … up to this limit
OUTDATED_S = 0.5  # an attempt that began this long ago says nothing about the next one
QUEUED_S = 0.25  # an attempt without an outcome after this long may be waiting for the lookups of others
BACKGROUND_RETRY_S = 30  # libzmq adds a random delay of up to the same length, which spreads a crowd's attempts
CROWDED_S = 10.0  # how long after a shortcut the lookups of a name may still be queued
SEARCH_VALID_S = 1.0  # after a longer pause in waiting, the name may have another IP address
_NEVER_S = 6 * 24 * 3600  # with an interval of -1, libzmq would not report a failed attempt

_shortcut_worked_at: dict[str, float] = {}  # when a shortcut last connected, by address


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
        ip_address: str = "",
    ) -> None:
        """Connect in the background. The `ip_address` ("IP:port") replaces the name until the connection stops."""
        self._ip_address = ip_address
        self._clock = clock
        self.awaits_proof = False  # while it does, call `changes` instead of `receive` when the socket is readable
        self._uses_retiring_key = False
        self._challenge = b""
        self._is_inquiring = False
        super().__init__(address, keys, cluster_id, context=context, clock=clock)
        self.retry_at = math.inf  # infinity during an attempt, and while connected
        self._attempted_at = clock()
        self._retry_s = RETRY_S
        self._waited_at = -math.inf  # when the owner last asked for a shortcut

    @property
    def connected(self) -> bool:
        return self.monitor.connected and not self.awaits_proof

    @property
    def first_attempt_at(self) -> float:
        """When the current attempt began, unless it or one just before it has failed; then minus infinity."""
        is_repeated = self._retry_s > RETRY_S
        return -math.inf if is_repeated or self._has_failed else self._attempted_at

    @property
    def target(self) -> str:
        return self._ip_address or self.address

    def shortcut(self, now_s: float) -> str:
        """Return an "IP:port" that may respond sooner than this connection, which is silent; "" if there is none."""
        if self._ip_address or self._has_failed or now_s < self._attempted_at + QUEUED_S:
            return ""
        if now_s > self._waited_at + SEARCH_VALID_S:
            self.search = None
        self._waited_at = now_s

        if self.monitor.accepted:  # the node may just be slow, unless another connection has needed a shortcut
            if now_s > _shortcut_worked_at.get(self.address, -math.inf) + CROWDED_S:
                return ""
            self.search = self.search or families.search(self.address)  # another node may have that shortcut's IP now
            return self.search.ip_address
        if self.search is None or sockets.is_readable(self.monitor.socket):
            return ""
        return self.search.ip_address

    def changes(self) -> list[ConnectionChange]:
        changes = self.monitor.changes()
        if self._keys and self._uses_retiring_key:
            changes = self._delay_until_proof(changes, self._keys.own)
        if self._is_inquiring:
            changes = [
                ConnectionChange.REVOKED if change is ConnectionChange.OVER_LIMIT else change for change in changes
            ]
        elif (
            self._keys and ConnectionChange.REJECTED in changes
        ):  # the next attempt asks why; the owner then replaces the link
            self._keys = msgspec.structs.replace(self._keys, own=inquiry_pair(self._keys.own))
            self._is_inquiring = True
            changes.append(ConnectionChange.STOPPED)
        has_stopped = ConnectionChange.STOPPED in changes
        if self.turn_to_next_key():
            changes.append(ConnectionChange.STOPPED)
        if ConnectionChange.STOPPED in changes:
            self.retry_at = self._attempted_at + self._retry_s
        if self._ip_address and self.connected:
            _shortcut_worked_at[self.address] = self._clock()
        if self.monitor.accepted:  # perhaps after an attempt in the background
            self.retry_at = math.inf

        if has_stopped and self._ip_address:  # when a node restarts, its IP address can pass to another node
            self._ip_address = ""
            self.retry_at = self._clock()
            self.retry(self.retry_at)
        return changes

    def retry(self, now_s: float) -> None:
        """Start the next attempt, if it is due.

        That drops unread responses, and a connection that libzmq has just made. So it waits until nothing is unread.
        """
        if now_s < self.retry_at or sockets.is_readable(self.socket) or sockets.is_readable(self.monitor.socket):
            return

        is_first = now_s > self._attempted_at + OUTDATED_S
        self._retry_s = RETRY_S if is_first else min(2 * self._retry_s, RETRY_S_MAX)
        if is_first:
            self.search = None  # the name may have another address by now
        self._attempted_at = now_s
        self.retry_at = self.monitor.given_up_at = math.inf
        self.reconnect()

    def connect(self) -> None:
        self._uses_retiring_key = self._keys is not None and self.server_key == self._keys.retiring
        self.awaits_proof = self._uses_retiring_key
        # A connection that libzmq makes by itself would get the unsent requests of the last one before any proof.
        interval_s = _NEVER_S if self.awaits_proof or families.is_name(self.address) else BACKGROUND_RETRY_S
        self.socket.set(zmq.RECONNECT_IVL, interval_s * 1000)
        self.socket.set(zmq.RECONNECT_IVL_MAX, 0)  # a backoff would replace the random delay
        sockets.use_io_thread(self.socket, sockets.io_thread_for(self.socket.context, self.target))
        super().connect()

    def _delay_until_proof(self, changes: list[ConnectionChange], own: KeyPair) -> list[ConnectionChange]:
        """Challenge the node of a new connection, and report CONNECTED only once it has answered."""
        if ConnectionChange.CONNECTED in changes:
            self.awaits_proof, self._challenge = True, os.urandom(proof.CHALLENGE_BYTES)
            self.send_frames((proof.PROOF, self._challenge))
        changes = [change for change in changes if change is not ConnectionChange.CONNECTED]

        if self.awaits_proof and sockets.is_readable(self.socket):
            received = self.socket.recv_multipart(zmq.DONTWAIT)
            if self.monitor.connected and received == [proof.PROOF, proof.answer(own, self._challenge)]:
                self.awaits_proof = False
                changes.append(ConnectionChange.CONNECTED)
        return changes

    @property
    def _has_failed(self) -> bool:
        return self.retry_at < math.inf or self.monitor.given_up_at < math.inf
