"""Move an amount between two keys atomically: python transfer.py CLIENT_YAML SOURCE TARGET AMOUNT"""

import asyncio
import sys

from raft_zmq import AsyncClient


async def transfer(raft: AsyncClient, source: bytes, target: bytes, amount: int) -> bool:
    """Return False if the source has insufficient funds. The keys must differ, and an absent one counts as 0."""
    while True:
        old = await raft.get_many([source, target])
        new = {source: int(old.get(source, 0)) - amount, target: int(old.get(target, 0)) + amount}
        if new[source] < 0:
            return False
        if await raft.transact(expect=old, put={key: b"%d" % balance for key, balance in new.items()}):
            return True


if __name__ == "__main__":
    print(asyncio.run(transfer(AsyncClient(sys.argv[1]), sys.argv[2].encode(), sys.argv[3].encode(), int(sys.argv[4]))))
