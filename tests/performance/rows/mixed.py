"""A mixed workload: all kinds of writes at once.

The tasks of one `AsyncClient` send 60% puts of 256 bytes, 15% deletes, 15% increments and 10% transactions on three
keys. One write in 1,000 is a put of 256 KiB instead. Results are the median of three runs.
"""

import asyncio
import statistics
import time
from collections.abc import Awaitable
from pathlib import Path
from random import Random

from raft_zmq import AsyncClient
from tests.performance.figures import Figure, Measured
from tests.performance.pairs import VALUE_BYTES, WARMUP_S
from tests.performance.plan import Plan

SMALL, LARGE = bytes(VALUE_BYTES), bytes(256 << 10)
TASKS = (64, 1000)
SLOW_SYNC_S = 0.01


def measure(plan: Plan) -> Measured:
    figures = []
    with plan.cluster(fault_injection=True) as cluster, cluster.client() as admin:
        for disks, sync_s in (("", 0.0), (", syncs of 10 ms", SLOW_SYNC_S)):
            for name in cluster.names if sync_s else ():
                admin.fault(cluster.address(name), "slow_disk", seconds=sync_s)

            for tasks in TASKS:
                runs = [writes_per_s(cluster.config_file, tasks, plan.choose(2.0, 0.5)) for _ in range(3)]
                figures.append(Figure(what=f"writes/s, {tasks:,} tasks{disks}", value=statistics.median(runs)))
    return Measured(figures=figures, raw={})


def writes_per_s(config_file: Path, tasks: int, seconds: float) -> float:
    """Any error ends the measurement."""
    start_s = time.monotonic() + WARMUP_S
    end_s = start_s + seconds

    async def repeat(client: AsyncClient, number: int) -> int:
        rng, done = Random(number), 0
        while time.monotonic() < end_s:
            await _write(client, b"mixed/%d" % number, rng.random())
            done += start_s <= time.monotonic() < end_s
        return done

    async def run() -> int:
        async with AsyncClient(config_file, timeout_s=30) as client:
            return sum(await asyncio.gather(*(repeat(client, number) for number in range(tasks))))

    return asyncio.run(run()) / seconds


def _write(client: AsyncClient, key: bytes, draw: float) -> Awaitable[object]:
    if draw < 0.001:
        return client.put(key, LARGE)
    if draw < 0.6:
        return client.put(key, SMALL)
    if draw < 0.75:
        return client.delete(key)
    if draw < 0.9:
        return client.incr(key + b"/count")
    return client.transact(put={key: SMALL, key + b"/copy": SMALL}, delete=[key + b"/old"])
