"""The columns of the fairness table (fairness.py): what other clients keep doing meanwhile."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Literal

import msgspec

from raft_zmq.client.async_client import AsyncClient
from raftlab.simulation.nodes.promises.costly import CostlyCluster

KIB = 1 << 10
MIB = 1 << 20
COSTLY_WRITES = 300  # three times as many as the window may take on trust


class BackgroundLoad(msgspec.Struct, frozen=True):
    """The work that other clients keep doing in the background.

    On each connection, each task repeats `step`. `scarce` is what that uses up, if anything.
    """

    step: Callable[[BackgroundLoad, CostlyCluster, AsyncClient], Awaitable[None]]
    connections: int = 1
    tasks: int = 1
    pause_s: float = 0.0  # on average, before each step
    value_bytes: int = 0
    watchers: int = 0  # on each connection, of the key that the load writes
    scarce: Literal["time", "bytes", "responses"] | None = None

    is_built_in: bool = True
    link_bytes_per_s: int = 100 * MIB  # between nodes
    apply_s: float = 0.0  # for a write of any client
    query_s: float = 0.0
    costly_s: float = 0.0  # for the load's costly writes, which the leader cannot foresee

    def start(self, cluster: CostlyCluster) -> None:
        cluster.query_s = self.query_s
        for name in cluster.nodes:
            cluster.set_bandwidth(name, self.link_bytes_per_s)

        async def run_tasks(client: AsyncClient) -> None:
            watchers = [_watch(client) for _ in range(self.watchers)]
            await asyncio.gather(*watchers, *(self._repeat(cluster, client) for _ in range(self.tasks)))

        for _ in range(self.connections):
            cluster.start_client(run_tasks)

    async def _repeat(self, cluster: CostlyCluster, client: AsyncClient) -> None:
        while True:
            if self.pause_s:
                await asyncio.sleep(self.pause_s * client.host.uniform(0.5, 1.5))
            await self.step(self, cluster, client)


async def _watch(client: AsyncClient) -> None:
    async for _ in client.watch(b"load"):
        pass


async def _put(load: BackgroundLoad, _: CostlyCluster, client: AsyncClient) -> None:
    await client.put(b"load", bytes(load.value_bytes))


async def _get(_load: BackgroundLoad, _: CostlyCluster, client: AsyncClient) -> None:
    await client.get(b"load")


async def _cheap_then_costly(load: BackgroundLoad, cluster: CostlyCluster, client: AsyncClient) -> None:
    costly = cluster.costing(load.costly_s)
    await asyncio.gather(*(client.put(b"load", b"") for _ in range(COSTLY_WRITES)))
    while True:
        await asyncio.gather(*(costly(client) for _ in range(COSTLY_WRITES)))


LOADS = {
    "no load": BackgroundLoad(_put, connections=0),
    "light writes": BackgroundLoad(_put, tasks=15, pause_s=0.1),
    "an import": BackgroundLoad(_put, tasks=800, apply_s=0.001, scarce="time"),
    "large values": BackgroundLoad(_put, tasks=16, value_bytes=MIB, link_bytes_per_s=20 * MIB, scarce="bytes"),
    "a slow link": BackgroundLoad(
        _put, connections=2, tasks=32, value_bytes=64 * KIB, link_bytes_per_s=2 * MIB, scarce="bytes"
    ),
    "a slow apply": BackgroundLoad(_put, connections=4, tasks=55, apply_s=0.02, is_built_in=False, scarce="time"),
    "costly operations": BackgroundLoad(_cheap_then_costly, costly_s=0.02, is_built_in=False, scarce="time"),
    "costly transactions": BackgroundLoad(_cheap_then_costly, costly_s=0.01, scarce="time"),
    "many readers": BackgroundLoad(_get, connections=4, tasks=200, query_s=0.001, scarce="time"),
    "many watchers": BackgroundLoad(_put, pause_s=0.4, watchers=200),
    "rate-limited watchers": BackgroundLoad(
        _put, connections=2, pause_s=0.005, watchers=200, apply_s=0.005, scarce="responses"
    ),
}
