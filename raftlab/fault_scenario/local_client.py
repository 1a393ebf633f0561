"""Run the test client beside local nodes, for the Ansible role `scenario`, and stop it as soon as a node has crashed.

    python -m raftlab.fault_scenario.local_client DIR COMMAND…

The client waits for a silent node, because a pod may be slow to return. Nothing restarts a local node.
"""

import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

from raft_zmq.local import folder
from raft_zmq.local.processes import process_id
from raftlab.fault_scenario.watch import crash_in

POLL_S = 0.5


def run_client(directory: Path, command: Sequence[str]) -> int:
    """Return the client's exit code. Its output goes to client.log."""
    with (directory / "client.log").open("wb") as log, subprocess.Popen(command, stdout=log, stderr=log) as client:
        while not (crash := _first_crash(directory)):
            try:
                return client.wait(POLL_S)
            except subprocess.TimeoutExpired:
                continue
        client.terminate()

    print(crash, file=sys.stderr)
    return 1


def _first_crash(directory: Path) -> str:
    """The client also kills a node, but that leaves no error in its log."""
    stopped = [node.node_id for node in folder.load(directory).nodes if not process_id(directory, node)]
    logs = {node: (directory / f"{node}.log").read_text(encoding="utf-8", errors="replace") for node in stopped}
    return next(filter(None, (crash_in(node, text) for node, text in logs.items())), "")


if __name__ == "__main__":
    sys.exit(run_client(Path(sys.argv[1]), sys.argv[2:]))
