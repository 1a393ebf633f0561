"""Client sessions (thesis 6.3): numbered writes, so that a retried write is applied only once."""

import os

import msgspec

from raft_zmq.wire.commands import OpenSession, Operation, SessionCommand

NONCE_BYTES = 16
WRITES_MAX = 1000  # counted from the oldest pending write; nodes close a session with over 1,024 outcomes

_encode = msgspec.msgpack.Encoder().encode


class Session(msgspec.Struct, eq=False):
    """A session with at most one pending write; `session_id` is the response to the command of `opening`.

    After a write with an unknown outcome, open a new session: the number of that write may never be acknowledged.
    """

    session_id: int
    number: int = 0

    def next_command(self, operation: Operation) -> bytes:
        """Encode the next write. It also acknowledges the responses to all earlier ones."""
        self.number += 1
        return _encode(SessionCommand(self.session_id, self.number, self.number - 1, _encode(operation)))


def opening(nonce: bytes | None = None) -> bytes:
    """Encode the command that opens a session. The nonce distinguishes it from all others (default: a random one)."""
    return _encode(OpenSession(os.urandom(NONCE_BYTES) if nonce is None else nonce))


class SharedSession:
    """A session for concurrent writes. `session_id` is 0 until it is open.

    A finished write is acknowledged even if its outcome is unknown, after which it can no longer take effect.
    """

    def __init__(self, nonce: bytes) -> None:
        self.nonce = nonce
        self.session_id = 0
        self._number = 0
        self._acknowledged = 0
        self._ended: set[int] = set()  # numbers above `_acknowledged`

    @property
    def has_room(self) -> bool:
        return self._number - self._acknowledged < WRITES_MAX

    def begin(self) -> int:
        """Return the number of a new write."""
        self._number += 1
        return self._number

    def command(self, number: int, operation: bytes) -> bytes:
        return _encode(SessionCommand(self.session_id, number, self._acknowledged, operation))

    def end(self, number: int) -> None:
        self._ended.add(number)
        while self._acknowledged + 1 in self._ended:
            self._acknowledged += 1
            self._ended.remove(self._acknowledged)
