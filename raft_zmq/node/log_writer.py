"""Make the core's new state durable, and keep rejecting requests while the disk is full."""

from collections.abc import Callable

from raft_zmq.core.ready import Ready
from raft_zmq.node.disk_watch import RETRY_S
from raft_zmq.node.inbox import Inbox
from raft_zmq.node.maintenance import Maintenance
from raft_zmq.node.parts import Parts
from raft_zmq.storage.errors import DiskFullError


class LogWriter:
    """Writes and syncs each Ready, and waits if the disk is full. `is_stopping` ends the wait for disk space."""

    def __init__(self, parts: Parts, inbox: Inbox, maintenance: Maintenance, is_stopping: Callable[[], bool]) -> None:
        self._parts = parts
        self._inbox = inbox
        self._maintenance = maintenance
        self._is_stopping = is_stopping

    def write_and_sync(self, ready: Ready) -> float:
        """Make the Ready durable; returns how long that took."""
        parts = self._parts
        while True:
            begun_s = parts.now_s()
            try:
                if ready.events or ready.reset_log_to:  # the configuration may have changed
                    parts.storage.use_newest_format(parts.raft.status().membership.protocol_version)
                parts.storage.wal.write(ready.hard_state, ready.entries, ready.reset_log_to)
            except DiskFullError as error:
                self._wait_for_space(error)
            else:
                parts.disk.awaits_space = False
                if parts.faults:
                    parts.faults.prolong_sync()
                return parts.now_s() - begun_s

    def check_disk_after(self, ready: Ready, sync_s: float) -> None:
        parts = self._parts
        if ready.reset_log_to:  # the snapshot that replaced the log may have filled the disk
            parts.compaction.remove_old_entries()
        if sync_s:
            parts.measures.sync_s.observe(sync_s)
            parts.disk.synced(sync_s)
            parts.disk.check(parts.now_s())

    def _wait_for_space(self, error: DiskFullError) -> None:
        """Reject requests until it is time to retry the write. Re-raises the error if the node is stopping.

        The node grants no votes, acknowledges nothing and ignores its peers. If it was the leader, they elect a new
        one.
        """
        parts = self._parts
        if not parts.disk.awaits_space:
            parts.disk.awaits_space = True
            parts.log.message("error", str(error))

        retry_at_s = parts.now_s() + RETRY_S
        self._maintenance.run(parts.now_s())
        while parts.now_s() < retry_at_s:
            if self._is_stopping():
                raise error
            parts.requests.reject_waiting("disk_full", str(error))
            parts.send_responses()
            self._inbox.receive(self._inbox.wait(retry_at_s - parts.now_s()))
