"""Client sessions (thesis 6.3): numbered writes, so that a repeated write is applied once."""

import os

import msgspec

from raft_zmq.wire.commands import OpenSession, Operation, SessionCommand

NONCE_BYTES = 16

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
