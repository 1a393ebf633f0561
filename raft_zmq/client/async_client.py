"""The asyncio client. See docs/python.md for its guarantees."""

import asyncio
import math
import os
from collections.abc import AsyncIterator, Iterable, Mapping
from contextlib import AbstractAsyncContextManager, asynccontextmanager, suppress

from raft_zmq.client import lock as locking
from raft_zmq.client.async_engine import AsyncEngine
from raft_zmq.client.checks import Output, expect
from raft_zmq.client.client import DEFAULT_TIMEOUT_S
from raft_zmq.client.config import ClientConfig, as_config
from raft_zmq.client.interruption import Interruption
from raft_zmq.client.lock import DEFAULT_TTL_S, Lock
from raft_zmq.client.store import CLOSE_S, ScanCursor, Values
from raft_zmq.client.watch import WatchCursor
from raft_zmq.errors import LockLostError, NotDoneError
from raft_zmq.wire import commands
from raft_zmq.wire.commands import Change


class AsyncClient(AbstractAsyncContextManager["AsyncClient"]):
    """An asyncio version of RaftClient. All tasks in one event loop share a connection, and requests are batched.

    A write whose task is cancelled may still take effect.
    """

    def __init__(self, config: ClientConfig | str | os.PathLike[str], *, timeout_s: float = DEFAULT_TIMEOUT_S) -> None:
        """`config` is a configuration or the path of a client.yaml."""
        self.config = as_config(config)
        self.timeout_s = timeout_s
        self._open_engine: AsyncEngine | None = None

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Close the sessions and connections. Pending calls and watches fail with an error."""
        if self._open_engine is None:
            return
        engine, self._open_engine = self._engine(), None
        try:
            await engine.run(engine.store.close_sessions(min(self.timeout_s, CLOSE_S)))
        finally:
            engine.close()

    async def put(self, key: bytes, value: bytes, *, timeout_s: float | None = None) -> None:
        """Set the key."""
        await self._write(commands.Put(key, value), timeout_s)

    async def get(self, key: bytes, *, timeout_s: float | None = None) -> bytes | None:
        """Return the value of the key, or None."""
        engine = self._engine()
        output = await engine.run(engine.store.query(commands.Get(key), self._timeout_s(timeout_s)))
        return None if output is None else expect(output, bytes)

    async def delete(self, key: bytes, *, timeout_s: float | None = None) -> bool:
        """Delete the key. Returns whether it existed."""
        return expect(await self._write(commands.Delete(key), timeout_s), bool)

    async def cas(self, key: bytes, expected: bytes | None, value: bytes, *, timeout_s: float | None = None) -> bool:
        """Set the key if its value is `expected` (None: if it does not exist). Returns whether it was set."""
        return expect(await self._write(commands.CompareAndSwap(key, expected, value), timeout_s), bool)

    async def append(self, key: bytes, value: bytes, *, timeout_s: float | None = None) -> int:
        """Append to the value of the key. Returns the new length in bytes."""
        return expect(await self._write(commands.Append(key, value), timeout_s), int)

    async def incr(self, key: bytes, amount: int = 1, *, timeout_s: float | None = None) -> int:
        """Add to the integer at the key (0 if it does not exist). Returns the new number."""
        return expect(await self._write(commands.Increment(key, amount), timeout_s), int)

    async def scan(
        self, prefix: bytes = b"", *, limit: int | None = None, after: bytes = b"", timeout_s: float | None = None
    ) -> list[tuple[bytes, bytes]]:
        """Return the pairs with this prefix in key order. Unlike `get_prefix`, it may mix several revisions."""
        engine, cursor, pairs = self._engine(), ScanCursor(prefix, limit, after), []
        while cursor.has_more:
            pairs += await engine.run(cursor.next_part(engine.store, self._timeout_s(timeout_s)))
        return pairs

    async def get_many(self, keys: Iterable[bytes], *, timeout_s: float | None = None) -> Values:
        """Return the values of the keys that exist, read at a single revision."""
        engine = self._engine()
        return await engine.run(engine.store.get_many(keys, self._timeout_s(timeout_s)))

    async def get_prefix(self, prefix: bytes, *, timeout_s: float | None = None) -> Values:
        """Return all keys with this prefix and their values at a single revision. `timeout_s` applies per request."""
        engine = self._engine()
        return await engine.run(engine.store.get_prefix(prefix, self._timeout_s(timeout_s)))

    async def transact(
        self,
        *,
        require: Iterable[Lock] = (),
        expect: Mapping[bytes, bytes | None] = {},
        put: Mapping[bytes, bytes] = {},
        delete: Iterable[bytes] = (),
        timeout_s: float | None = None,
    ) -> bool:
        """Atomically put and delete keys if all `expect` values match (None: absent). Returns whether they matched.

        Raises LockLostError and changes nothing if a required lock is not held.
        """
        engine = self._engine()
        return await engine.run(engine.store.transact(require, expect, put, delete, self._timeout_s(timeout_s)))

    async def watch(self, prefix: bytes = b"", *, after: int | None = None) -> AsyncIterator[Change]:
        """Yield each change under the prefix once, in order, starting after a revision or when iteration begins.

        Raises CompactedError if the next changes have been compacted away.
        """
        engine, cursor = self._engine(), WatchCursor(prefix, after)
        await engine.run(cursor.start(engine.store, self.timeout_s))
        while True:
            for change in await engine.run(cursor.next_changes(engine.store, self.timeout_s)):
                yield change

    @asynccontextmanager
    async def lock(self, name: bytes, *, ttl_s: float = DEFAULT_TTL_S, wait_s: float = math.inf) -> AsyncIterator[Lock]:
        """Hold a lock for the duration of the block. Raises LockBusyError after `wait_s`.

        As soon as the lock may have been lost, the block is cancelled and raises LockLostError.
        """
        engine = self._engine()
        lock = Lock(name, ttl_s, engine.store.engine.host)
        try:
            await engine.run(locking.acquire(lock, engine.store, wait_s, self.timeout_s))
            with Interruption() as block:
                renewal = asyncio.create_task(_keep_renewing(lock, engine, block))
                try:
                    yield lock
                finally:
                    renewal.cancel()
            if not lock.held:
                raise LockLostError(lock.name)
        finally:
            with suppress(NotDoneError):  # the client was closed
                await engine.run(locking.release(lock, engine.store, self.timeout_s))

    async def execute(self, operation: bytes, *, timeout_s: float | None = None) -> bytes:
        """Apply an operation to a custom state machine exactly once, and return its outcome."""
        engine = self._engine()
        return await engine.run(engine.store.execute(operation, self._timeout_s(timeout_s)))

    async def read(self, query: bytes = b"", *, timeout_s: float | None = None) -> bytes:
        """Run a linearizable query against a custom state machine, and return the result."""
        engine = self._engine()
        return await engine.run(engine.store.read(query, self._timeout_s(timeout_s)))

    async def _write(self, operation: commands.Operation, timeout_s: float | None) -> Output:
        engine = self._engine()
        return await engine.run(engine.store.write(operation, self._timeout_s(timeout_s)))

    def _timeout_s(self, timeout_s: float | None) -> float:
        return self.timeout_s if timeout_s is None else timeout_s

    def _engine(self) -> AsyncEngine:
        engine = self._open_engine
        if engine is not None and engine.loop is asyncio.get_running_loop():
            return engine
        if engine is not None:
            if not engine.loop.is_closed():
                raise RuntimeError("This AsyncClient is in use in another event loop. Create one for each loop.")
            engine.close()
        self._open_engine = AsyncEngine(self.config)
        return self._open_engine


async def _keep_renewing(lock: Lock, engine: AsyncEngine, block: Interruption) -> None:
    """Renew the lock while it is held, then interrupt the block.

    If the process was paused, a timer interrupts the block before any task resumes.
    """
    lost = LockLostError(lock.name)
    with suppress(NotDoneError):  # the client was closed
        while lock.held:
            expiry = engine.loop.call_later(lock.left_s, block.interrupt, lost)
            try:
                await engine.run(locking.renew(lock, engine.store))
            finally:
                expiry.cancel()
    block.interrupt(lost)
