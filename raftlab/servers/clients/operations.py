"""Choose the operations and keys for the clients of a server under test."""

import contextlib
import itertools
import random
import time
from collections import deque
from collections.abc import Container, Sequence

from raft_zmq.wire.invocations import OperationName

NEW_KEY_SHARE = 0.5  # fraction of writes, because overwriting a key would hide a loss
RECENT = 5  # new keys are read immediately, to find stale reads …
AGAIN_S = 5.0  # … and after this time, to find lost writes
UPDATES_PER_KEY = 20  # appends or increments: each one with an unknown outcome multiplies the checker's work


class ServerKeys:
    """A run's keys, shared by all clients. `operations` are those in addition to put and get."""

    def __init__(self, tag: str, count: int, operations: Sequence[OperationName]) -> None:
        self.new: list[str] = []  # with one acknowledged write
        self.shared = [f"{tag}s{number}" for number in range(count)]
        self._tag = tag
        self._operations: list[OperationName] = ["put", *operations]
        self._numbers = {op: itertools.count() for op in ("new", *operations)}
        self._updated: dict[str, str] = {}  # the current keys for append and incr
        self._read_again: deque[tuple[float, str]] = deque()  # when, and which key

    def unused(self) -> str:
        return f"{self._tag}k{next(self._numbers['new'])}"

    def next_write(self, rng: random.Random, written: Container[str]) -> tuple[OperationName, str, bool]:
        """An operation, its key, and whether the key is new. A cas needs a key that has been written."""
        if rng.random() < NEW_KEY_SHARE:
            return "put", self.unused(), True
        op, key = rng.choice(self._operations), rng.choice(self.shared)
        if op in ("append", "incr"):
            key = self._updated[op] = f"{self._tag}{op[0]}{next(self._numbers[op]) // UPDATES_PER_KEY}"
        return "put" if op == "cas" and key not in written else op, key, False

    def created(self, key: str) -> None:
        """Record that the write of a new key was acknowledged."""
        self.new.append(key)
        self._read_again.append((time.monotonic() + AGAIN_S, key))

    def next_read(self, rng: random.Random) -> str:
        with contextlib.suppress(IndexError):  # another client has taken the last one
            if self._read_again[0][0] < time.monotonic():
                return self._read_again.popleft()[1]
        if self.new and rng.random() < NEW_KEY_SHARE:
            return rng.choice(self.new[-RECENT:])
        return rng.choice([*self.shared, *self._updated.copy().values()])
