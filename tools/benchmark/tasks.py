"""Load from the tasks of one `AsyncClient`. As a script, it also runs with the Python of another checkout.

Usage: tasks.py CLIENT_YAML write|read|mixed TASKS SECONDS
"""

import asyncio
import json
import sys
import time
from collections.abc import Awaitable
from random import Random

from raft_zmq import AsyncClient

SMALL, LARGE = bytes(256), bytes(256 << 10)
WARMUP_S = 0.3


def mixed_write(client: AsyncClient, key: bytes, draw: float) -> Awaitable[object]:
    """60% puts, 15% deletes, 15% increments and 10% transactions on three keys. One write in 1,000 has 256 KiB."""
    if draw < 0.001:
        return client.put(key, LARGE)
    if draw < 0.6:
        return client.put(key, SMALL)
    if draw < 0.75:
        return client.delete(key)
    if draw < 0.9:
        return client.incr(key + b"/count")
    return client.transact(put={key: SMALL, key + b"/copy": SMALL}, delete=[key + b"/old"])


async def ops_per_s(config_file: str, op: str, tasks: int, seconds: float) -> float:
    """Any error ends the measurement."""

    async def repeat(key: bytes) -> int:
        random, done = Random(key), 0
        while time.monotonic() < end_s:
            if op == "read":
                assert await client.get(key) == SMALL
            else:
                await (client.put(key, SMALL) if op == "write" else mixed_write(client, key, random.random()))
            done += start_s <= time.monotonic() < end_s
        return done

    keys = [b"task/%d" % number for number in range(tasks)]
    async with AsyncClient(config_file, timeout_s=30) as client:
        await asyncio.gather(*(client.put(key, SMALL) for key in keys))
        start_s = time.monotonic() + WARMUP_S
        end_s = start_s + seconds
        return sum(await asyncio.gather(*map(repeat, keys))) / seconds


if __name__ == "__main__":
    config_file, op, tasks, seconds = sys.argv[1:]
    print(json.dumps({"ops_per_s": asyncio.run(ops_per_s(config_file, op, int(tasks), float(seconds)))}))
