"""A node whose cluster was recovered from another node's data (docs/develop/decisions/0009-a-cluster-starts-once.md).

Its data may include writes that the recovered cluster lacks, so the node keeps it. However, it must not vote or serve
clients, because several such nodes could form a second cluster (split brain).
"""

from collections.abc import Callable

import msgspec

from raft_zmq.core import inputs
from raft_zmq.core.config import Config
from raft_zmq.core.interface import Status
from raft_zmq.core.raft import Raft
from raft_zmq.core.stored import Stored
from raft_zmq.errors import OUTDATED_DATA


class OutdatedRaft(Raft):
    """A server that ignores all messages and rejects all requests. `successor` is the ID of the recovered cluster."""

    def __init__(
        self, successor: str, config: Config, stored: Stored, uniform: Callable[[float, float], float], now_s: float
    ) -> None:
        self._successor = successor
        super().__init__(config, stored, uniform, now_s)

    def step(self, now_s: float, item: inputs.CoreInput) -> None:
        """Process only inputs from the local disk."""
        if isinstance(item, inputs.SnapshotWritten | inputs.DiskChanged):
            super().step(now_s, item)
        elif ticket := getattr(item, "ticket", 0):
            self.state.reject(ticket, "not_ready", f"this node has {OUTDATED_DATA}")

    def wake_at_s(self) -> float:
        return float("inf")

    def status(self) -> Status:
        """Report the recovered cluster in the membership, so that other outdated nodes learn of it from this one."""
        status = super().status()
        old = status.membership
        successor = msgspec.structs.replace(
            old, bootstrap_id=self._successor, predecessors=(*old.predecessors, old.bootstrap_id)
        )
        return msgspec.structs.replace(status, membership=successor)
