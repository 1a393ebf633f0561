"""What a node logs about its start and stop, and about not being a member."""

import math
from pathlib import PurePath

from raft_zmq import events
from raft_zmq.errors import OUTDATED_DATA, REMOVED_NODE
from raft_zmq.node import process_faults, status
from raft_zmq.node.first_contact import FirstContact
from raft_zmq.node.parts import Parts
from raft_zmq.settings import ports_hint

JOIN_HINT_S = 30.0  # the chart and `raftctl local up` form a cluster sooner, so their users need no hint


class Announcements:
    """Logs that the node starts, stops, or waits to become a member. Call `check` several times per second."""

    def __init__(self, parts: Parts) -> None:
        self._parts = parts
        self._join_hint_at_s = math.inf
        self._started_with_data = False
        self._first_contact = FirstContact(parts.settings, parts.network.peers, parts.log, parts.now_s())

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
        if self._was_just_recovered():
            parts.log.emit(events.ClusterRecovered(index=log.snapshot_index))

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

    def _was_just_recovered(self) -> bool:
        """Whether this is the node's first start after a recovery or a restore.

        A recovery leaves a sole voter with nothing but a snapshot. Once it has run, it has voted for itself.
        """
        core, log = self._parts.raft.status(), self._parts.raft.log
        is_sole_voter = [voter.node_id for voter in core.membership.voters] == [self._parts.settings.node_id]
        return is_sole_voter and not core.voted_for and 0 < log.snapshot_index == log.last_index

    def report_stop(self, reason: str) -> None:
        last_index, _ = self._parts.storage.wal.last
        self._parts.log.emit(events.NodeStopped(reason=reason, last_log_index=last_index))

    def check(self, now_s: float) -> None:
        if not self._started_with_data and not self._parts.raft.log.last_index:
            self._first_contact.check(now_s)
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
                "info",
                "Not a member of any cluster. Waiting for `raftctl members add`. If no node has data, restore a backup "
                "with `raftctl restore`, or start an empty cluster with `raftctl init`.",
            )
