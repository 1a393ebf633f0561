"""Move an amount between two keys atomically: python transfer.py CLIENT_YAML SOURCE TARGET AMOUNT"""

import asyncio
import sys

from raft_zmq import AsyncClient


async def transfer(raft: AsyncClient, source: bytes, target: bytes, amount: int) -> bool:
    """Return False if the source has insufficient funds. Both keys must exist and differ."""
    while True:
        old = await raft.get_many([source, target])
        if int(old[source]) < amount:
            return False
        new = {source: b"%d" % (int(old[source]) - amount), target: b"%d" % (int(old[target]) + amount)}
        if await raft.transact(expect=old, put=new):
            return True


if __name__ == "__main__":
    print(asyncio.run(transfer(AsyncClient(sys.argv[1]), sys.argv[2].encode(), sys.argv[3].encode(), int(sys.argv[4]))))
