"""A custom state machine in a program that embeds its own node: python counter.py NODE_ID MEMBERS

Run it once per node in MEMBERS, such as n1=127.0.0.1:7001:7000,n2=127.0.0.1:7011:7010,n3=127.0.0.1:7021:7020.
The same class also runs on standalone nodes: raftctl local up --dir DIR --state-machine counter.py:Counter
"""

import asyncio
import re
import sys

from raft_zmq import StructMachine, embedded_node


class Counter(StructMachine):
    """The replicated state."""

    total: int = 0

    def apply(self, operation: bytes) -> bytes:
        """Add the number in the operation, and return the total. An exception would stop every node."""
        if not re.fullmatch(rb"\s*[-+]?\d{1,19}\s*", operation) or abs(self.total + int(operation)) >= 1 << 63:
            return b"error: expected a number that keeps the total within 64 bits"
        self.total += int(operation)
        return b"%d" % self.total


async def main(name: str, members: str) -> None:
    """Add 1 every second. For addresses other than loopback, replace `auth` with `keys_dir`."""
    async with embedded_node(Counter(), node_id=name, members=members, data_dir=name, auth="none") as raft:
        while True:
            print(int(await raft.execute(b"1")), flush=True)
            await asyncio.sleep(1)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
