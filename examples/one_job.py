"""Exactly one of several processes runs a job: python one_job.py CLIENT_YAML"""

import asyncio
import sys
from collections.abc import Callable
from contextlib import suppress

from raft_zmq import AsyncClient, LockLostError


async def one_job(raft: AsyncClient, job: Callable[[int], object]) -> None:
    """Call `job` with the fencing token while this process holds the lock."""
    while True:
        with suppress(LockLostError):
            async with raft.lock(b"job", ttl_s=3) as lock:
                while True:
                    job(lock.token)
                    await asyncio.sleep(0.25)


if __name__ == "__main__":
    asyncio.run(one_job(AsyncClient(sys.argv[1]), lambda token: print("working with token", token, flush=True)))
