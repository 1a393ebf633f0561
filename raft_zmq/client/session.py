"""Client sessions (thesis 6.3): numbered writes, so that a retried write is applied only once."""

import os

import msgspec

from raft_zmq.wire.commands import OpenSession, Operation, SessionCommand

NONCE_BYTES = 16

_encode = msgspec.msgpack.Encoder().encode


class ClientSession(msgspec.Struct, eq=False):
    """An open session, and its latest number. `session_id` is the response to the command of `opening`."""

    session_id: int
    number: int = 0
    is_in_doubt: bool = False  # a write may still take effect, because none has succeeded after it

    def next_command(self, operation: Operation) -> bytes:
        """Encode the next write. It acknowledges all earlier ones, which can then no longer take effect."""
        self.number += 1
        return _encode(SessionCommand(self.session_id, self.number, self.number - 1, _encode(operation)))


def opening(nonce: bytes | None = None) -> bytes:
    """Encode the command that opens a session. The nonce distinguishes it from all others (default: a random one)."""
    return _encode(OpenSession(os.urandom(NONCE_BYTES) if nonce is None else nonce))
