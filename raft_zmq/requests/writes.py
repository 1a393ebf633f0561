"""Writes waiting to be proposed."""

import sys
import time
from collections import deque
from collections.abc import Callable
from operator import attrgetter

from raft_zmq.requests.bulk import BULK_BYTES, BulkWrites
from raft_zmq.requests.responses import Pending, Responses
from raft_zmq.state_machine.kv import failed
from raft_zmq.wire.commands import (
    SINCE_VERSION,
    UNREADABLE,
    ClaimLock,
    OpenSession,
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

    `protocol_version` returns the cluster's protocol version. `is_store` is true for the built-in key-value store.

    Commands for locks go first, because a holder would lose its lock if the renewal had to wait. Bulk writes go last.
    They may fill only half of `waiting_bytes_max` in the log, which leaves space for the others.

    The writes of one connection keep their order, so a small write behind a bulk write is treated as one too. So
    are the writes of a connection that has filled the queue with `window_writes` (`_window.py`).

    The urgent commands, for locks and new sessions, do not count toward that window. They never reach the state
    machine, so they say nothing about the cost of the operations that follow them.
    """

    def __init__(
        self,
        responses: Responses,
        waiting_bytes_max: int,
        protocol_version: Callable[[], int],
        *,
        is_store: bool,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self._protocol_version = protocol_version
        self._is_store = is_store
        self._responses = responses
        self._waiting_bytes_max = waiting_bytes_max
        self._waiting: deque[Pending] = deque()
        self._waiting_bytes = 0
        self._small_taken = 0  # from `_waiting`, in total
        self._urgent: deque[Pending] = deque()  # for locks and new sessions
        self._urgent_taken = 0  # at the start of the latest proposal
        self.urgent_in_log: deque[int] = deque()  # their indexes, until they are applied
        self.window_writes = sys.maxsize
        self.bulk = BulkWrites(waiting_bytes_max // 2, clock)

    def __len__(self) -> int:
        return len(self._urgent) + len(self._waiting) + len(self.bulk.waiting)

    @property
    def may_propose(self) -> bool:
        return bool(self._waiting or self._urgent or self.bulk.may_propose)

    @property
    def has_urgent(self) -> bool:
        return bool(self._urgent)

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
        elif (
            len(command) > BULK_BYTES
            or pending.connection in self.bulk.connections
            or (len(self._waiting) >= self.window_writes and self._waiting[-1].connection == pending.connection)
        ):
            self._add_bulk(pending, len(command))
        elif self._has_space(self._waiting_bytes, len(command)):
            self._waiting.append(pending)
            self._waiting_bytes += len(command)
        else:
            self._responses.retry_later(pending)

    def _add_bulk(self, pending: Pending, size_bytes: int) -> None:
        if self._has_space(self.bulk.waiting_bytes, size_bytes):
            self.bulk.add(pending, size_bytes, self._small_taken + len(self._waiting))
        else:
            self._responses.retry_later(pending)

    def _has_space(self, waiting_bytes: int, size_bytes: int) -> bool:
        return not waiting_bytes or waiting_bytes + size_bytes <= self._waiting_bytes_max

    def take(self, count: int, room: int = sys.maxsize) -> list[Pending]:
        """Remove at most `count` writes, of which `room` may be other than urgent. Bulk writes always get a share."""
        count = min(count, room + len(self._urgent))
        bulk_max = min(room, max(count // 2, count - len(self._urgent) - len(self._waiting)))
        small_min = max(0, count - bulk_max - len(self._urgent))
        bulk = self.bulk.take(bulk_max, self._small_taken + small_min)

        count -= len(bulk)
        urgent = [self._urgent.popleft() for _ in range(min(count, len(self._urgent)))] if self._urgent else []
        small = [self._waiting.popleft() for _ in range(min(count - len(urgent), len(self._waiting)))]
        self._waiting_bytes -= sum(map(len, map(command_of, small)))
        self._small_taken += len(small)
        self._urgent_taken = len(urgent)
        return urgent + small + bulk

    def accepted(self, first_index: int, count: int) -> None:
        """The latest proposal is in the log."""
        self.bulk.accepted(first_index + count - 1)
        if self._urgent_taken:
            self.urgent_in_log.extend(range(first_index, first_index + min(count, self._urgent_taken)))
            self._urgent_taken = 0

    def applied(self, last_applied: int) -> None:
        self.bulk.applied(last_applied)
        while self.urgent_in_log and self.urgent_in_log[0] <= last_applied:
            self.urgent_in_log.popleft()

    def leadership_lost(self) -> None:
        self.bulk.leadership_lost()
        self.urgent_in_log.clear()

    def take_all(self) -> list[Pending]:
        taken = [*self._urgent, *self._waiting, *self.bulk.take_all()]
        self._urgent.clear()
        self._waiting.clear()
        self._waiting_bytes = 0
        return taken
