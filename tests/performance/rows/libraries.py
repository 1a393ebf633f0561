"""Comparison with etcd: Python client libraries.

One asyncio program runs concurrent tasks on one client: `AsyncClient` for this project, aetcd for etcd. Each task
writes or reads its own key with a 256-byte value. Results are ours ÷ etcd, the median over three pairs of runs.
"""

import asyncio
import time
from collections import Counter
from contextlib import AbstractAsyncContextManager, ExitStack
from importlib import import_module
from importlib.util import find_spec
from typing import Any

from client.bench import Load, result
from raft_zmq import AsyncClient
from raft_zmq.local.ports import HOST
from tests.performance.etcd import missing, running_etcd
from tests.performance.figures import Measured
from tests.performance.pairs import measure_cells, throughput
from tests.performance.plan import Plan


def measure(plan: Plan) -> Measured:
    absent = missing("etcd") + ["aetcd is not installed (`pip install aetcd`)"] * (find_spec("aetcd") is None)
    with plan.cluster() as cluster, ExitStack() as stack:
        etcd = None if absent else stack.enter_context(running_etcd())

        def ours(load: Load) -> dict[str, Any]:
            return asyncio.run(_run(AsyncClient(cluster.config_file, timeout_s=load.timeout_s), load))

        def theirs(load: Load) -> dict[str, Any]:
            assert etcd is not None
            port = etcd.ports[etcd.leader()]

            async def run() -> dict[str, Any]:
                return await _run(import_module("aetcd").Client(HOST, port), load)

            return asyncio.run(run())

        cells = measure_cells(ours, theirs if etcd else None, plan.choose(3, 1), seconds=1.0)
    return Measured(
        figures=[throughput(cell, "task", 1.0) for cell in cells],
        raw={"cells": cells},
        etcd=etcd.version if etcd else "",
        doubts=[f"no comparison, because {reason}" for reason in absent],
    )


async def _run(connection: AbstractAsyncContextManager[Any], load: Load) -> dict[str, Any]:
    """Both libraries have `put` and `get`. Any error ends the measurement."""
    latencies_s: list[float] = []
    keys, value = [b"bench/%d" % number for number in range(load.clients)], bytes(load.size)

    async def repeat(key: bytes) -> None:
        while (sent_s := time.perf_counter()) < end_s:
            if load.op == "write":
                await client.put(key, value)
            elif await client.get(key) is None:
                raise AssertionError(f"{key!r} has no value")
            if start_s <= (now_s := time.perf_counter()) < end_s:
                latencies_s.append(now_s - sent_s)

    async with connection as client:
        await asyncio.gather(*(client.put(key, value) for key in keys))
        start_s = time.perf_counter() + load.warmup_s
        end_s = start_s + load.seconds
        await asyncio.gather(*map(repeat, keys))
    return result(load, latencies_s, Counter(), load.seconds, 0.0)
