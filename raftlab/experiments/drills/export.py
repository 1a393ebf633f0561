"""A nightly export: a program that slows down a node's disk for as long as it runs.

python -m raftlab.experiments.drills.export NODE [DIR]    in a pod with the nodes' settings, or on this machine

It reads no data. The node delays its own syncs instead, because real load would slow down all nodes on this machine.
"""

import contextlib
import sys
import time
from pathlib import Path

from raft_zmq.client.client import RaftClient
from raft_zmq.errors import RaftLabError
from raftlab.experiments.drills.companion import configuration, is_running

SYNC_S = 0.3
REPEAT_S = 1.0
LASTS_S = 5.0


def main() -> None:
    """Keep reinjecting the fault, so that it survives a node restart."""
    name, directory = sys.argv[1], Path(sys.argv[2]) if len(sys.argv) > 2 else None
    while is_running(directory):
        with contextlib.suppress(RaftLabError), RaftClient(configuration(directory), timeout_s=2.0) as client:
            for node in client.survey():
                if node.node_id == name and node.status:
                    client.fault(node.address, "slow_disk", seconds=SYNC_S, duration_s=LASTS_S)
        time.sleep(REPEAT_S)


if __name__ == "__main__":
    main()
