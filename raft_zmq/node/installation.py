"""Receive a snapshot from the leader, and replace the state machine with it (Figure 13).

Verifying and restoring a large snapshot takes many seconds, so it runs in a thread while the loop keeps replying to the
leader, to candidates and to probes. In the meantime, the core neither returns entries to apply nor starts elections.
"""

from collections.abc import Sequence
from functools import partial

import msgspec

from raft_zmq import events
from raft_zmq.core import inputs
from raft_zmq.core.interface import RaftCore
from raft_zmq.core.messages import InstallSnapshot
from raft_zmq.errors import PeerError, StorageError
from raft_zmq.mailbox import Mailbox
from raft_zmq.node.disk_watch import DiskWatch
from raft_zmq.node.host import NodeHost
from raft_zmq.node.worker import reraise
from raft_zmq.observability.log import EventLog
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.errors import DiskFullError
from raft_zmq.storage.snapshots import SnapshotReceiver
from raft_zmq.storage.storage import Storage

INSTALLING = "this node is installing a snapshot from the leader. Try again later"


class Installation(msgspec.Struct, eq=False):
    """Installs the snapshots that one node receives. While `running`, only its thread may change the replica."""

    raft: RaftCore
    storage: Storage
    replica: Replica
    mailbox: Mailbox
    disk: DiskWatch
    log: EventLog
    host: NodeHost
    running: bool = False

    def store(self, chunks: Sequence[InstallSnapshot]) -> float:
        """Store received snapshot chunks, and return how many seconds that took."""
        begun_s = self.host.now_s()
        for chunk in chunks:
            self.receive(chunk)
        return self.host.now_s() - begun_s

    def receive(self, chunk: InstallSnapshot) -> None:
        """Store a chunk. The last one starts the installation."""
        if chunk.done:
            self.running = True
            history = self.replica.history
            history.restart(history.revision)  # the loop may still be using watch feeds
            self.host.start_thread("install", partial(self._install, self.storage.receiver.hand_over(), chunk))
            return
        try:
            self.storage.receiver.receive(chunk)
        except (PeerError, StorageError) as error:
            self._rejected(chunk, error)

    def _install(self, receiver: SnapshotReceiver, last: InstallSnapshot) -> None:
        try:
            self._check_and_restore(receiver, last)
        except Exception as error:  # noqa: BLE001  # the old state may be gone, so the loop stops the node
            self.mailbox.post(partial(reraise, error))

    def _check_and_restore(self, receiver: SnapshotReceiver, last: InstallSnapshot) -> None:
        try:
            receiver.receive(last)
        except (PeerError, StorageError) as error:
            self.mailbox.post(partial(self._rejected, last, error))
            return
        self.mailbox.post(partial(self._step, inputs.SnapshotStored()))
        restore = partial(self.storage.snapshots.restore, self.replica)
        if self.replica.store is None:  # a custom state machine may rely on being called from one thread
            self.mailbox.post(restore)
        else:
            restore()
        self.mailbox.post(partial(self._installed, last))

    def _installed(self, last: InstallSnapshot) -> None:
        self.running = False
        self._step(inputs.SnapshotInstalled(last.last_index))
        installed = events.SnapshotInstalled(
            index=last.last_index, entry_term=last.last_term, digest=self.replica.digest, total_bytes=last.total_bytes
        )
        self.log.emit(installed)

    def _rejected(self, chunk: InstallSnapshot, error: PeerError | StorageError) -> None:
        """Give up a received snapshot that is invalid or cannot be stored, and tell the core.

        Nothing has changed, and the leader must send the snapshot again.
        """
        self.running = False
        if isinstance(error, StorageError):  # pause as for a full disk, but report only that one as full
            self.disk.snapshot_found_no_space(self.host.now_s(), received=isinstance(error, DiskFullError))
        self.log.message("warning", str(error))
        self._step(inputs.SnapshotFailed(chunk.last_index))

    def _step(self, item: inputs.CoreInput) -> None:
        self.raft.step(self.host.now_s(), item)
