"""Copy the data for a backup, and create a new cluster from a backup or from this node's data."""

import math
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from functools import partial

import msgspec

from raft_zmq.core.config import Config
from raft_zmq.core.interface import RaftCore
from raft_zmq.core.membership import Membership
from raft_zmq.errors import PeerError, StorageError
from raft_zmq.mailbox import Mailbox
from raft_zmq.node.compaction import explain_failure
from raft_zmq.node.downloads import Downloads
from raft_zmq.node.host import NodeHost
from raft_zmq.node.installation import INSTALLING, Installation
from raft_zmq.requests.responses import Pending, Responses
from raft_zmq.state_machine.replica import Replica
from raft_zmq.state_machine.snapshot_format import time_in
from raft_zmq.storage import backup
from raft_zmq.storage.errors import RestartError
from raft_zmq.storage.snapshot_file import SnapshotReader
from raft_zmq.storage.snapshots import TemporaryFile
from raft_zmq.storage.storage import Storage
from raft_zmq.wire.client_messages import RecoverCluster, RestoreCluster

RESPOND_S = 0.2  # time to send the last response before the node restarts from the backup


class Backups(msgspec.Struct, eq=False):
    """Handles backup, restore and recovery requests for one node."""

    config: Config
    raft: RaftCore
    storage: Storage
    replica: Replica
    mailbox: Mailbox
    responses: Responses
    host: NodeHost
    installation: Installation
    downloads: Downloads
    log_error: Callable[[str], None] = lambda _text: None
    _copying: list[Pending] = []  # requests waiting for the copy in progress
    _restart_at_s: float = math.inf
    _recovers: bool = False  # whether the restart recovers the cluster from this node's own data

    def copy(self, pending: Pending) -> None:
        """Write the state as of the last log entry to a separate file, in a background thread."""
        log, replica = self.raft.log, self.replica
        if self.installation.running:
            self.responses.reject(pending, "not_ready", INSTALLING)
            return
        if not log.last_index:
            self.responses.reject(pending, "invalid", "this node has no cluster data. Choose another node")
            return
        self._copying.append(pending)
        if len(self._copying) == 1:
            try:
                later = log.entries(replica.last_applied + 1, log.last_index)
                chunks = replica.snapshot(later, unix_time_s=self.host.unix_time_s())
            except Exception as error:  # noqa: BLE001  # of a custom state machine
                self._copy_failed(explain_failure(error))
                return
            arguments = log.last_index, log.last_term, self.raft.membership_at(replica.last_applied), chunks
            self.host.start_thread("copy", partial(self._write_copy, *arguments))

    def _write_copy(self, index: int, term: int, membership: Membership, chunks: Iterator[bytes]) -> None:
        try:
            with self.storage.copy_writer(index, term, membership) as writer:
                for chunk in chunks:
                    writer.write(chunk)
                reader = writer.finish_copy()
        except Exception as error:  # noqa: BLE001  # of the disk or of a custom state machine
            self.mailbox.post(partial(self._copy_failed, explain_failure(error)))
        else:
            self.mailbox.post(partial(self._copied, index, reader))

    def _copied(self, index: int, reader: SnapshotReader) -> None:
        self.downloads.offer(index, reader)
        while self._copying:
            pending = self._copying.pop()
            if not isinstance(pending.request, RecoverCluster):
                self.responses.done(pending, index)
            elif self._may_recover(pending):  # a leader may have appeared during the copy
                self.responses.done(pending, None)
                self._restart_at_s, self._recovers = self.host.now_s() + RESPOND_S, True

    def _copy_failed(self, reason: str) -> None:
        self.log_error(reason)
        while self._copying:
            self.responses.reject(self._copying.pop(), "not_ready", reason)

    def restore(self, pending: Pending, request: RestoreCluster) -> None:
        """Store a part of a backup. The last one must complete a readable file."""
        if rejection := self._reason_to_reject():
            self.responses.reject(pending, *rejection)
            return
        accept = partial(_accept, max(self.host.unix_time_s(), request.unix_time_s))
        try:
            self.storage.backup_receiver.add(request.offset, request.data, accept if request.last else None)
        except PeerError:
            self.responses.reject(pending, "not_ready", "another restore has started, or a chunk is missing")
        except StorageError as error:
            self.responses.reject(pending, "invalid", str(error))
        else:
            if request.last:
                self._restart_at_s = self.host.now_s() + RESPOND_S
            self.responses.done(pending, None)

    def recover(self, pending: Pending) -> None:
        """Restart the node and recover the cluster from its data.

        A recovery writes a snapshot, and the node exits if that fails. A copy first shows that it can succeed.
        """
        if self._may_recover(pending):
            self.copy(pending)

    def _may_recover(self, pending: Pending) -> bool:
        """Reject the request unless the cluster needs a recovery, and this node could restart for it."""
        core, own = self.raft.status(), self.config.node_id
        if core.leader_id:
            kind = "not_ready"
            message = (
                f"{core.leader_id} is the leader, so the cluster does not need recovery. If it has just failed, try "
                "again"
            )
        elif not core.membership.voters:
            kind, message = "invalid", "this node has no cluster data. Choose another node"
        elif core.membership.member(own) is None:
            kind, message = "invalid", f"{own} is not a member of the cluster. Stop it, and choose another node"
        elif self.storage.wal.is_deleted() or self.storage.damage.files:
            kind = "not_ready"
            message = (
                f"files of {own} are damaged or deleted, so a restart would lose its data. Save it with `raftctl "
                f"backup --node {own} FILE`, and restore that backup"
            )
        else:
            return True
        self.responses.reject(pending, kind, message)
        return False

    def _reason_to_reject(self) -> tuple[str, str] | None:
        """Return the reason this node must not create a cluster: another node may hold data (rule 29)."""
        core, own = self.raft.status(), self.config.node_id
        if core.membership.voters or self.raft.log.last_index:
            return (
                "already_formed",
                "this node already has cluster data. Restore the backup into nodes with empty disks",
            )
        initial = [member.node_id for member in self.config.initial_members]
        if own not in initial:
            return "invalid", f"{own} is not listed in its `members` setting. Choose an initial member"
        if unknown := [name for name in initial if name != own and name not in core.without_data]:
            return "not_ready", f"{', '.join(unknown)} may have data. Start all nodes with empty data directories"
        return None

    def check(self, now_s: float) -> None:
        """Raise RestartError once the restart for a restore or a recovery is due."""
        if now_s >= self._restart_at_s:
            data = "its own data" if self._recovers else "the backup"
            raise RestartError(f"Restarting the node from {data}.", recover=self._recovers)


def _accept(unix_time_s: float, received: TemporaryFile) -> None:
    """Check a received backup, and restore it at the next start, unless the clock is wrong. Raises StorageError."""
    backup.check_received(received)
    with SnapshotReader(received.path, received.disk) as reader:
        taken_s = time_in(reader.chunks())
    if unix_time_s < taken_s:
        taken = _iso_time(math.ceil(taken_s))
        raise backup.InvalidBackupError(
            f"The backup is from {taken}, but the clocks of this node and of raftctl show at most "
            f"{_iso_time(unix_time_s)}, so fencing tokens could repeat. Correct the clocks. If they are right, run "
            f"`raftctl restore` with --time at least a day after {taken}, and after that of any earlier restore."
        )
    backup.use_at_next_start(received, unix_time_s)


def _iso_time(unix_time_s: float) -> str:
    return f"{datetime.fromtimestamp(unix_time_s, UTC):%Y-%m-%dT%H:%M:%SZ}"
