"""The connection to another node's peer port, with a check that the expected node is at the other end."""

import math
import time
from collections.abc import Callable, Iterator, Sequence

import zmq

from raft_zmq.addresses.reach import Reach, Stage
from raft_zmq.errors import PeerError
from raft_zmq.keys.pairs import ClientKeys
from raft_zmq.transport import sockets
from raft_zmq.transport.dealer import Connection
from raft_zmq.transport.monitor import ConnectionChange
from raft_zmq.wire import codec
from raft_zmq.wire.frames import PeerHeader

GREETING_INTERVAL_S = 5.0  # a proxy in between can keep a connection open although the node behind it is gone
SILENCE_S = 25.0  # timeout for any reply, plus the time that the largest message needs on a slow link
_ANSWERS_PER_CALL = 100
_OPTIONS: dict[int, int] = {
    zmq.IMMEDIATE: 1,  # no queue without a connection: old messages are useless
    zmq.SNDHWM: 10_000,  # 12 minutes of heartbeats, which wait that long behind a full window at 22 KiB/s
}


class PeerLink(Connection):
    """A connection to one node. The caller sends a greeting after each Change.CONNECTED."""

    def __init__(
        self,
        context: sockets.Context,
        address: str,
        keys: ClientKeys | None,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        super().__init__(context, address, keys, _OPTIONS, clock)
        self._clock = clock
        self.header = b""  # encoded, for all messages
        self.is_reported = False  # whether the caller has announced this connection
        self.largest_bytes = 0  # of the messages sent so far
        self.reach = Reach(self._clock())
        self._answered_s = math.inf  # time of the last answer on this connection
        self._unanswered_s = math.inf  # time of the oldest greeting since then

    @property
    def reaches_node(self) -> bool:
        """Whether the right node is at the other end."""
        return self.reach.stage is Stage.REACHED

    def changes(self) -> list[ConnectionChange]:
        changes = super().changes()
        if changes:
            self.reach.changed(self._clock(), connected=self.connected)
            self._answered_s = self._unanswered_s = math.inf
        return changes

    def send_frames(self, frames: Sequence[bytes]) -> bool:
        """Send one message without blocking, but not to a wrong node; returns False if it was dropped."""
        return self.reach.stage is not Stage.MISLED and super().send_frames(frames)

    def greet(self, greeting: bytes) -> None:
        self.send_frames([greeting])
        if self.connected:
            self._unanswered_s = min(self._unanswered_s, self._clock())

    def answered(self, *, by_right_node: bool) -> None:
        self._answered_s, self._unanswered_s = self._clock(), math.inf
        self.reach.answered(self._answered_s, by_right_node=by_right_node)

    def confirm(self) -> None:
        """Restart the timeout of an unanswered greeting, because the node has replied to an earlier message."""
        self._unanswered_s = max(self._unanswered_s, self._clock())

    def is_due_for_greeting(self, now_s: float) -> bool:
        return self._unanswered_s == math.inf and now_s >= self._answered_s + GREETING_INTERVAL_S

    def answers(self) -> Iterator[PeerHeader]:
        """Yield the answers to greetings, without blocking."""
        for _ in range(_ANSWERS_PER_CALL):
            if not sockets.is_readable(self.socket):
                return
            header, *_ = self.socket.recv_multipart(zmq.DONTWAIT)
            try:
                yield codec.decode_peer_header(header)
            except PeerError:
                continue

    def has_failed(self, now_s: float, try_s: float) -> bool:
        """Whether to reconnect because the connection does not reach the node. A slow handshake is not a failure."""
        if now_s >= self._unanswered_s + SILENCE_S + self.largest_bytes / sockets.SLOW_BYTES_PER_S:
            return True
        return self.reach.has_failed(now_s, try_s) and not (self.monitor.accepted and not self.connected)
