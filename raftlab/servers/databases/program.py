"""Code shared by these client programs: one line in, one line out (docs/reference/server-file.md).

    python -m raftlab.servers.databases.postgres                    # executes operations until its input ends
    python -m raftlab.servers.databases.postgres ADDRESS ADDRESS …  # deletes everything that the clients wrote

The credentials are passed in the same environment variables that the database's own tools read.
"""

import json
import sys
from collections.abc import Sequence
from typing import Literal, Protocol

from raft_zmq.waiting import wait

CLEANUP_S = 25.0  # a database that has just lost its primary needs time before it can delete anything
RETRY_S = 0.5

Reply = dict[str, object]
DatabaseOperation = Literal["put", "get"]

# The protocol's responses. Anything else means that the outcome is unknown.
NOT_DONE: Reply = {"ok": False}
REFUSED: Reply = {"ok": False, "refused": True}  # the connection was refused, so nothing was sent


def done(value: str | None = None) -> Reply:
    """The response for a successful operation."""
    return {"ok": True, "value": value}


class Database(Protocol):
    """Sends requests to nodes. It never retries an operation."""

    def ask(self, node: str, op: DatabaseOperation, key: str, value: str) -> Reply:
        """Send an operation to the node at this address."""

    def delete_all(self, node: str) -> bool:
        """Delete the lab's data through this node. Returns whether that succeeded."""


def run(database: Database, nodes: Sequence[str]) -> None:
    """Execute the operations on stdin or, if nodes are given, delete the lab's data through one of them."""
    if nodes:
        # Every node is asked, because a partition can leave two primaries.
        wait(lambda: [database.delete_all(node) for node in nodes], CLEANUP_S, RETRY_S, until=any)
        return
    for line in sys.stdin:
        print(json.dumps(database.ask(**{"value": "", **json.loads(line)})), flush=True)


def print_error(error: Exception) -> None:
    """Print an error for the user, on one line."""
    print(" ".join(str(error).split()), file=sys.stderr, flush=True)
