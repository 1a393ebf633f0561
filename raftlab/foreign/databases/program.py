"""What all client programs here have in common: one line in, one line out (docs/test-your-server.md).

    python -m raftlab.foreign.databases.postgres                    # executes operations until its input ends
    python -m raftlab.foreign.databases.postgres ADDRESS ADDRESS …  # deletes everything that these have written

User and password are in the variables that the database's own programs read.
"""

import json
import sys
import time
from collections.abc import Sequence
from typing import Protocol

CLEANUP_S = 25.0  # a database that has just lost its primary needs some time until it can delete anything
RETRY_S = 0.5

Reply = dict[str, object]

# The responses of the protocol. Any other one means that the outcome is unknown.
NOT_DONE: Reply = {"ok": False}
REFUSED: Reply = {"ok": False, "refused": True}  # the node did not accept the client, so nothing was sent


def done(value: str | None = None) -> Reply:
    """The answer to an operation that was executed."""
    return {"ok": True, "value": value}


class Database(Protocol):
    """Sends requests to nodes. It never retries an operation."""

    def ask(self, node: str, op: str, key: str, value: str) -> Reply:
        """Let the node at this address execute an operation."""

    def delete_all(self, node: str) -> bool:
        """Delete what the lab has written. Returns whether this node could do it."""


def run(database: Database, nodes: Sequence[str]) -> None:
    """Execute the operations of the input, or delete everything through one of these nodes."""
    if nodes:
        until_s = time.monotonic() + CLEANUP_S
        while time.monotonic() < until_s:
            deleted = [database.delete_all(node) for node in nodes]  # after a cut, there can be two primaries
            if any(deleted):
                break
            time.sleep(RETRY_S)
        return
    for line in sys.stdin:
        print(json.dumps(database.ask(**{"value": "", **json.loads(line)})), flush=True)


def print_error(error: Exception) -> None:
    """Print an error for the user, on one line."""
    print(" ".join(str(error).split()), file=sys.stderr, flush=True)
