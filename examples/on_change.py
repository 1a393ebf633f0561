"""React to every change to keys that start with config/: python on_change.py CLIENT_YAML"""

import asyncio
import sys
from collections.abc import Callable

from raft_zmq import AsyncClient


async def on_change(raft: AsyncClient, react: Callable[[bytes, bytes | None], object]) -> None:
    """Call `react` with each key that changes and its new value."""
    async for change in raft.watch(b"config/"):
        react(change.key, change.value)


if __name__ == "__main__":
    asyncio.run(on_change(AsyncClient(sys.argv[1]), lambda key, value: print(key, value, flush=True)))
