"""React to every change to keys that start with config/: python on_change.py CLIENT_YAML"""

import asyncio
import sys
from collections.abc import Callable

from raft_zmq import AsyncClient, CompactedError


async def on_change(raft: AsyncClient, react: Callable[[bytes, bytes | None], object]) -> None:
    """Call `react` with each key that changes and its new value. After a gap, report the keys that differ."""
    state = await raft.get_prefix(b"config/")
    while True:
        known: dict[bytes, bytes | None] = dict(state)
        try:
            async for change in raft.watch(b"config/", after=state.revision):
                known[change.key] = change.value
                react(change.key, change.value)
        except CompactedError as error:
            state = error.values
            for key in sorted({*known, *state}):
                if known.get(key) != state.get(key):
                    react(key, state.get(key))


if __name__ == "__main__":
    asyncio.run(on_change(AsyncClient(sys.argv[1]), lambda key, value: print(key, value, flush=True)))
