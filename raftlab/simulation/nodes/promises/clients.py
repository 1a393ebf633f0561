"""The rows of the fairness table (fairness.py): each kind of client, and what it asks of the cluster."""

import asyncio
from collections.abc import Awaitable, Callable
from functools import partial
from itertools import cycle, islice

import msgspec

from raft_zmq.cli.backup_files import download
from raft_zmq.cli.backup_source import POLL_S
from raft_zmq.client.async_client import AsyncClient
from raft_zmq.client.client import RaftClient
from raft_zmq.client.session import NONCE_BYTES
from raft_zmq.wire.commands import LOCK_TTL_MS_MIN, ClaimLock
from raftlab.simulation.nodes.host import THREAD_START_S_MAX
from raftlab.simulation.nodes.promises.bounds import HEARTBEAT_S, Bounds, Demand
from raftlab.simulation.nodes.promises.costly import PATIENT_S, CostlyCluster, Write

WARM_UP_S = (0.3, 0.6)  # for the load to fill the leader's queues
CONCURRENT_WRITES = 2000
CONCURRENT_APPLY_S_MAX = 0.5  # if `apply` is slow, send only as many writes as take this long to apply
LARGE_TRANSFER_S = 0.08  # a longer one would delay the heartbeats behind it
PAGES = 3
PAGE_KEYS = 1000
CHANGES = 7  # for 200 watchers, more than a busy leader's initial allowance
CHANGE_PAUSE_S = 0.25
SNAPSHOT_SYNCS = 2  # of the file and its directory

_SMALL_WRITES: tuple[Write, ...] = (
    lambda client: client.put(b"small", b""),
    lambda client: client.delete(b"small"),
    lambda client: client.cas(b"small", None, b""),
    lambda client: client.incr(b"counter"),
    lambda client: client.append(b"list", b"."),
    lambda client: client.transact(put={b"small": b""}, delete=[b"other"]),
)

Client = Callable[[CostlyCluster, Bounds], None]


def _start_load(cluster: CostlyCluster, bounds: Bounds) -> float:
    """Start the load, and return how many seconds to wait for it to fill the leader's queues."""
    bounds.load.start(cluster)
    return cluster.random("warm-up").uniform(*WARM_UP_S)


def _blocking(use: Callable[[RaftClient, Bounds], None]) -> Client:
    """Return a row of the table that starts the load, and then calls `use` with a blocking client.

    The client has its session before the load starts, so it meets the load's first burst.
    """

    def run(cluster: CostlyCluster, bounds: Bounds) -> None:
        client = cluster.client(timeout_s=PATIENT_S)
        client.put(b"small", b"")
        cluster.run_for(_start_load(cluster, bounds))
        use(client, bounds)

    return run


def _concurrent(use: Callable[[AsyncClient, Bounds], Awaitable[None]]) -> Client:
    """Return a row of the table like `_blocking` does, but call `use` with an asyncio client."""

    def run(cluster: CostlyCluster, bounds: Bounds) -> None:
        async def main(client: AsyncClient) -> None:
            await client.put(b"small", b"")
            await asyncio.sleep(_start_load(cluster, bounds))
            await use(client, bounds)

        cluster.wait_for_client(cluster.start_client(main))

    return run


def _small_write(client: RaftClient, bounds: Bounds) -> None:
    with bounds.check(Demand(writes=1)):
        client.put(b"small", b"")


async def _concurrent_writes(client: AsyncClient, bounds: Bounds) -> None:
    """Check that many small writes of all kinds, sent at once by one client, complete within the bound."""
    apply_s = bounds.load.apply_s
    count = round(CONCURRENT_APPLY_S_MAX / apply_s) if apply_s else CONCURRENT_WRITES
    writes = islice(cycle(_SMALL_WRITES), count)

    # A session limits its pending writes, so they take two round trips.
    with bounds.check(Demand(round_trips=2, writes=count)):
        await asyncio.gather(*(write(client) for write in writes))


def _large_write(client: RaftClient, bounds: Bounds) -> None:
    value = bytes(round(LARGE_TRANSFER_S * bounds.load.link_bytes_per_s))
    with bounds.check(Demand(writes=1, value_bytes=len(value))):
        client.put(b"large", value)


def _read(client: RaftClient, bounds: Bounds) -> None:
    with bounds.check(Demand()):
        client.get(b"small")


def _get_prefix(client: RaftClient, bounds: Bounds) -> None:
    """Check that a prefix with several pages of keys is read within the bound.

    After each page but the first, the client also requests the changes since the previous one.
    """
    for page in range(PAGES):
        client.transact(put={b"paged/%d/%d" % (page, number): b"" for number in range(PAGE_KEYS)})

    with bounds.check(Demand(round_trips=2 * PAGES - 1)):
        client.get_prefix(b"paged/")


def _transaction(client: RaftClient, bounds: Bounds) -> None:
    with bounds.check(Demand(writes=1)):
        client.transact(expect={b"small": b""}, put={b"%d" % number: b"" for number in range(50)})


async def _watchers(count: int, client: AsyncClient, bounds: Bounds) -> None:
    """Check that each change reaches `count` watchers within the bound.

    The time counts from the response to the write.
    """
    revision = (await client.get_many([b"watched"])).revision
    watches = [client.watch(b"watched", after=revision) for _ in range(count)]

    for _ in range(CHANGES):
        changes = asyncio.gather(*map(anext, watches))
        await asyncio.sleep(CHANGE_PAUSE_S)
        await client.incr(b"watched")
        with bounds.check(Demand(responses=count)):
            await changes


def _lock_renewal(client: RaftClient, bounds: Bounds) -> None:
    """Check that a lock is claimed and renewed within the bound. A renewal repeats the claim."""
    claim = msgspec.msgpack.encode(ClaimLock(b"lock", bytes(NONCE_BYTES), LOCK_TTL_MS_MIN))
    for _ in range(2):
        with bounds.check(Demand()):
            client.send_command(claim)


async def _lock_handover(client: AsyncClient, bounds: Bounds) -> None:
    """Check that a waiter gets a released lock within the bound.

    After the release, the waiter's long poll returns, and it repeats its claim.
    """
    acquired = asyncio.Event()

    async def wait_for_lock() -> None:
        async with client.lock(b"lock"):
            acquired.set()

    async with client.lock(b"lock"):
        waiter = asyncio.create_task(wait_for_lock())
        await client.put(b"small", b"")  # meanwhile, the waiter's claim joins the queue

    with bounds.check(Demand(round_trips=2)):
        await acquired.wait()
    await waiter


def _new_connection(client: RaftClient, bounds: Bounds) -> None:
    """Check that a new client's first write completes within the bound.

    Its four round trips connect, find the leader, open a session, and write.
    """
    with bounds.check(Demand(round_trips=4, writes=1)):
        RaftClient(client.config, timeout_s=PATIENT_S, host=client.host).put(b"small", b"")


def _backup(client: RaftClient, bounds: Bounds) -> None:
    """Check that a backup is downloaded within the bound.

    Four round trips confirm the leader. Five choose a follower, get its snapshot, read it twice, and confirm. The
    follower may learn only from a heartbeat that the latest write is committed.
    """
    snapshot_s = HEARTBEAT_S + POLL_S + THREAD_START_S_MAX + SNAPSHOT_SYNCS * bounds.sync_s
    with bounds.check(Demand(round_trips=9, value_bytes=bounds.load.value_bytes, other_s=snapshot_s)):
        list(download(client))


CLIENTS: dict[str, Client] = {
    "a small write": _blocking(_small_write),
    "concurrent writes": _concurrent(_concurrent_writes),
    "a large write": _blocking(_large_write),
    "a read": _blocking(_read),
    "get_prefix": _blocking(_get_prefix),
    "a transaction": _blocking(_transaction),
    "few watchers": _concurrent(partial(_watchers, 3)),
    "many watchers": _concurrent(partial(_watchers, 200)),
    "a lock renewal": _blocking(_lock_renewal),
    "a lock handover": _concurrent(_lock_handover),
    "a new connection": _blocking(_new_connection),
    "a backup": _blocking(_backup),
}
