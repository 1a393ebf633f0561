"""The methods of `RaftClient` and `AsyncClient`, beside aetcd."""

import itertools
from collections.abc import Awaitable, Callable, Sequence
from contextlib import AsyncExitStack
from functools import partial
from operator import attrgetter
from random import Random

import msgspec

from raft_zmq import AsyncClient, ConfigSource
from raft_zmq.wire import commands
from tools.benchmark.features.clients import TIMEOUT_S, Blocking, Client, together
from tools.benchmark.features.feature import Feature, Side, tenfold, timed
from tools.benchmark.features.stores import LOOP, SMALL, Store, Stores, new_prefix, pairs, write
from tools.benchmark.figures import Times
from tools.benchmark.tasks import SMALL as VALUE
from tools.benchmark.tasks import mixed_write

CALLS = 20  # by each thread or task
CHANGES = 5  # for each watcher

CLIENTS = {"RaftClient": Blocking.client, "AsyncClient": partial(AsyncClient, timeout_s=TIMEOUT_S)}

Task = Callable[[Client, Store, int], Awaitable[Times]]
Call = Callable[[Client, bytes, int], Awaitable[object]]  # with the caller's key, and the number of its earlier calls


def _calls(call: Call, first: bytes, last: bytes | None, result: object = ...) -> Task:
    """Each caller repeats the call on its own key, whose value must go from `first` to `last`."""

    async def task(client: Client, store: Store, callers: int) -> Times:
        prefix = new_prefix()
        keys = list(pairs(prefix, callers))

        async def repeat(caller: int) -> list[object]:
            return [await call(client, keys[caller], number) for number in range(CALLS)]

        await together(client, callers, lambda caller: client.put(keys[caller], first))  # also opens the connections
        with timed(store.pids) as times:
            results = await together(client, callers, repeat)
        assert result is ... or results == [[result] * CALLS] * callers
        assert await client.get_prefix(prefix) == ({} if last is None else pairs(prefix, callers, last))
        return times

    return task


async def _put_and_delete(client: Client, key: bytes, _: int) -> bool:
    await client.put(key, VALUE)
    return await client.delete(key)


async def _hold(client: Client, key: bytes, _: int) -> bool:
    async with client.lock(b"lock/" + key):
        return await client.holder(b"lock/" + key) is not None


async def _put_while_held(client: Client, key: bytes, number: int) -> bytes:
    if not number:  # a lock cannot take a persistent key
        await client.delete(key)
    async with client.lock(b"lock/" + key) as lock:
        await client.put(key, VALUE, while_held=lock)
        return await client.get(key)


async def _register(client: Client, key: bytes, number: int) -> bytes:
    if not number:  # a lock cannot take a persistent key
        await client.delete(key)
    async with client.register(key, VALUE):
        return await client.get(key)


async def _claim(client: Client, key: bytes, _: int) -> bool:
    lock = await client.claim(b"lock/" + key)
    renewed = await client.renew(lock.handle)
    await client.release(lock.handle)
    return renewed.held


async def _grant(client: Client, key: bytes, _: int) -> bool:
    lease = await client.grant(key)
    listed = await client.leases(key)
    await client.release(lease.lock.handle)
    return key in listed


def _transact(client: Client, key: bytes, number: int) -> Awaitable[bool]:
    return client.transact(expect={key: b"%d" % number}, put={key: b"%d" % (number + 1), b"copy/" + key: VALUE})


async def _read(client: Client, key: bytes, _: int) -> bool:
    return VALUE in await client.read(msgspec.msgpack.encode(commands.Get(key)))


_PUT = _calls(lambda client, key, _: client.put(key, VALUE), b"", VALUE)
_GET = _calls(lambda client, key, _: client.get(key), VALUE, VALUE, VALUE)
_CAS = _calls(lambda client, key, n: client.cas(key, b"%d" % n, b"%d" % (n + 1)), b"0", b"%d" % CALLS, result=True)
_CLAIM = _calls(_claim, b"", b"", result=True)
_EXECUTE = _calls(lambda client, key, _: client.execute(msgspec.msgpack.encode(commands.Put(key, VALUE))), b"", VALUE)


async def _mixed(client: Client, store: Store, callers: int) -> Times:
    prefix, random = new_prefix(), Random(1)
    keys = list(pairs(prefix, callers))
    draws = [[random.random() for _ in range(CALLS)] for _ in keys]

    async def repeat(caller: int) -> None:
        for draw in draws[caller]:
            await mixed_write(client, keys[caller], draw)

    await together(client, callers, lambda caller: client.put(keys[caller], b""))
    with timed(store.pids) as times:
        await together(client, callers, repeat)
    counts = [int(value) for key, value in await client.scan(prefix) if key.endswith(b"/count")]
    assert sum(counts) == sum(0.75 <= draw < 0.9 for draw in itertools.chain(*draws))
    return times


async def _large_value(client: Client, store: Store, size: int) -> Times:
    value = Random(1).randbytes(size)
    with timed(store.pids) as times:
        for key in pairs(new_prefix(), 3):
            await client.put(key, value)
            assert await client.get(key) == value
    return times


async def _read_many(method: str, client: Client, store: Store, keys: int) -> Times:
    prefix = await store.holding(client, SMALL, keys)
    values = pairs(prefix, keys)
    with timed(store.pids) as times:
        found = await getattr(client, method)(values if method == "get_many" else prefix)
    assert dict(found) == values
    return times


async def _write_many(client: Client, store: Store, keys: int) -> Times:
    values = pairs(prefix := new_prefix(), keys)
    with timed(store.pids) as times:
        await client.transact(put=values)
    assert await client.get_prefix(prefix) == values
    return times


async def _expect_prefix(client: Client, store: Store, keys: int) -> Times:
    prefix, result = await store.holding(client, SMALL, keys), new_prefix()
    with timed(store.pids) as times:
        values = await client.get_prefix(prefix)
        assert await client.transact(expect=values, put={result: b"%d" % len(values)})
    assert await client.get(result) == b"%d" % keys
    return times


async def _delete_prefix(client: Client, store: Store, keys: int) -> Times:
    await write(client, pairs(prefix := new_prefix(), keys))
    with timed(store.pids) as times:
        await client.delete_prefix(prefix)
    assert not await client.get_prefix(prefix)
    return times


async def _replay(client: Client, store: Store, changes: int) -> Times:
    revision, values = store.revision(), pairs(prefix := new_prefix(), changes)
    await write(client, values)
    with timed(store.pids) as times:
        async with client.watch(prefix, after=revision) as watch:
            seen = [await watch.next(timeout_s=TIMEOUT_S) for _ in values]
    assert {change.key: change.value for change in seen} == values
    return times


async def _follow(client: Client, store: Store, keys: int) -> Times:
    """Get the first state, and the one after a change."""
    await write(client, values := pairs(prefix := new_prefix(), keys))
    with timed(store.pids) as times:
        async with client.follow(prefix) as states:
            await states.next(timeout_s=TIMEOUT_S)
            await client.put(prefix, VALUE)
            changed = await states.next(timeout_s=TIMEOUT_S)
    assert changed == values | {prefix: VALUE}
    return times


async def _fan_out(client: Client, store: Store, watchers: int) -> Times:
    """The last watcher that waits for a change makes it."""
    key, arrivals = new_prefix(), itertools.count(1)

    async def follow(changes: range, watcher: int) -> None:
        for change in changes:
            if next(arrivals) % watchers == 0:
                await client.put(key, b"%d" % change)
            assert (await watches[watcher].next(timeout_s=TIMEOUT_S)).value == b"%d" % change

    async with AsyncExitStack() as stack:
        watches = await together(client, watchers, lambda _: stack.enter_async_context(client.watch(key)))
        await together(client, watchers, partial(follow, range(-2, 0)))  # opens the connections
        with timed(store.pids) as times:
            await together(client, watchers, partial(follow, range(CHANGES)))
    return times


async def _own_prefixes(client: Client, store: Store, watchers: int) -> Times:
    """Start a watch and see one change. Threads also open their connections."""
    keys = list(pairs(new_prefix(), watchers))

    async def follow(watcher: int) -> None:
        watch = await stack.enter_async_context(client.watch(keys[watcher]))
        await client.put(keys[watcher], VALUE)
        assert (await watch.next(timeout_s=TIMEOUT_S)).value == VALUE

    async with AsyncExitStack() as stack:
        with timed(store.pids) as times:
            await together(client, watchers, follow)
    return times


async def _take_turns(is_shared: bool, client: Client, store: Store, callers: int) -> Times:
    """Count under the lock. Without a shared one, a single caller takes all turns, so nobody waits."""
    key = new_prefix()
    await client.put(key, b"0")

    async def count(_: int) -> None:
        for _ in range(1 if is_shared else callers):
            async with client.lock(key):
                await client.put(key, b"%d" % (int(await client.get(key)) + 1))

    with timed(store.pids) as times:
        await together(client, callers if is_shared else 1, count)
    assert await client.get(key) == b"%d" % callers
    return times


def _side(
    library: str, what: str, task: Task, config: Callable[[Stores], ConfigSource] = attrgetter("cluster.config_file")
) -> Side:
    def measure(stores: Stores, size: int) -> Times:
        store = stores.etcd if library == "aetcd" else stores.ours

        async def run() -> Times:
            client = store.connect() if library == "aetcd" else CLIENTS[library](config(stores))
            async with client:
                await client.put(new_prefix(), b"")  # connects
                return await task(client, store, size)

        return LOOP.run(run())

    return Side(f"`{library}`: {what}" if what else library, measure)


def _with_prefixes(library: str) -> Side:
    """Put as a client that is limited to prefixes."""
    return _side(library, "put, limited to a prefix", _PUT, lambda stores: stores.limited_config)


def _features(
    library: str, caller: str, callers: int, busy_callers: int, watchers: int, waiters: Sequence[int]
) -> list[Feature]:
    def beside(what: str, task: Task, sizes: Sequence[int] = (), unit: str = "", **baseline: Task) -> Feature:
        """The baseline is the same task with aetcd, unless a keyword names another task for our own library."""
        others = [_side(library, name.replace("_", " "), other) for name, other in baseline.items()]
        other = others[0] if others else _side("aetcd", "", task)
        return Feature(
            _side(library, what, task), other, sizes or tenfold(callers), unit or f"{caller}, {CALLS} calls each"
        )

    return [
        beside("put", _PUT, tenfold(busy_callers)),
        beside("get", _GET, tenfold(busy_callers)),
        Feature(
            _with_prefixes(library), _side(library, "put", _PUT), tenfold(busy_callers), f"{caller}, {CALLS} calls each"
        ),
        beside("put and delete", _calls(_put_and_delete, b"", None, result=True)),
        beside("cas", _CAS),
        beside("append", _calls(lambda client, key, _: client.append(key, b"x"), b"", b"x" * CALLS)),
        beside("incr", _calls(lambda client, key, _: client.incr(key), b"0", b"%d" % CALLS)),
        beside("transact", _calls(_transact, b"0", b"%d" % CALLS, result=True)),
        beside("mixed writes", _mixed, tenfold(busy_callers), put=_PUT),
        beside("execute", _EXECUTE, put=_PUT),
        beside("read", _calls(_read, VALUE, VALUE, result=True), get=_GET),
        beside("put and get", _large_value, tenfold(100_000), "bytes, 3 times"),
        beside("transact", _write_many, tenfold(100), "keys"),
        beside("get_many", partial(_read_many, "get_many"), tenfold(50), "keys"),
        beside("scan", partial(_read_many, "scan"), tenfold(10_000), "keys"),
        beside("get_prefix", partial(_read_many, "get_prefix"), tenfold(10_000), "keys"),
        beside("transact that expects a prefix", _expect_prefix, tenfold(100), "keys"),
        beside("delete_prefix", _delete_prefix, tenfold(2000), "keys"),
        beside("watch", _replay, tenfold(2000), "stored changes"),
        beside("follow", _follow, tenfold(1000), "keys", get_prefix=partial(_read_many, "get_prefix")),
        beside("watch one key", _fan_out, tenfold(watchers), f"{caller}, {CHANGES} changes"),
        beside("watch distinct prefixes", _own_prefixes, tenfold(watchers), caller),
        beside("lock and holder", _calls(_hold, b"", b"", result=True)),
        beside("put while a lock is held", _calls(_put_while_held, b"", None, VALUE)),
        beside("register", _calls(_register, b"", None, VALUE)),
        beside("claim, renew and release", _CLAIM),
        beside("grant, leases and release", _calls(_grant, b"", b"", result=True), claim=_CLAIM),
        beside(
            "wait for one lock",
            partial(_take_turns, True),
            waiters,
            caller,
            as_many_turns_without_waiting=partial(_take_turns, False),
        ),
    ]


BLOCKING = _features("RaftClient", "threads", callers=1, busy_callers=1, watchers=10, waiters=(2, 20))
ASYNC = _features("AsyncClient", "tasks", callers=8, busy_callers=64, watchers=100, waiters=(500, 5000))
