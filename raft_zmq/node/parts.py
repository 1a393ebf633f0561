"""The wiring of a node: which components it has, and what each one needs from the others."""

import contextlib
from collections.abc import Sequence
from functools import partial
from pathlib import Path

import msgspec

from raft_zmq.core import inputs
from raft_zmq.core.interface import RaftCore, RaftFactory, Status
from raft_zmq.core.outdated import OutdatedRaft
from raft_zmq.core.raft import Raft
from raft_zmq.core.stored import Stored
from raft_zmq.mailbox import Mailbox
from raft_zmq.measures import Measures
from raft_zmq.node.backlog import Backlog
from raft_zmq.node.backups import Backups
from raft_zmq.node.compaction import Compaction
from raft_zmq.node.damage_watch import DamageWatch
from raft_zmq.node.digest_log import DigestLog
from raft_zmq.node.disk_watch import DiskWatch
from raft_zmq.node.downloads import Downloads
from raft_zmq.node.faults import Faults
from raft_zmq.node.host import NodeHost
from raft_zmq.node.installation import Installation
from raft_zmq.node.kept_log import KeptLog
from raft_zmq.node.key_watch import KeyWatch
from raft_zmq.node.lag_watch import LagWatch
from raft_zmq.node.memory_watch import MemoryWatch
from raft_zmq.node.network import NodeNetwork
from raft_zmq.node.new_keys import NewKeys
from raft_zmq.node.pace_watch import PaceWatch
from raft_zmq.node.readiness import Readiness
from raft_zmq.node.reconnection import Reconnection
from raft_zmq.node.revocations import Revocations
from raft_zmq.node.saved_addresses import SavedAddressBook
from raft_zmq.node.time_budget import TimeBudget
from raft_zmq.node.trimming_load import TrimmingLoad
from raft_zmq.node.worker import Worker
from raft_zmq.node.write_trace import WriteTrace
from raft_zmq.observability.log import FLUSH_S
from raft_zmq.requests.requests import Requests
from raft_zmq.requests.responses import Admission, Responses
from raft_zmq.settings import Settings
from raft_zmq.state_machine.interface import StateMachine
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.disk import Disk
from raft_zmq.storage.storage import SENT_CHUNK_BYTES, Storage
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION

BROADCAST_INTERVAL_S = 0.01  # see core/broadcast.py; the longest extra wait of a write whose follower has stalled


class Parts:
    """A node's components, which the loop and its jobs share. `closers` closes them, even after a failed `open`."""

    def __init__(self, settings: Settings, host: NodeHost) -> None:
        self.settings = settings
        self.host = host
        self.now_s = host.now_s
        self.started_s = self.now_s()

        self.log = host.event_log(settings)
        self._journal = host.journal(settings)
        self.trace = WriteTrace(self.log) if settings.log_level == "debug" else None
        self.closers = contextlib.ExitStack()
        self.closers.callback(self.log.flush)

    def open(self, machine: StateMachine, disk: Disk, make_raft: RaftFactory) -> None:
        """Load the data, and then listen. Raises SettingsError and StorageError."""
        self._open_storage(machine, disk)
        self._start_core(make_raft, disk)
        self._watch_data(disk)
        self._open_journal()
        self._accept_requests()
        self._manage_snapshots()
        self._serve_backups()
        self._open_network()

    def _open_storage(self, machine: StateMachine, disk: Disk) -> None:
        settings, host = self.settings, self.host
        gauge = host.memory_gauge()
        self.memory = MemoryWatch(gauge)
        self.replica = Replica(machine, survives_errors=settings.on_apply_error == "continue", sleep=host.sleep)
        self.replica.history.fit_into(self.memory.limit_bytes)
        loading = TrimmingLoad(self.replica, gauge)

        self.storage = Storage(
            settings.data_dir,
            cluster_id=settings.cluster_id,
            node_id=settings.node_id,
            segment_bytes=settings.segment_bytes,
            disk=disk,
            random_bytes=host.random_bytes,
            replica=None if settings.implementation else loading,  # a student's Raft decides what is committed
            old_bytes_max=min(self.memory.old_entries_bytes_max, settings.snapshot_log_bytes),
        )
        self.closers.callback(self.storage.close)
        if settings.implementation:
            self.storage.snapshots.restore(loading)

    def _start_core(self, make_raft: RaftFactory, disk: Disk) -> None:
        settings, host = self.settings, self.host
        config = settings.core_config(self.storage.identity.incarnation)
        self.config = msgspec.structs.replace(
            config, sent_chunk_bytes=SENT_CHUNK_BYTES, broadcast_interval_s=BROADCAST_INTERVAL_S
        )
        self.addresses = SavedAddressBook(self.config, settings.data_dir, disk)
        if self.storage.successor:
            make_raft = partial(OutdatedRaft, self.storage.successor)
        self.raft: RaftCore = make_raft(self.config, self.storage.stored, host.uniform, self.now_s())
        self.storage.stored = Stored()  # the core has read it

    def _watch_data(self, disk: Disk) -> None:
        settings, host = self.settings, self.host
        inject = partial(host.inject_process_fault, discard_data=self.storage.discard, lose_unsynced=disk.lose_unsynced)
        self.faults = Faults(inject, host.now_s, host.sleep, host.uniform)
        self.disk = DiskWatch(self.storage.wal, self.raft, self.log, self.faults, settings.slow_disk_s)
        self.mailbox = Mailbox(host.socket_pair())
        self.closers.callback(self.mailbox.close)
        self.file_worker = self._new_worker("files")  # reads for followers, deletes old segments, saves addresses
        self.kept_log = KeptLog(self.raft, self.config, self.storage, self.log, host, self.file_worker)
        self.lag_watch = LagWatch(self.storage, self.kept_log, self.log)
        self.backlog = Backlog(self.replica, host.now_s, self.raft)
        self.digests = DigestLog(self.replica, self.log)

    def _open_journal(self) -> None:
        if self._journal:
            self._journal.open()
            self.closers.callback(self._journal.close, FLUSH_S)
            self.log.copy_line = self._journal.write
            self.disk.free_space = self._journal.start_over

    def _accept_requests(self) -> None:
        settings, host = self.settings, self.host
        self.measures = Measures()
        self.pace = PaceWatch(self.measures, settings.election_timeout_s_min, self.now_s())
        self.admission = Admission(settings.requests_max, settings.client_requests_max)
        self.responses = Responses(self.admission, self.measures.counters)
        self.loop_budget = TimeBudget(host.now_s)
        self.requests = Requests(
            self.raft,
            self.responses,
            self.measures,
            self.replica.query,
            self.config.uncommitted_bytes_max,
            self.addresses.client_address,
            clock=host.now_s,
            random_bytes=host.random_bytes,
            replica=self.replica,
            are_upgraded=self._are_upgraded,
            initial_peers=self._initial_peers(),
            is_busy=lambda: self.loop_budget.is_spent,
        )

    def _initial_peers(self) -> list[str]:
        """The other initial members, if this node is one. Only the built-in Raft asks them whether they have data."""
        names = [member.node_id for member in self.config.initial_members]
        own = self.config.node_id
        return [name for name in names if name != own] if own in names and isinstance(self.raft, Raft) else []

    def _manage_snapshots(self) -> None:
        settings, host = self.settings, self.host
        self.installation = Installation(self.raft, self.storage, self.replica, self.mailbox, self.disk, self.log, host)
        is_built_in = isinstance(self.raft, Raft)
        self.readiness = Readiness(self.disk, self.memory, self.backlog, self.installation, appends_no_op=is_built_in)

        self.compaction = Compaction(
            self.raft,
            self.storage,
            self.replica,
            self.mailbox,
            self.disk,
            self.responses,
            self.log,
            self.measures.counters,
            settings.snapshot_log_bytes,
            host,
            self.memory,
            self.installation,
            self.kept_log,
        )
        log = self.raft.log
        self.compaction.applied(log.entries(log.snapshot_index + 1, self.replica.last_applied))

        self.damage = DamageWatch(self.raft, self.storage, self.mailbox, self.log, host)
        self.closers.callback(self.damage.close)
        self.kept_log.read_failed = self.damage.read_failed

    def _serve_backups(self) -> None:
        host = self.host
        worker = Worker("download", host, self.mailbox)
        self.downloads = Downloads(self.storage, self.responses, self.measures, host, worker, self.damage.read_failed)
        self.closers.callback(self.downloads.close)

        self.backups = Backups(
            self.config,
            self.raft,
            self.storage,
            self.replica,
            self.mailbox,
            self.responses,
            host,
            self.installation,
            self.downloads,
            partial(self.log.message, "error"),
        )

    def _open_network(self) -> None:
        settings, host = self.settings, self.host
        self.network = NodeNetwork(
            settings,
            self.storage.identity.incarnation,
            self.addresses,
            self.log,
            lambda peer: self.step(inputs.ReportUnreachable(peer)),
            self.faults,
            self.mailbox.socket,
            host,
            has_built_in_store=type(self.replica.machine) is KeyValueStore,
        )
        self.closers.callback(self.network.close)
        self.reconnection = Reconnection(self.network.peers, self.readiness, self.now_s())
        self.network.reach(self.raft.status().membership, ())

        self.key_watch: KeyWatch | None = None
        self.revocations: Revocations | None = None
        if keys := self.network.keys:
            new_keys = NewKeys(Path(self.settings.data_dir), self.network.clients.heard_keys)
            self.key_watch = KeyWatch(keys, self.network, self.requests, new_keys, self._new_worker("keys"), self.log)
            self.revocations = Revocations(keys, self.raft, self.replica, self.requests, self.network, self.log)

    def _new_worker(self, name: str) -> Worker:
        worker = Worker(name, self.host, self.mailbox)
        self.closers.callback(worker.close)
        return worker

    def _are_upgraded(self, node_ids: Sequence[str]) -> bool:
        """Whether this node and the given ones can switch to the newest protocol version.

        A student's Raft cannot change its protocol version.
        """
        return not self.settings.implementation and self.network.all_support(NODE_PROTOCOL_VERSION, node_ids)

    def step(self, item: inputs.CoreInput) -> None:
        self.raft.step(self.now_s(), item)

    def core_status(self) -> Status:
        """Return the core's status, with `last_applied` corrected to what the replica has really applied.

        The core counts the backlog as applied.
        """
        core = self.raft.status()
        if not self.backlog.batches:
            return core
        return msgspec.structs.replace(core, last_applied=min(self.replica.last_applied, core.commit_index))

    def send_responses(self) -> None:
        if self.responses.by_connection:
            self.network.to_clients(self.responses.take())
