"""`RaftClient` and aetcd with the methods of `AsyncClient`, so that one coroutine measures all three."""

import asyncio
import contextlib
from collections.abc import AsyncIterator, Callable, Coroutine, Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from importlib import import_module
from types import SimpleNamespace
from typing import Any

from raft_zmq import ConfigSource, RaftClient
from raft_zmq.local.ports import HOST

TIMEOUT_S = 60

Client = Any  # AsyncClient, Blocking or Aetcd


async def together(client: Client, callers: int, work: Callable[[int], Coroutine[Any, Any, Any]]) -> list[Any]:
    """Run `work` for each number below `callers`: in threads with `RaftClient`, otherwise in tasks."""
    if not isinstance(client, Blocking):
        return await asyncio.gather(*map(work, range(callers)))

    def finish(number: int) -> Any:
        try:
            work(number).send(None)  # it never suspends, so it needs no event loop
        except StopIteration as end:
            return end.value
        raise AssertionError("a blocking call has suspended")

    with ThreadPoolExecutor(callers) as threads:
        return list(threads.map(finish, range(callers)))


class Blocking(contextlib.AbstractAsyncContextManager):
    """A `RaftClient` or its watch, whose methods can be awaited."""

    def __init__(self, wrapped: Any) -> None:
        self._wrapped = wrapped

    @classmethod
    def client(cls, config: ConfigSource) -> Blocking:
        return cls(RaftClient(config, timeout_s=TIMEOUT_S))

    async def __aexit__(self, *_: object) -> None:
        self._wrapped.close()

    def __getattr__(self, name: str) -> Any:
        async def call(*arguments: object, **options: object) -> Any:
            return getattr(self._wrapped, name)(*arguments, **options)

        return call

    def watch(self, prefix: bytes, after: int | None = None) -> Blocking:
        return Blocking(self._wrapped.watch(prefix, after=after))

    @contextlib.asynccontextmanager
    async def lock(self, name: bytes) -> AsyncIterator[object]:
        with self._wrapped.lock(name) as held:
            yield held

    def follow(self, prefix: bytes) -> Blocking:
        return Blocking(self._wrapped.follow(prefix))

    @contextlib.asynccontextmanager
    async def register(self, key: bytes, value: bytes) -> AsyncIterator[None]:
        with self._wrapped.register(key, value):
            yield


class Aetcd(contextlib.AbstractAsyncContextManager):
    """What a user of aetcd would write for each of our methods."""

    def __init__(self, port: int) -> None:
        self._client = import_module("aetcd").Client(HOST, port, options={"grpc.max_receive_message_length": -1})
        self._make = self._client.transactions

    async def __aexit__(self, *_: object) -> None:
        await self._client.close()

    async def put(self, key: bytes, value: bytes, while_held: Any = None) -> None:
        await self._client.put(key, value, lease=while_held and while_held.lease)

    async def get(self, key: bytes) -> bytes | None:
        found = await self._client.get(key)
        return found and found.value

    async def delete(self, key: bytes) -> bool:
        return await self._client.delete(key) is not None

    async def cas(self, key: bytes, expected: bytes, value: bytes) -> bool:
        return await self._client.replace(key, expected, value)

    async def append(self, key: bytes, value: bytes) -> None:
        old = await self.get(key)
        assert await self.cas(key, old, old + value)

    async def incr(self, key: bytes) -> None:
        old = await self.get(key)
        assert await self.cas(key, old, b"%d" % (int(old) + 1))

    async def get_many(self, keys: Iterable[bytes]) -> dict[bytes, bytes]:
        _, responses = await self._client.transaction([], [self._make.get(key) for key in keys], [])
        return {pair.key: value for found in responses for value, pair in found}

    async def scan(self, prefix: bytes) -> list[tuple[bytes, bytes]]:
        return [(pair.key, pair.value) for pair in (await self._client.get_prefix(prefix)).kvs]

    async def get_prefix(self, prefix: bytes) -> dict[bytes, bytes]:
        return dict(await self.scan(prefix))

    async def delete_prefix(self, prefix: bytes) -> None:
        await self._client.delete_prefix(prefix)

    async def transact(self, put: Mapping[bytes, bytes], expect: Mapping[bytes, bytes] = {}) -> bool:
        conditions = [self._make.value(key) == value for key, value in expect.items()]
        succeeded, _ = await self._client.transaction(conditions, [self._make.put(*pair) for pair in put.items()], [])
        return succeeded

    @contextlib.asynccontextmanager
    async def watch(self, prefix: bytes, after: int | None = None) -> AsyncIterator[object]:
        watch = await self._client.watch_prefix(prefix, start_revision=after and after + 1)
        events = aiter(watch)

        async def next_change(timeout_s: float) -> object:
            async with asyncio.timeout(timeout_s):
                return (await anext(events)).kv

        yield SimpleNamespace(next=next_change)
        await watch.cancel()

    @contextlib.asynccontextmanager
    async def lock(self, name: bytes) -> AsyncIterator[object]:
        lock = self._client.lock(name)
        assert await lock.acquire(TIMEOUT_S)
        yield lock
        await lock.lease.revoke()  # which also deletes the other keys of the lease

    @contextlib.asynccontextmanager
    async def register(self, key: bytes, value: bytes) -> AsyncIterator[None]:
        lease = await self._client.lease(TIMEOUT_S)
        await self._client.put(key, value, lease=lease)
        yield
        await lease.revoke()

    async def claim(self, name: bytes) -> object:
        lock = self._client.lock(name)
        assert await lock.acquire(TIMEOUT_S)
        return SimpleNamespace(handle=lock)

    async def renew(self, lock: Any) -> object:
        return SimpleNamespace(held=bool(await lock.refresh()))

    async def release(self, lock: Any) -> None:
        await lock.lease.revoke()

    async def holder(self, name: bytes) -> bytes | None:
        return await self.get(name)
