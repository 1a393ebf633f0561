"""Writes waiting to be proposed."""

import math
import time
from collections import deque
from collections.abc import Callable
from operator import attrgetter

from raft_zmq.requests.responses import Pending, Responses
from raft_zmq.requests.turns import Turns
from raft_zmq.requests.window import Window
from raft_zmq.state_machine.kv import failed
from raft_zmq.wire.commands import (
    SINCE_VERSION,
    UNREADABLE,
    ClaimLock,
    OpenSession,
    Put,
    ReleaseLock,
    SessionCommand,
    decode_client_command,
    decode_operation,
    frees_memory,
)
from raft_zmq.wire.frames import COMMAND_BYTES_MAX, VERSION_1_COMMAND_BYTES_MAX

_OPENING_BYTES = 128  # fits any valid OpenSession; urgent commands have no limit in bytes

command_of: Callable[[Pending], bytes] = attrgetter("request.command")  # of a write that `Writes.add` has accepted


class Writes:
    """A node's queue of unproposed writes. It accepts only commands that every member can apply.

    `protocol_version` returns the cluster's protocol version. `is_store` is true for the built-in key-value store,
    and `has_cheap_puts` if no subclass has changed it.

    Connections take turns (turns.py) whenever the window has room (window.py). The urgent commands, for locks and new
    sessions, need neither. They are small and never reach the state machine, and a holder would lose its lock if the
    renewal had to wait.
    """

    def __init__(
        self,
        responses: Responses,
        waiting_bytes_max: int,
        protocol_version: Callable[[], int],
        *,
        is_store: bool,
        has_cheap_puts: bool = False,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self._protocol_version = protocol_version
        self._is_store = is_store
        self._has_cheap_puts = has_cheap_puts
        self._responses = responses
        self._urgent: deque[Pending] = deque()
        self.turns = Turns(waiting_bytes_max)
        self.window = Window(waiting_bytes_max // 2, clock)
        self._taken_sizes: list[int] = []  # of the writes at the end of the latest proposal
        self._taken_s = 0.0
        self._clock = clock

    def __len__(self) -> int:
        return len(self._urgent) + len(self.turns)

    @property
    def may_propose(self) -> bool:
        if self._urgent:
            return True
        return self.turns.connections > 0 and self._room() > 0 and self.window.room_bytes > 0

    def _room(self) -> int:
        return self.window.room(self.turns.connections, self.turns.are_cheap)

    def add(self, pending: Pending, command: bytes, memory_full: str) -> None:
        """Queue a write for the next proposal. `memory_full`: why only deletes are accepted, or ""."""
        decoded = decode_client_command(command)
        kind: type = type(decoded)
        if self._is_store and type(decoded) is SessionCommand and len(command) <= COMMAND_BYTES_MAX:
            try:
                kind = type(decode_operation(decoded.operation))
            except UNREADABLE as error:
                self._responses.done_encoded(pending, failed(f"expected an encoded operation, found: {error}"))
                return
        if decoded is None:
            self._responses.reject(pending, "invalid", "expected an encoded client command")
        elif SINCE_VERSION[kind] > 1 and SINCE_VERSION[kind] > self._protocol_version():
            self._responses.not_upgraded(pending, kind.__name__)
        elif len(command) > COMMAND_BYTES_MAX:
            message = f"expected a command of at most {COMMAND_BYTES_MAX} bytes, found {len(command)}"
            self._responses.reject(pending, "invalid", message)
        elif len(command) > VERSION_1_COMMAND_BYTES_MAX and self._protocol_version() == 1:
            message = f"expected a command of at most {VERSION_1_COMMAND_BYTES_MAX} bytes until all nodes are upgraded"
            self._responses.reject(pending, "not_ready", f"{message}, found {len(command)}. Try again later")
        elif memory_full and not frees_memory(decoded):
            self._responses.reject(pending, "memory_full", memory_full)
        elif kind is ClaimLock or kind is ReleaseLock or (kind is OpenSession and len(command) <= _OPENING_BYTES):
            self._urgent.append(pending)
        elif self.turns.is_waiting(pending):  # the client has resent it, and one response will do
            self._responses.admission.ended(pending.client)
        elif not self.turns.add(pending, len(command), kind is Put and self._has_cheap_puts):
            self._responses.retry_later(pending)

    def take(self, count: int) -> list[Pending]:
        """Remove at most `count` urgent commands, and as many other writes, for the next proposal."""
        urgent = [self._urgent.popleft() for _ in range(min(count, len(self._urgent)))]
        others, self._taken_sizes = self.turns.take(min(count, self._room()), self.window.room_bytes)
        self._taken_s = self._clock()
        return urgent + others

    def accepted(self, first_index: int, count: int) -> None:
        """The latest proposal is in the log."""
        if sizes := self._taken_sizes:
            self._taken_sizes = []
            self.window.add(first_index + count - len(sizes), sizes, self._taken_s)

    def take_all(self) -> list[Pending]:
        others, _ = self.turns.take(len(self.turns), math.inf)
        taken = [*self._urgent, *others]
        self._urgent.clear()
        return taken
