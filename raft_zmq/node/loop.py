"""The node's event loop: it feeds messages to the core and carries out the work that the core returns.

Each round has these steps: send to followers, write, sync, send the replies, apply, respond to clients (see
`raft_zmq.core`). Entries that a turn has no time to apply wait in a backlog for the next turns.

Everything, including the sync, runs in one thread. Requests that arrive during a sync share the next one (group
commit), so the cost per operation drops under load. Snapshots are written in a separate thread. The HTTP server also
has its own thread, and queries the loop through the mailbox.
"""

import contextlib
import math
from collections.abc import Sequence
from functools import partial
from pathlib import PurePath
from typing import assert_never

import msgspec

from raft_zmq import events
from raft_zmq.core import inputs
from raft_zmq.core.interface import RaftCore, RaftFactory, Role, Status
from raft_zmq.core.messages import AppendEntries, InstallSnapshot, PeerMessage
from raft_zmq.core.outdated import OutdatedRaft
from raft_zmq.core.raft import Raft
from raft_zmq.core.ready import Ready
from raft_zmq.core.stored import Stored
from raft_zmq.errors import OUTDATED_DATA, SettingsError, StorageError
from raft_zmq.measures import Measures
from raft_zmq.node import process_faults, status
from raft_zmq.node._backlog import Backlog
from raft_zmq.node.backups import Backups
from raft_zmq.node.compaction import Compaction
from raft_zmq.node.damage_watch import DamageWatch
from raft_zmq.node.digest_log import DigestLog
from raft_zmq.node.disk_watch import RETRY_S, DiskWatch
from raft_zmq.node.faults import Faults
from raft_zmq.node.host import NodeHost
from raft_zmq.node.installation import Installation
from raft_zmq.node.kept_log import KeptLog
from raft_zmq.node.lag_watch import LagWatch
from raft_zmq.node.mailbox import Mailbox
from raft_zmq.node.memory_watch import LEVELS_VERSION, MemoryWatch
from raft_zmq.node.network import Arrivals, Network
from raft_zmq.node.pace_watch import PaceWatch
from raft_zmq.node.read_budget import ReadBudget
from raft_zmq.node.reports import Reports
from raft_zmq.node.saved_addresses import SavedAddressBook
from raft_zmq.node.trimming_load import TrimmingLoad
from raft_zmq.node.write_trace import WriteTrace
from raft_zmq.observability.http import MemberReport
from raft_zmq.observability.metrics import Metrics
from raft_zmq.requests._window import WriteWindow
from raft_zmq.requests.fair_queue import FairQueue
from raft_zmq.requests.requests import Requests
from raft_zmq.requests.responses import Admission, Pending, Responses
from raft_zmq.settings import Settings, ports_hint
from raft_zmq.state_machine.clock import ClusterClock
from raft_zmq.state_machine.interface import StateMachine
from raft_zmq.state_machine.loading import new_machine
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.damage import damage_in
from raft_zmq.storage.disk import Disk
from raft_zmq.storage.errors import DiskFullError, RestartError
from raft_zmq.storage.forgetful_disk import ForgetfulDisk
from raft_zmq.storage.snapshot_file import SnapshotMeta
from raft_zmq.storage.storage import SENT_CHUNK_BYTES, Storage
from raft_zmq.wire import client_messages as wire
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION
from raft_zmq.wire.node_messages import MemoryFull, Report, ReportRequest

TRANSFER_S = 1.0  # how long a leader tries to transfer leadership before shutting down
MAINTENANCE_S = 0.1  # maintenance interval while the node is busy
MAINTENANCE_S_MAX = 0.2  # an idle node wakes for maintenance after this long; heartbeats are more frequent
JOIN_HINT_S = 30.0  # the chart and `raftctl local up` form a cluster sooner, so their users need no hint
TURN_S = 0.002  # maximum duration of a turn before the node reads new messages


class Node:
    """A Raft node. Call `run`, or call `start`, then `turn` repeatedly, and finally `close`.

    `machine` is the state machine to replicate, by default the one in `settings`. `make_raft` replaces the built-in
    Raft. The node accesses files only through `disk`, and the clock, network, memory and threads only through `host`;
    the simulator replaces both. Raises SettingsError or StorageError, before anything listens, if the settings or the
    disk are not usable.
    """

    def __init__(
        self,
        settings: Settings,
        machine: StateMachine | None = None,
        disk: Disk | None = None,
        make_raft: RaftFactory = Raft,
        host: NodeHost | None = None,
    ) -> None:
        self.settings = settings
        self._host = host or NodeHost()
        self._now_s = self._host.now_s
        self._started_s = self._now_s()
        self._log = self._host.event_log(settings)
        self._stopping = ""  # why the node is stopping
        self._maintained_s = self._started_s
        self._unfinished = False  # the turn ran out of time while there was still work
        self._awaits_mailbox = False  # for a newer snapshot, without which the core keeps asking for the replaced one
        self._chunks_s = 0.0  # time spent storing snapshot chunks, which the next round reports as a sync
        self._send_error = ""  # why the last snapshot chunk could not be read
        self._stuck = False  # waiting for disk space for the next record
        self._join_hint_at_s = math.inf
        self._trace = WriteTrace(self._log) if settings.log_level == "debug" else None
        self._closers = contextlib.ExitStack()
        self._closers.callback(self._log.flush)
        try:
            self._open_data(new_machine(settings.state_machine) if machine is None else machine, disk, make_raft)
            self._open_ports()
        except BaseException:
            self._closers.close()
            raise

    # -- start and stop ------------------------------------------------------------------------------------------------

    def _open_data(self, machine: StateMachine, disk: Disk | None, make_raft: RaftFactory) -> None:
        settings, host = self.settings, self._host
        disk = disk or (ForgetfulDisk() if settings.fault_injection else Disk())
        gauge = host.memory_gauge()
        self._memory = MemoryWatch(gauge=gauge)
        self._replica = Replica(machine, survives_errors=settings.on_apply_error == "continue")
        self._replica.history.fit_into(self._memory.limit_bytes)
        loading = TrimmingLoad(self._replica, gauge)
        self._storage = Storage(
            settings.data_dir,
            cluster_id=settings.cluster_id,
            node_id=settings.node_id,
            segment_bytes=settings.segment_bytes,
            disk=disk,
            random_bytes=host.random_bytes,
            replica=None if settings.implementation else loading,  # a student's Raft decides what is committed
            old_bytes_max=min(self._memory.old_entries_bytes_max, settings.snapshot_log_bytes),
        )
        self._closers.callback(self._storage.close)
        if settings.implementation:
            self._storage.snapshots.restore(loading)
        config = settings.core_config(self._storage.identity.incarnation)
        self._config = msgspec.structs.replace(config, sent_chunk_bytes=SENT_CHUNK_BYTES)
        self._addresses = SavedAddressBook(self._config, settings.data_dir, disk)
        if self._storage.successor:
            make_raft = partial(OutdatedRaft, self._storage.successor)
        self._raft: RaftCore = make_raft(self._config, self._storage.stored, host.uniform, self._now_s())
        self._storage.stored = Stored()  # the core has read it
        inject = partial(
            host.inject_process_fault, discard_data=self._storage.discard, lose_unsynced=disk.lose_unsynced
        )
        self._faults = Faults(inject, host.now_s, host.sleep, host.uniform)
        self._disk = DiskWatch(self._storage.wal, self._raft, self._log, self._faults, settings.slow_disk_s)
        self._lag = status.Lag()
        self._kept_log = KeptLog(self._raft, self._config, self._storage, self._log, host)
        self._read_budget = ReadBudget(host.now_s)
        self._lag_watch = LagWatch(self._storage, self._kept_log, self._log)
        self._backlog = Backlog(self._replica, host.now_s)
        self._digests = DigestLog(self._replica, self._log)
        self._reported_memory = inputs.MemoryChanged(self._memory.level)  # to the core
        self._clock = ClusterClock(settings.session_ttl_s)
        self._clock_term = 0  # the last term in which this node started the clock

    def _open_ports(self) -> None:
        settings, host = self.settings, self._host
        self._mailbox = Mailbox(host.socket_pair())
        self._closers.callback(self._mailbox.close)
        self._measures = Measures()
        self._pace = PaceWatch(self._measures, settings.election_timeout_s_min, self._now_s())
        self._admission = Admission(settings.requests_max, settings.client_requests_max)
        self._responses = Responses(self._admission, self._measures.counters)
        self._requests = Requests(
            self._raft,
            self._responses,
            self._measures,
            self._replica.query,
            self._config.uncommitted_bytes_max,
            self._addresses.client_address,
            clock=host.now_s,
            random_bytes=host.random_bytes,
            replica=self._replica,
            are_upgraded=self._are_upgraded,
        )
        self._window = WriteWindow()
        self._requests.limit_writes(self._window.writes_max)
        self._installation = Installation(
            self._raft, self._storage, self._replica, self._mailbox, self._disk, self._log, host
        )
        self._compaction = Compaction(
            self._raft,
            self._storage,
            self._replica,
            self._mailbox,
            self._disk,
            self._responses,
            self._log,
            self._measures.counters,
            settings.snapshot_log_bytes,
            host,
            self._memory,
            self._installation,
            self._kept_log,
        )
        log = self._raft.log
        self._compaction.applied(log.entries(log.snapshot_index + 1, self._replica.last_applied))
        self._damage = DamageWatch(self._raft, self._storage, self._mailbox, self._log, host)
        self._closers.callback(self._damage.close)
        self._kept_log.read_failed = self._damage.read_failed
        self._backups = Backups(
            self._config,
            self._raft,
            self._storage,
            self._replica,
            self._mailbox,
            self._responses,
            self._measures,
            host,
            self._installation,
            self._damage.read_failed,
            partial(self._log.message, "error"),
        )
        self._closers.callback(self._backups.close)
        self._network = Network(
            settings,
            self._storage.identity.incarnation,
            self._addresses,
            self._log,
            lambda peer: self._step(inputs.ReportUnreachable(peer)),
            self._faults,
            self._mailbox.socket,
            host,
        )
        self._closers.callback(self._network.close)
        self._network.reach(self._raft.status().membership, ())
        self._local_requests = FairQueue(self._respond, host.now_s)
        ask_status = partial(self._mailbox.call, self.status)
        metrics = Metrics(
            self._measures,
            ask_status,
            lambda: msgspec.structs.asdict(self._network.counters),
            self._requests.levels,
            settings.data_dir,
        )
        self._reports = Reports(lambda: Report(self.status(), self._log.recent()), self._network.to_peer)
        reports = partial(self._mailbox.call, self._member_reports)
        self._closers.callback(host.serve_pages(settings, ask_status, metrics.render, reports))

    def run(self) -> None:
        """Run until `stop` is called; then repair damaged files, transfer leadership, close everything and return.

        Raises StorageError if the disk fails, because the node can no longer guarantee durability (rule 25).
        """
        with self._closers:
            try:
                self.start()
                while not self._stopping:
                    self.turn()
                self._compaction.end_backoff()
                self._damage.repair_before_stop(self.turn)
                self._transfer_leadership()
            except StorageError as error:
                if not (self._stopping and isinstance(error, DiskFullError)):
                    self._log.emit(events.NodeStopped(reason=str(error)))
                    raise
            self._log.emit(events.NodeStopped(reason=self._stopping))

    def stop(self, reason: str) -> None:
        """Make `run` return soon. Safe to call from any thread or signal handler."""
        self._stopping = reason
        self._mailbox.wake()

    def start(self) -> None:
        """Do the work that is due before the first turn. Raises StorageError."""
        self._report_start()
        self._check_memory(self._now_s())  # so that the first reply to the leader contains the window
        self._digests.log_position()
        self._run_rounds()

    def close(self) -> None:
        """Close the ports and files without transferring leadership; `run` does this itself."""
        self._closers.close()

    def _report_start(self) -> None:
        core, log = self._raft.status(), self._raft.log
        for repair in self._storage.repairs:
            self._log.emit(repair, core.term)
        started = events.NodeStarted(
            version=status.VERSION,
            cluster_id=self.settings.cluster_id,
            incarnation=self._storage.identity.incarnation,
            members=core.membership.node_ids(),
            last_log_index=log.last_index,
            last_log_term=log.last_term,
            snapshot_index=log.snapshot_index,
            voted_for=core.voted_for,
            lost_bytes=process_faults.lost_bytes(),
            implementation=PurePath(self.settings.implementation).name or "built-in",
        )
        self._log.emit(started, core.term)
        if core.membership.node_ids():
            self._report_waiting()
        else:
            self._log.message("info", "Not a member of any cluster yet, which is normal with a new data directory.")
            self._join_hint_at_s = self._now_s() + JOIN_HINT_S
        if hint := ports_hint(self.settings):
            self._log.message("warning", hint)
        if self._storage.successor:
            self._log.message("error", f"This node has {OUTDATED_DATA}.")

    def _report_waiting(self) -> None:
        if self.settings.node_id not in self._raft.status().membership.node_ids():
            self._log.message(
                "info", "Not a member of any cluster. Waiting for `raftctl init` or `raftctl members add`."
            )

    def _transfer_leadership(self) -> None:
        """Hand over leadership before shutdown, so that the others need not wait for a timeout (thesis 3.10)."""
        core = self._raft.status()
        if core.role is Role.LEADER and len(core.membership.voters) > 1:
            until_s = self._now_s() + TRANSFER_S
            self._step(inputs.TransferLeadership(0, ""))
            self._run_rounds()
            while self._now_s() < until_s and (self._unfinished or self._raft.status().transferring):
                self.turn()

    # -- a turn: what has arrived shares one sync ----------------------------------------------------------------------

    def turn(self, timeout_s: float = math.inf) -> None:
        """Wait for messages until work is due or the timeout expires, and process them. Raises StorageError."""
        tick_at_s = self._raft.wake_at_s()
        arrivals = self._network.wait(self._wait_ms(tick_at_s, timeout_s))
        woke_s = self._now_s()
        self._receive(arrivals)
        if self._admission.pending:
            for item in self._requests.begin_turn():
                self._step(item)
        self._do_timed_work(tick_at_s)
        self._run_rounds()
        self._send_responses()
        self._measures.turn_s.observe(self._now_s() - woke_s)

    def _wait_ms(self, tick_at_s: float, timeout_s: float) -> int:
        if self._unfinished or (self._admission.pending and (self._requests.has_work or self._local_requests.waiting)):
            return 0
        now_s = self._now_s()
        wake_at_s = min(tick_at_s, now_s + timeout_s, self._maintained_s + MAINTENANCE_S_MAX)
        if self._faults.delayed:
            wake_at_s = min(wake_at_s, self._faults.next_release_s)
        return _whole_ms(wake_at_s - now_s)

    def _receive(self, arrivals: Arrivals) -> None:
        peers, clients, mailbox = arrivals
        if peers:
            self._receive_from_peers()
        if clients:
            self._receive_requests(self._network.from_clients())
        if mailbox:
            self._mailbox.run_waiting()
        if self._local_requests.waiting:
            self._local_requests.begin_turn()
            self._local_requests.run()

    def _receive_from_peers(self) -> None:
        messages, forwarded = self._network.from_peers()
        if forwarded:
            self._receive_requests(forwarded)
        now_s = self._now_s()  # never earlier than their send times; leases depend on this (rule 19)
        for header, message in messages:
            if isinstance(message, MemoryFull):
                self._memory.peer_is_full(header.sender, now_s)
            elif isinstance(message, (ReportRequest, Report)):
                self._reports.receive(header.sender, message)
            elif self._stuck or (isinstance(message, InstallSnapshot) and not self._disk.may_snapshot(now_s)):
                continue  # treat it as lost; the sender will retransmit
            elif self._backlog.batches and self._exceeds_backlog(message):
                continue
            elif admitted := self._memory.admit(header.sender, message, now_s):
                self._raft.step(
                    now_s, inputs.Received(header.sender, header.incarnation, admitted, header.bootstrap_id)
                )

    def _exceeds_backlog(self, message: PeerMessage) -> bool:
        """Heartbeats still arrive, and make the leader retransmit. A custom Raft may send none without entries."""
        has_entries = isinstance(message, AppendEntries) and bool(message.entries)
        return has_entries and self._backlog.is_full and isinstance(self._raft, Raft)

    def _receive_requests(self, batches: Sequence[wire.Batch]) -> None:
        for pending in self._requests.receive(batches, self._now_s(), self._memory.reject_reason):
            self._local_requests.add(pending.connection, pending)

    def _do_timed_work(self, tick_at_s: float) -> None:
        """Run the timers that are due. The tick is a no-op if this turn's messages have postponed it."""
        now_s = self._now_s()
        if now_s >= tick_at_s:
            self._pace.ticked(now_s - tick_at_s)
            self._raft.step(now_s, inputs.Tick())
        if now_s >= self._maintained_s + MAINTENANCE_S:
            self._run_maintenance(now_s)
        if self._faults.delayed:
            self._network.send_delayed(now_s)

    def _run_maintenance(self, now_s: float) -> None:
        """Run the periodic checks that are not needed for every message."""
        self._maintained_s = now_s
        self._network.check_connections(now_s)
        self._addresses.save()
        self._requests.expire(now_s)
        self._window.expire(now_s)
        self._requests.limit_writes(self._window.writes_max)
        self._measures.counters.log_lines_dropped += self._log.take_dropped_lines()
        self._check_successor()
        if now_s >= self._join_hint_at_s:
            self._join_hint_at_s = math.inf
            self._report_waiting()
        self._backups.check(now_s)
        self._disk.check(now_s)
        if cleared := self._faults.expired(now_s):
            self._log.emit(cleared)
        core = self._core_status()
        self._lag.check(now_s, core)
        self._lag_watch.check(core)
        self._pace.check(now_s, is_leader=core.role is Role.LEADER)
        self._network.peers.confirm(follower.node_id for follower in core.followers if follower.active)
        self._disk.observe(now_s, core)
        self._check_memory(now_s)
        if self._memory.full and core.role is Role.FOLLOWER and core.membership.protocol_version < LEVELS_VERSION:
            self._network.to_peer(core.leader_id, MemoryFull())
        self._damage.check(now_s)
        self._compaction.check(now_s)
        if not self._installation.running:
            self._digests.check_idle(now_s)
        for item in self._requests.take_upgrade():
            self._step(item)
        if core.role is Role.LEADER:
            self._start_clock(core.term)  # the round that reports the election may not have run yet
            replica = self._replica
            advance = self._clock.due(now_s, replica.cluster_time_ms, replica.sessions, replica.locks.shortest_ttl_ms())
            if advance is not None:
                self._step(inputs.Propose(0, [msgspec.msgpack.encode(advance)]))

    def _start_clock(self, term: int) -> None:
        """Advance cluster time only from the election onward. Earlier leaders accounted for the time before."""
        if term != self._clock_term:
            self._clock_term = term
            self._clock.restart(self._now_s())

    def _check_memory(self, now_s: float) -> None:
        if changed := self._memory.check(now_s):
            self._log.emit(changed)
        self._replica.history.fit_into(self._memory.limit_bytes)
        current = inputs.MemoryChanged(self._memory.level, self._memory.window_bytes)
        if current != self._reported_memory:
            self._reported_memory = current
            self._kept_log.update()
            self._raft.step(now_s, current)

    def _check_successor(self) -> None:
        """Leave a cluster that was recovered from another node's data. Raises RestartError."""
        if successor := self._network.peers.successor:
            self._storage.mark_outdated(successor)
            raise RestartError(f"data_dir {self.settings.data_dir} has {OUTDATED_DATA}.")

    def _are_upgraded(self, node_ids: Sequence[str]) -> bool:
        """A student's Raft cannot change its protocol version."""
        return not self.settings.implementation and self._network.all_support(NODE_PROTOCOL_VERSION, node_ids)

    # -- a round: what the core has ready ------------------------------------------------------------------------------

    def _run_rounds(self) -> None:
        """Run rounds until nothing is ready or the turn runs out of time, in which case the next starts immediately.

        Time spent in syncs does not count. Otherwise a node with a slow disk could not keep up with incoming messages.
        """
        until_s = self._now_s() + TURN_S
        self._backlog.begin_turn()
        self._awaits_mailbox = False
        self._unfinished = self._raft.has_ready()
        while self._unfinished and not self._awaits_mailbox and self._now_s() < until_s:
            until_s += self._run_round()
            self._unfinished = self._raft.has_ready()

        if self._backlog.batches and not self._installation.running:
            self._apply()
            self._unfinished = self._unfinished or bool(self._backlog.batches)

    def _run_round(self) -> float:
        """Process one Ready in the order that Raft requires. Returns the sync duration."""
        ready = self._raft.ready()
        if ready.messages:
            self._network.to_peers(ready.messages)  # followers write while this node does (thesis 10.2.1)
        if ready.snapshot_sends:
            self._send_snapshot_chunks(ready)
        writes = ready.hard_state or ready.entries or ready.reset_log_to
        sync_s = self._write_and_sync(ready) if writes else 0.0
        if ready.messages_after_sync:
            self._network.to_peers(ready.messages_after_sync)
        if writes:
            self._check_disk_after(ready, sync_s)
        for event in ready.events:
            self._log.emit(event)  # log the event before applying the entries that it committed
        if self._trace and ready.entries:
            self._trace.appended(ready.entries, self._now_s())
        self._requests.decided(ready, self._replica.last_applied)
        self._memory.full_followers = ready.full_memory
        if ready.committed:
            self._backlog.add(ready.committed)
            if self._trace:
                self._trace.committed(ready.committed)
            self._apply()
            self._send_responses()
        self._raft.advance(max(sync_s, self._chunks_s))
        self._chunks_s = 0.0
        for event in ready.events:
            self._react_to(event)
        for wanted in ready.log_reads:
            self._kept_log.read(wanted, self._read_budget)
        if ready.snapshot_chunks:
            self._store_snapshot_chunks(ready.snapshot_chunks)
        if ready.entries and self._memory.is_due_after(ready.entries):
            self._check_memory(self._now_s())
        return sync_s

    def _store_snapshot_chunks(self, chunks: Sequence[InstallSnapshot]) -> None:
        begun_s = self._now_s()
        self._requests.retry_granted_reads()
        for chunk in chunks:
            self._installation.receive(chunk)
        self._chunks_s = self._now_s() - begun_s

    def _send_snapshot_chunks(self, ready: Ready) -> None:
        """Each follower gets at least one chunk, so that none starves. A custom Raft may not know how to pause."""
        budget, may_pause = self._read_budget, isinstance(self._raft, Raft)
        served: set[str] = set()
        unsent: dict[str, int] = {}
        for to, message in ready.snapshot_sends:
            if to in unsent or (may_pause and to in served and budget.is_spent):
                unsent.setdefault(to, message.offset)
            else:
                served.add(to)
                with budget.reading():
                    self._send_chunk(to, message)
        if unsent or (may_pause and budget.is_spent):
            self._step(inputs.DiskReadsPaused(budget.due_s, unsent))

    def _send_chunk(self, to: str, message: InstallSnapshot) -> None:
        try:
            filled = self._storage.fill_chunk(message, to)
        except StorageError as error:
            if not (damage_in(error) or isinstance(error, DiskFullError)):  # the latter: too many files are open
                self._report_unsent(to, error)
            path = self._storage.snapshots.path_of(SnapshotMeta(message.last_index, message.last_term))
            self._damage.read_failed(path, error)
            return  # treat the message as lost
        self._send_error = ""
        if filled is None:
            self._step(inputs.SnapshotGone(to))
            self._awaits_mailbox = True
        elif filled.data:
            self._network.to_peers([(to, filled)])

    def _report_unsent(self, to: str, error: StorageError) -> None:
        """The core repeats the chunk until it can be read, so log each error once."""
        if str(error) != self._send_error:
            self._send_error = str(error)
            self._log.message("error", f"Cannot send the snapshot to {to}. {error}")

    def _write_and_sync(self, ready: Ready) -> float:
        """Make the Ready durable; returns how long that took."""
        while True:
            begun_s = self._now_s()
            try:
                if ready.events or ready.reset_log_to:  # the configuration may have changed
                    self._storage.use_newest_format(self._raft.status().membership.protocol_version)
                self._storage.wal.write(ready.hard_state, ready.entries, ready.reset_log_to)
            except DiskFullError as error:
                self._wait_for_space(error)
            else:
                self._stuck = False
                if self._faults:
                    self._faults.prolong_sync()
                return self._now_s() - begun_s

    def _check_disk_after(self, ready: Ready, sync_s: float) -> None:
        if ready.reset_log_to:  # the snapshot that replaced the log may have filled the disk
            self._compaction.remove_old_entries()
        if sync_s:
            self._measures.sync_s.observe(sync_s)
            self._disk.synced(sync_s)
            self._disk.check(self._now_s())

    def _apply(self) -> None:
        """Apply as much of the backlog as this turn has time for, unless another thread is replacing the state."""
        while self._backlog.batches and not self._installation.running and (applied := self._backlog.apply_next()):
            entries, results, committed_s = applied
            if self._trace:
                self._trace.applied(entries)
            if in_log := self._requests.in_window:
                self._window.applied(in_log, self._backlog.entry_s, committed_s)
                self._requests.limit_writes(self._window.writes_max)

            self._requests.applied(entries, results, self._replica.last_applied, committed_s)
            self._compaction.applied(entries)
            if self._replica.checkpoints:
                self._digests.log_checkpoints()

    def _send_responses(self) -> None:
        if self._responses.by_connection:
            self._network.to_clients(self._responses.take())

    def _react_to(self, event: events.CoreEvent) -> None:
        if isinstance(event, events.MembershipChanged):
            core = self._raft.status()
            self._network.reach(core.membership, [follower.node_id for follower in core.followers])
            self._report_waiting()
        elif isinstance(event, events.SteppedDown):
            self._requests.leadership_lost(self._backlog)
        elif isinstance(event, events.BecameCandidate):
            self._measures.counters.elections += 1
        elif isinstance(event, events.BecameLeader):
            self._start_clock(self._raft.status().term)
        elif isinstance(event, events.SyncedEntriesLost):
            self._storage.discard()
            raise RestartError(
                f"data_dir {self.settings.data_dir} holds entries up to {event.last_log_index}, but this node has "
                f"acknowledged entries up to {event.acknowledged_index}: the disk lost them, or it is a stale copy. "
                "Restart the node, and it will rejoin with an empty data directory."
            )
        elif isinstance(event, events.CommittedEntryConflict):
            raise StorageError(
                f"data_dir {self.settings.data_dir} holds committed entry {event.index} from term {event.own_term}, "
                f"but the leader has an entry from term {event.leader_term} at that index. Unless this Raft has a "
                "bug, another node was started from a stale copy of its data. Stop writing, and keep a copy of all "
                "data directories."
            )

    # -- a full disk ---------------------------------------------------------------------------------------------------

    def _wait_for_space(self, error: DiskFullError) -> None:
        """Reject requests until it is time to retry the write. Re-raises the error if the node is stopping.

        The node grants no votes, acknowledges nothing and ignores its peers. If it was the leader, they elect a new
        one.
        """
        if not self._stuck:
            self._stuck = True
            self._log.message("error", str(error))
        retry_at_s = self._now_s() + RETRY_S
        self._run_maintenance(self._now_s())
        while self._now_s() < retry_at_s:
            if self._stopping:
                raise error
            self._requests.reject_waiting("disk_full", str(error))
            self._send_responses()
            self._receive(self._network.wait(_whole_ms(retry_at_s - self._now_s())))

    # -- requests about this node --------------------------------------------------------------------------------------

    def _respond(self, pending: Pending) -> int:
        """Handle a node-local request. Most responses count as 0 bytes, because the time budget is enough."""
        match pending.request:
            case wire.Status():
                self._responses.done(pending, self.status())
            case wire.LogRange(_, first_index, limit):
                self._responses.done(pending, status.log_range(self._raft.log, first_index, limit))
            case wire.TakeSnapshot():
                self._compaction.take_snapshot(pending)
            case wire.CopyData():
                self._backups.copy(pending)
            case wire.ReadSnapshot() as read:
                return self._backups.read(pending, read, self._now_s())
            case wire.RestoreCluster() as part:
                self._backups.restore(pending, part)
            case wire.RecoverCluster():
                self._backups.recover(pending)
            case wire.InjectFault() as fault:
                self._inject_fault(pending, fault)
            case wire.Write() | wire.Read() | wire.Watch() | wire.AwaitLock() | wire.GetHolder() | wire.Forward():
                pass  # Requests and Forwarding take these
            case wire.BootstrapCluster() | wire.ChangeMembers() | wire.Transfer() | wire.FinalizeUpgrade():
                pass  # these go through the core
            case _:
                assert_never(pending.request)
        return 0

    def _inject_fault(self, pending: Pending, fault: wire.InjectFault) -> None:
        if not self.settings.fault_injection:
            message = "fault_injection is disabled on this node. Set RAFT_FAULT_INJECTION=true to enable it"
            self._responses.reject(pending, "not_allowed", message)
            return
        try:
            self._log.emit(self._faults.inject(fault))
        except SettingsError as error:
            self._responses.reject(pending, "invalid", str(error))
        else:
            self._responses.done(pending, None)
            self._send_responses()  # before a slow sync, or the client would resend the fault and so renew it

    # -- calls from other parts ----------------------------------------------------------------------------------------

    def status(self) -> wire.NodeStatus:
        """Return the node's state. Call this only from the loop's thread."""
        return status.node_status(
            self._raft,
            self._storage,
            self._replica,
            self._disk,
            self._memory,
            self._lag,
            self._addresses.client_address,
            stuck=self._stuck,
            lagging=self._lag_watch.lagging(self._raft.status()),
            slow_leader=self._pace.slow,
            snapshot_failed=self._compaction.has_failed,
            other_keys=self._network.peers.with_other_keys(),
            invalid_keys=self._network.has_invalid_keys(),
            uptime_s=self._now_s() - self._started_s,
            core=self._core_status(),
        )

    def _core_status(self) -> Status:
        """The core counts the backlog as applied."""
        core = self._raft.status()
        if not self._backlog.batches:
            return core
        return msgspec.structs.replace(core, last_applied=min(self._replica.last_applied, core.commit_index))

    def _member_reports(self) -> list[MemberReport]:
        return self._reports.refresh(self._now_s(), self._raft.status().membership.node_ids())

    def _step(self, item: inputs.CoreInput) -> None:
        self._raft.step(self._now_s(), item)


def _whole_ms(seconds: float) -> int:
    """Round a timeout up to milliseconds."""
    return int(seconds * 1000 + 0.999) if seconds > 0 else 0
