"""One simulated server. It executes the steps of `raft_zmq.core`, and can crash between any two of them."""

import math
import random
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import Any, Protocol

import msgspec

from raft_zmq import events
from raft_zmq.core.config import KEPT_LOGS
from raft_zmq.core.inputs import (
    CoreInput,
    DiskChanged,
    EntriesRead,
    LogKept,
    Read,
    Received,
    SnapshotFailed,
    SnapshotGone,
    SnapshotInstalled,
    SnapshotWritten,
    Tick,
)
from raft_zmq.core.interface import RaftFactory
from raft_zmq.core.membership import Member, Membership, decode
from raft_zmq.core.messages import InstallSnapshot, PeerMessage, VoteRequest
from raft_zmq.core.ready import Ready
from raft_zmq.errors import InvariantError, StorageError
from raft_zmq.requests.requests import Requests
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raftlab.simulation.core.checker import InvariantChecker
from raftlab.simulation.core.clock import DriftingClock
from raftlab.simulation.core.disk import CoreDisk, CorruptDiskError, Snapshot, seal, unseal
from raftlab.simulation.core.network import CoreNetwork
from raftlab.simulation.core.options import Options
from raftlab.simulation.core.service import PendingRequests
from raftlab.simulation.core.simulation import Simulation
from raftlab.simulation.core.trace import own_fields

# The points of a round at which a server can crash, in order.
STAGES = ("ready", "sent", "written", "synced", "half_promised", "promised", "applied", "received", "advanced")

TICK_S_MIN = 1e-4  # minimum delay of a tick, so that simulated time always advances


class Inject(Protocol):
    """Given a class of raft_zmq, returns the class that a run uses instead. See `known_bugs.Bug.inject`."""

    def __call__[Part](self, part: Part) -> Part: ...


def no_bug[Part](part: Part) -> Part:
    return part


class Environment(Simulation):
    """State shared by all servers in a cluster."""

    def __init__(self, seed: int | str, options: Options, make_raft: RaftFactory, inject: Inject) -> None:
        super().__init__()
        self.seed = seed
        self.options = options
        self.inject = inject
        self.make_raft = inject(make_raft)
        self.make_requests = inject(Requests)
        self.first_members = tuple(f"n{number}" for number in range(1, options.servers + 1))
        self.rng = random.Random(f"{seed}/world")
        self.disk_rng = random.Random(f"{seed}/disk")
        self.network = CoreNetwork(self, seed, options.conditions)
        self.checker = InvariantChecker()
        self.watchers: list[Callable[[Server], None]] = []  # called after each round of a server
        self.on_crash: Callable[[Server], None] = lambda _server: None  # called after a crash


class Server:
    """A node without sockets and files: the core, a replica, a service, and a disk that survives crashes."""

    def __init__(self, world: Environment, node_id: str) -> None:
        self.world = world
        self.node_id = node_id
        options = world.options
        offset_s = world.rng.uniform(0, 100)
        self.clock = DriftingClock(offset_s, 1 + world.rng.uniform(-options.drift_max, options.drift_max))
        self.uniform = random.Random(f"{world.seed}/{node_id}").uniform  # for election timeouts
        self.up = False  # whether the process is running
        self.sync_s = options.sync_s  # minimum and maximum duration of a sync
        self._disks = 0
        self.replace_disk()

    @property
    def now_s(self) -> float:
        """The time on this server's clock."""
        return self.clock.local_s(self.world.now_s)

    def replace_disk(self) -> None:
        """Use an empty disk with a new incarnation. The server must be down."""
        assert not self.up, f"{self.node_id} is running; crash it first"
        self._disks += 1
        self.use_disk(CoreDisk(f"{self.node_id}.{self._disks}"))

    def use_disk(self, disk: CoreDisk) -> None:
        self.disk = disk
        first_members = self.world.first_members
        self.config = msgspec.structs.replace(
            self.world.options,
            node_id=self.node_id,
            incarnation=self.disk.incarnation,
            initial_members=tuple(map(Member, first_members)) if self.node_id in first_members else (),
            own_record=Member(self.node_id, incarnation=self.disk.incarnation),
        )

    # -- start and crash -----------------------------------------------------------------------------------------------

    def start(self) -> None:
        """Read the disk and run. Raises CorruptionError."""
        stored = self.disk.load()
        self.crash_at = ""  # one of STAGES
        self.paused_until_s = 0.0
        self._inbox: list[CoreInput] = []
        self._round: Iterator[str] | None = None
        self._synced_s = 0.0  # duration of the sync in this round
        self._tick_at_s = math.inf  # world time of the next tick
        self._snapshots: dict[int, Snapshot] = {}  # snapshots that can still be sent
        self._writing_snapshot = False
        self._kept_from = 0  # compacted entries that remain on disk for followers
        self.replica = Replica(KeyValueStore())
        if self.disk.snapshot.index:
            self.replica.restore(unseal(self.disk.snapshot.data))
            self._open_snapshot(self.disk.snapshot)
        self.core = self.world.make_raft(self.config, stored, self.uniform, self.now_s)
        self.up = True
        self.world.network.receivers[self.node_id] = self.deliver
        make_requests = partial(self.world.make_requests, waiting_bytes_max=self.config.uncommitted_bytes_max)
        self.service = PendingRequests(self.core, self.replica, make_requests, self._deliver_request, self.world.counts)
        self.world.checker.started(self, stored)
        log = self.core.log
        self._log(
            events.NodeStarted(
                version="simulated",
                cluster_id="simulated",
                incarnation=self.disk.incarnation,
                members=self.world.first_members,
                last_log_index=log.last_index,
                last_log_term=log.last_term,
                snapshot_index=self.replica.last_applied,
            )
        )
        self._process_inputs()

    def crash(self, why: str) -> str:
        """Stop immediately, possibly losing an unsynced write. Returns that write's fate (see `CoreDisk.crash`)."""
        self.up = False
        self.world.network.receivers.pop(self.node_id, None)
        fate = self.disk.crash(self.world.disk_rng)
        if fate:
            self.world.counts[fate] += 1
        self.world.note(self.node_id, "crashed", why, fate)
        self.world.on_crash(self)
        return fate

    def pause(self, seconds: float) -> None:
        """Pause the process, like SIGSTOP. Incoming messages are queued."""
        self.paused_until_s = self.world.now_s + seconds
        self._later(seconds, self.deliver, Tick())

    def take_reads_first(self) -> None:
        """Process the queued reads before all other inputs, as a node may if it polls its clients before its peers."""
        others = [item for item in self._inbox if not isinstance(item, Read)]
        self._inbox = [item for item in self._inbox if isinstance(item, Read)]
        self._later(0.0, self._process_inputs)
        for item in others:
            self._later(0.0, self.deliver, item)

    def end_faults(self) -> None:
        """Clear this server's disk, clock and process faults."""
        self.crash_at = ""
        self.disk.full = self.disk.failing_sync = self.disk.flips_next_chunk = False
        self.sync_s = self.world.options.sync_s
        self.clock.thaw(self.world.now_s)
        self.paused_until_s = 0.0
        self.deliver(DiskChanged(False))

    def _later(self, delay_s: float, function: Callable[..., None], *arguments: Any) -> None:
        """Call the function after `delay_s` seconds, unless the server has crashed by then."""
        core = self.core

        def call() -> None:
            if self.up and self.core is core:
                function(*arguments)

        self.world.at(delay_s, call)

    # -- inputs --------------------------------------------------------------------------------------------------------

    def deliver(self, item: CoreInput) -> None:
        """Queue an input and process it, unless the server is paused."""
        if not self.up:
            return
        self._inbox.append(item)
        if self.world.now_s >= self.paused_until_s:
            self._process_inputs()

    def _deliver_request(self, item: CoreInput) -> None:
        if isinstance(item, Read):
            self.world.checker.read_asked(self.node_id, item.ticket)
        self.deliver(item)

    def _process_inputs(self) -> None:
        """Process all inputs and the resulting work, until the server is idle or blocked on a sync."""
        while self.up:
            if self._round is None or self.world.options.overlap:
                self._step()
            if self._round is not None:
                return
            if not self.core.has_ready():
                first_index = self.core.log.first_index
                self.disk.compact(min(self._kept_from or first_index, first_index))
                self._plan_tick(self.core.wake_at_s())
                return
            self._round = self._run_round()
            self._continue()

    def _step(self) -> None:
        inbox, self._inbox = self._inbox, []
        now_s, world = self.now_s, self.world
        for item in inbox:
            kind = type(item.message if isinstance(item, Received) else item)
            before = self.core.status() if kind is VoteRequest else None  # a status is costly
            world.counts["core_step"] += 1
            world.counts[kind.__name__] += 1
            self.core.step(now_s, item)
            world.checker.stepped(self, item, before)

    def _plan_tick(self, wake_at_s: float) -> None:
        """Schedule a tick for this local time. An earlier tick is kept, because the core accepts early ticks."""
        delay_s = max(TICK_S_MIN, self.clock.world_s(wake_at_s) - self.world.now_s + 1e-6)
        at_s = self.world.now_s + delay_s
        if at_s < self._tick_at_s:
            self._tick_at_s = at_s
            self._later(delay_s, self._tick, at_s)

    def _tick(self, planned_for_s: float) -> None:
        if planned_for_s == self._tick_at_s:
            self._tick_at_s = math.inf
            self.deliver(Tick())

    # -- a round -------------------------------------------------------------------------------------------------------

    def _continue(self) -> None:
        """Continue the round until it is complete, waits for the disk, or the server crashes."""
        assert self._round is not None
        try:
            for stage in self._round:
                if stage == self.crash_at:
                    self.world.counts[f"crash_{stage}"] += 1
                    self.crash(f"at stage {stage}")
                    return
                if stage == "written":
                    self._synced_s = self.world.disk_rng.uniform(*self.sync_s)
                    if self._synced_s > 0:
                        self._later(self._synced_s, self._sync_done)
                        return
        except StorageError as error:
            self.crash(str(error))
            return
        self._round = None
        for watch in self.world.watchers:
            watch(self)

    def _sync_done(self) -> None:
        """Continue the round after its sync."""
        if self.world.now_s < self.paused_until_s:
            self._later(self.paused_until_s - self.world.now_s, self._sync_done)
            return
        self._continue()
        self._process_inputs()

    def _run_round(self) -> Iterator[str]:
        """Execute the steps in the docstring of raft_zmq.core, and yield between them."""
        checker, disk = self.world.checker, self.disk
        ready = self.core.ready()
        self._synced_s = 0.0
        if any(isinstance(event, events.SyncedEntriesLost) for event in ready.events):
            disk.damage = "the disk has lost synced entries"
            self.world.counts["lost_entries_found"] += 1
            raise StorageError(disk.damage)
        try:
            checker.round(self, ready)
        except InvariantError:
            self._log_events(ready)  # these events explain the violation
            raise
        yield "ready"
        self._send(ready.messages)
        self._send_chunks(ready)
        self._read_log(ready)
        yield "sent"
        if ready.hard_state or ready.entries or ready.reset_log_to:
            disk.write(ready)
            checker.written(self, ready)
            yield "written"
            disk.sync()
        self._log_events(ready)  # after the sync, as a real node does, so that a crash cannot undo a logged term
        checker.synced(self, ready)
        yield "synced"
        if promises := ready.messages_after_sync:
            half = (len(promises) + 1) // 2
            self._send(promises[:half])
            yield "half_promised"
            self._send(promises[half:])
        yield "promised"
        self.service.take(ready)
        self.world.counts["transfer_done"] += len(ready.transfers)
        self._apply(ready)
        if any(isinstance(event, events.SteppedDown) for event in ready.events):
            self.service.stepped_down()
        yield "applied"
        if self._receive_chunks(ready):
            yield "received"
        self.core.advance(self._synced_s)
        yield "advanced"

    def _send(self, messages: Sequence[tuple[str, PeerMessage]]) -> None:
        if not messages:
            return

        bootstrap_id = self.core.status().bootstrap_id
        for to, message in messages:
            self.world.checker.sent(self.node_id, to, message, self.disk)
            self.world.network.send(to, Received(self.node_id, self.disk.incarnation, message, bootstrap_id))

    def _apply(self, ready: Ready) -> None:
        if ready.committed:
            self.world.checker.applies(self, ready.committed)
            outcomes = self.replica.apply(ready.committed)
            self._log(self.replica.position())
            self.world.checker.state_changed(self)
            self.service.applied(ready.committed, outcomes)
            if 0 < self.world.options.snapshot_entries <= self.replica.last_applied - self.disk.snapshot.index:
                self.write_snapshot(self.world.options.snapshot_s)

    # -- the log of the node -------------------------------------------------------------------------------------------

    def _log(self, event: events.Event) -> None:
        fields = {"term": self.disk.hard_state.current_term, **own_fields(event)}
        self.world.note(self.node_id, events.name_of(type(event)), fields)

    def _log_events(self, ready: Ready) -> None:
        for event in ready.events:
            self._log(event)

    # -- snapshots -----------------------------------------------------------------------------------------------------

    def write_snapshot(self, seconds: float) -> bool:
        """Start writing a snapshot, which takes `seconds`. Returns False if there is nothing new to write."""
        last = self.replica.position()
        if not self.up or self._writing_snapshot or self.disk.snapshot.index >= last.index:
            return False
        self._writing_snapshot = True
        chunks, membership = self.replica.snapshot(), self.core.membership_at(last.index)
        self._later(seconds, self._snapshot_written, last, membership, chunks)
        return True

    def _snapshot_written(self, last: events.Applied, membership: Membership, chunks: Iterator[bytes]) -> None:
        self._writing_snapshot = False
        if self.disk.snapshot.index >= last.index:
            return  # the server has received a newer snapshot from the leader
        snapshot = Snapshot(last.index, last.entry_term, membership, seal(chunks))
        try:
            self.disk.put_snapshot(snapshot)
        except StorageError as error:
            self.crash(str(error))
            return
        self.world.checker.snapshot(self.node_id, snapshot)
        self._open_snapshot(snapshot)
        self._log(events.SnapshotTaken(index=last.index, entry_term=last.entry_term, digest=last.digest))
        self._keep_log()
        self.deliver(SnapshotWritten(last.index, last.entry_term, self.disk.log.size_bytes))

    def _keep_log(self) -> None:
        """Keep a limited amount of log for the followers that are catching up."""
        needed = [follower.needs_from for follower in self.core.status().followers if follower.needs_from]
        fits = self.disk.log.size_bytes <= KEPT_LOGS * self.config.snapshot_log_bytes and not self.disk.full
        if (kept_from := min(needed) if needed and fits else 0) != self._kept_from:
            self._kept_from = kept_from
            self._inbox.append(LogKept(kept_from))

    def _read_log(self, ready: Ready) -> None:
        log = self.disk.log
        for wanted in ready.log_reads:
            entries = log.entries[wanted.first_index - log.first_index : wanted.last_index + 1 - log.first_index]
            self._inbox.append(EntriesRead(wanted.node_id, tuple(entries)))

    def _open_snapshot(self, newest: Snapshot) -> None:
        """Keep the newest snapshot for sending. `keep_snapshots_open` also keeps older ones."""
        if not self.world.options.keep_snapshots_open:
            self._snapshots.clear()
        self._snapshots[newest.index] = newest

    def _send_chunks(self, ready: Ready) -> None:
        for to, message in ready.snapshot_sends:
            snapshot = self._snapshots.get(message.last_index)
            if snapshot is None:
                self.world.counts["snapshot_gone"] += 1
                self._inbox.append(SnapshotGone(to))
                continue
            end = min(message.offset + self.world.options.chunk_bytes, len(snapshot.data))
            data = snapshot.data[message.offset : end]
            filled = msgspec.structs.replace(
                message, data=data, done=end == len(snapshot.data), total_bytes=len(snapshot.data)
            )
            self._send([(to, filled)])

    def _receive_chunks(self, ready: Ready) -> bool:
        """Write received chunks. Returns whether the last one has arrived."""
        for chunk in ready.snapshot_chunks:
            self.disk.write_chunk(chunk.offset, chunk.data)
            if chunk.done:
                self._inbox.insert(0, self._install(chunk))
                return True
        return False

    def _install(self, chunk: InstallSnapshot) -> CoreInput:
        """Install the received snapshot unless it is corrupt. Returns the result to pass to the core."""
        data = self.disk.take_received()
        try:
            chunks = unseal(data)
        except CorruptDiskError as error:
            self.world.note(self.node_id, "snapshot_rejected", str(error))
            return SnapshotFailed(chunk.last_index)
        snapshot = Snapshot(chunk.last_index, chunk.last_term, decode(chunk.membership), data)
        self.disk.put_snapshot(snapshot)
        self._open_snapshot(snapshot)
        self.replica.restore(chunks)
        self.world.checker.state_changed(self)
        last = self.replica.position()
        self._log(events.SnapshotInstalled(index=last.index, entry_term=last.entry_term, digest=last.digest))
        return SnapshotInstalled(chunk.last_index)
