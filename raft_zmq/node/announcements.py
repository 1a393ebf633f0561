"""What a node logs about its start, and about not being a member."""

import math
from pathlib import PurePath

from raft_zmq import events
from raft_zmq.errors import OUTDATED_DATA, REMOVED_NODE
from raft_zmq.node import process_faults, status
from raft_zmq.node.parts import Parts
from raft_zmq.settings import ports_hint

JOIN_HINT_S = 30.0  # the chart and `raftctl local up` form a cluster sooner, so their users need no hint


class Announcements:
    """Call `check` several times per second."""

    def __init__(self, parts: Parts) -> None:
        self._parts = parts
        self._join_hint_at_s = math.inf
        self._started_with_data = False

    def report_start(self) -> None:
        parts = self._parts
        core, log = parts.raft.status(), parts.raft.log
        for repair in parts.storage.repairs:
            parts.log.emit(repair, core.term)

        started = events.NodeStarted(
            version=status.VERSION,
            cluster_id=parts.settings.cluster_id,
            incarnation=parts.storage.identity.incarnation,
            members=core.membership.node_ids(),
            last_log_index=log.last_index,
            last_log_term=log.last_term,
            snapshot_index=log.snapshot_index,
            voted_for=core.voted_for,
            lost_bytes=process_faults.lost_bytes(),
            implementation=PurePath(parts.settings.implementation).name or "built-in",
        )
        parts.log.emit(started, core.term)

        self._started_with_data = bool(core.membership.node_ids())
        if self._started_with_data:
            self.report_waiting()
        else:
            parts.log.message("info", "Not a member of any cluster yet, which is normal with a new data directory.")
            self._join_hint_at_s = parts.now_s() + JOIN_HINT_S
        if hint := ports_hint(parts.settings):
            parts.log.message("warning", hint)
        if parts.storage.successor:
            parts.log.message("error", f"This node has {OUTDATED_DATA}.")

    def check(self, now_s: float) -> None:
        if now_s >= self._join_hint_at_s:
            self._join_hint_at_s = math.inf
            self.report_waiting()

    def report_waiting(self) -> None:
        parts = self._parts
        if parts.settings.node_id in parts.raft.status().membership.node_ids():
            return

        if self._started_with_data:
            parts.log.message("warning", f"Not a member of its cluster. {REMOVED_NODE}.")
        else:  # a new node also passes through the configurations before its own
            parts.log.message(
                "info", "Not a member of any cluster. Waiting for `raftctl init` or `raftctl members add`."
            )
