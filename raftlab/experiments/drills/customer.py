"""A customer who writes to the cluster during a drill and records each acknowledged write.

python -m raftlab.experiments.drills.customer        in a pod with the nodes' settings: prints the records
python -m raftlab.experiments.drills.customer DIR    on this machine: writes the records to DIR
"""

import contextlib
import sys
import time
from pathlib import Path
from typing import BinaryIO

import msgspec

from raft_zmq.client.client import RaftClient
from raft_zmq.errors import RaftLabError
from raftlab.experiments.drills.companion import configuration, is_running

HISTORY = "customer.jsonl"
PAUSE_S = 0.1
TIMEOUT_S = 2.0


class Order(msgspec.Struct):
    """An acknowledged write: the time, and the key."""

    at_s: float
    key: str


def read_orders(history: bytes) -> list[Order]:
    """All acknowledged writes. The last line can be incomplete."""
    lines = history.splitlines(keepends=True)
    return [msgspec.json.decode(line, type=Order) for line in lines if line.endswith(b"\n")]


def write_orders(directory: Path | None, history: BinaryIO) -> None:
    """Write keys one at a time. Key names contain a timestamp, so they stay unique across restarts."""
    while is_running(directory):
        key = f"order-{time.time_ns() // 1_000_000}"
        with contextlib.suppress(RaftLabError):
            with RaftClient(configuration(directory), timeout_s=TIMEOUT_S) as client:
                client.put(key.encode(), b"1")
            history.write(msgspec.json.encode(Order(time.time(), key)) + b"\n")
            history.flush()
        time.sleep(PAUSE_S)


def main() -> None:
    """Write to the cluster configured in DIR, or to the pod's cluster."""
    if len(sys.argv) > 1:
        directory = Path(sys.argv[1])
        with (directory / HISTORY).open("ab") as history:
            write_orders(directory, history)
    else:
        write_orders(None, sys.stdout.buffer)


if __name__ == "__main__":
    main()
