"""The node's event loop: it feeds messages to the core and carries out the work that the core returns.

Each round has these steps: send to followers, write, sync, send the replies, apply, respond to clients (see
`raft_zmq.core`). Entries that a turn has no time to apply wait in a backlog for the next turns.

Everything, including the sync, runs in one thread. Requests that arrive during a sync share the next one (group
commit), so the cost per operation drops under load. The loop waits for no file but its log: other threads write
snapshots, read for followers, check and delete files, and serve HTTP. They reach the loop through the mailbox.
The exceptions are a repair, and a node that receives a snapshot or a backup.

The core therefore needs no locks. The loop does not use `zmq.asyncio`, with which a round trip takes 1.8 times as long.
It handles each message at once: holding requests for a larger batch slows reads, and busy polling keeps most of a core
busy for a single client.
"""

import math

from raft_zmq.core import inputs
from raft_zmq.core.interface import RaftFactory, Role
from raft_zmq.core.raft import Raft
from raft_zmq.core.ready import Ready
from raft_zmq.errors import StorageError
from raft_zmq.node.announcements import Announcements
from raft_zmq.node.follower_reads import FollowerReads
from raft_zmq.node.host import NodeHost
from raft_zmq.node.inbox import Inbox
from raft_zmq.node.log_writer import LogWriter
from raft_zmq.node.maintenance import Maintenance
from raft_zmq.node.own_requests import OwnRequests
from raft_zmq.node.parts import Parts
from raft_zmq.node.reactions import react_to
from raft_zmq.node.status import node_status
from raft_zmq.settings import Settings
from raft_zmq.state_machine.interface import StateMachine
from raft_zmq.state_machine.loading import new_machine
from raft_zmq.storage.disk import Disk
from raft_zmq.storage.errors import DiskFullError
from raft_zmq.storage.forgetful_disk import ForgetfulDisk
from raft_zmq.wire import client_messages as wire

TRANSFER_S = 1.0  # how long a leader tries to transfer leadership before shutting down
MAINTENANCE_S = 0.1  # maintenance interval while the node is busy
MAINTENANCE_S_MAX = 0.2  # an idle node wakes for maintenance after this long; heartbeats are more frequent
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
        self.parts = parts = Parts(settings, host or NodeHost())
        self._stopping = ""  # why the node is stopping
        self._unfinished = False  # the turn ran out of time while there was still work
        self._stored_s = 0.0  # time spent storing a leader's snapshot, which the next round reports as a sync
        self._uncounted_s = 0.0  # the work of the previous turn, if no write or read was in progress

        try:
            machine = new_machine(settings.state_machine) if machine is None else machine
            parts.open(machine, disk or (ForgetfulDisk() if settings.fault_injection else Disk()), make_raft)
            self._own_requests = OwnRequests(parts)
            self._own_requests.serve_pages()
        except BaseException:
            parts.closers.close()
            raise

        self._announcements = Announcements(parts)
        self._maintenance = Maintenance(parts, self._announcements)
        self._inbox = Inbox(parts, self._own_requests)
        self._writer = LogWriter(parts, self._inbox, self._maintenance, lambda: bool(self._stopping))
        self._follower_reads = FollowerReads(parts)

    def run(self) -> None:
        """Run until `stop` is called; then repair damaged files, transfer leadership, close everything and return.

        Raises StorageError if the disk fails, because the node can no longer guarantee durability (rule 25).
        """
        parts = self.parts
        with parts.closers:
            try:
                self.start()
                while not self._stopping:
                    self.turn()
                parts.compaction.end_backoff()
                parts.damage.repair_before_stop(self.turn)
                self._transfer_leadership()
            except StorageError as error:
                if not (self._stopping and isinstance(error, DiskFullError)):
                    self._announcements.report_stop(str(error))
                    raise
            self._announcements.report_stop(self._stopping)

    def stop(self, reason: str) -> None:
        """Make `run` return soon. Safe to call from any thread or signal handler."""
        self._stopping = reason
        self.parts.mailbox.wake()

    def start(self) -> None:
        """Do the work that is due before the first turn. Raises StorageError."""
        self._announcements.report_start()
        self._maintenance.check_memory(self.parts.now_s())  # so that the first reply to the leader contains the window
        self._maintenance.read_wall_clock()
        self.parts.digests.log_position()
        self._run_rounds()

    def close(self) -> None:
        """Close the ports and files without transferring leadership; `run` does this itself."""
        self.parts.closers.close()

    def status(self) -> wire.NodeStatus:
        """Return the node's state. Call this only from the loop's thread."""
        return node_status(self.parts)

    def _transfer_leadership(self) -> None:
        """Hand over leadership before shutdown, so that the others need not wait for a timeout (thesis 3.10)."""
        parts = self.parts
        core = parts.raft.status()
        if core.role is Role.LEADER and len(core.membership.voters) > 1:
            until_s = parts.now_s() + TRANSFER_S
            parts.step(inputs.TransferLeadership(0, ""))
            self._run_rounds()
            while parts.now_s() < until_s and (self._unfinished or parts.raft.status().transferring):
                self.turn()

    # -- a turn: what has arrived shares one sync ----------------------------------------------------------------------

    def turn(self, timeout_s: float = math.inf) -> None:
        """Wait for messages until work is due or the timeout expires, and process them. Raises StorageError."""
        parts = self.parts
        tick_at_s = parts.raft.wake_at_s()
        arrivals = self._inbox.wait(self._wait_s(tick_at_s, timeout_s))
        woke_s = parts.now_s()

        self._inbox.receive(arrivals)
        if parts.admission.pending:
            for item in parts.requests.begin_turn():
                parts.step(item)
        self._do_timed_work(tick_at_s)

        has_clients_waiting = parts.requests.has_writes_or_reads
        syncs_s = self._run_rounds()
        parts.send_responses()

        now_s = parts.now_s()
        parts.measures.turn_s.observe(now_s - woke_s)
        self._count_work(now_s - woke_s - syncs_s, now_s, has_clients_waiting)  # a sync leaves the CPU idle

    def _count_work(self, work_s: float, now_s: float, has_clients_waiting: bool) -> None:
        """Count the work that delays writes or reads. While there is too much of it, watchers are rate-limited."""
        if has_clients_waiting:  # their requests may have arrived during the previous turn
            self.parts.loop_budget.spend(self._uncounted_s + work_s, now_s)
        self._uncounted_s = 0.0 if has_clients_waiting else work_s

    def _wait_s(self, tick_at_s: float, timeout_s: float) -> float:
        parts = self.parts
        has_requests = parts.admission.pending and (parts.requests.has_work or self._own_requests.queue.waiting)
        if self._unfinished or has_requests:
            return 0.0

        now_s = parts.now_s()
        wake_at_s = min(tick_at_s, now_s + timeout_s, self._maintenance.ran_at_s + MAINTENANCE_S_MAX)
        if parts.faults.delayed:
            wake_at_s = min(wake_at_s, parts.faults.next_release_s)
        return wake_at_s - now_s

    def _do_timed_work(self, tick_at_s: float) -> None:
        """Run the timers that are due. The tick is a no-op if this turn's messages have postponed it."""
        parts = self.parts
        now_s = parts.now_s()
        if now_s >= tick_at_s:
            parts.pace.ticked(now_s - tick_at_s)
            parts.raft.step(now_s, inputs.Tick())
        if now_s >= self._maintenance.ran_at_s + MAINTENANCE_S:
            self._maintenance.run(now_s)
        if parts.faults.delayed:
            parts.network.send_delayed(now_s)

    # -- a round: what the core has ready ------------------------------------------------------------------------------

    def _run_rounds(self) -> float:
        """Run rounds until nothing is ready or the turn runs out of time, in which case the next starts immediately.

        Returns the time spent in syncs, which does not count. Otherwise a node with a slow disk could not keep up with
        incoming messages.
        """
        parts = self.parts
        until_s, syncs_s = parts.now_s() + TURN_S, 0.0
        self._unfinished = parts.raft.has_ready()
        while self._unfinished:  # at least once, because the next proposal depends on the decision about this turn's
            syncs_s += self._run_round()
            self._unfinished = parts.raft.has_ready()
            if parts.now_s() >= until_s + syncs_s:
                break

        if parts.backlog.batches and not parts.installation.running:
            self._apply()
            self._unfinished = self._unfinished or bool(parts.backlog.batches)
        parts.backlog.end_turn()
        return syncs_s

    def _run_round(self) -> float:
        """Process one Ready in the order that Raft requires. Returns the sync duration."""
        parts = self.parts
        ready = parts.raft.ready()

        if ready.messages:
            parts.network.to_peers(ready.messages)  # followers write while this node does (thesis 10.2.1)
        if ready.snapshot_sends or ready.log_reads or self._follower_reads.chunks:
            self._follower_reads.serve(ready)

        writes = ready.hard_state or ready.entries or ready.reset_log_to
        sync_s = self._writer.write_and_sync(ready) if writes else 0.0
        if ready.messages_after_sync:
            parts.network.to_peers(ready.messages_after_sync)
        if writes:
            self._writer.check_disk_after(ready, sync_s)

        self._record(ready)
        if ready.committed:
            self._apply()
            parts.send_responses()

        parts.raft.advance(max(sync_s, self._stored_s))
        self._stored_s = 0.0
        self._follow_up(ready)
        return sync_s

    def _record(self, ready: Ready) -> None:
        """Log the events and note the decisions, before the entries that they committed are applied."""
        parts = self.parts
        for event in ready.events:
            parts.log.emit(event)
        if parts.trace and ready.entries:
            parts.trace.appended(ready.entries, parts.now_s())

        if parts.revocations and (ready.entries or ready.reset_log_to):
            parts.revocations.enforce(ready.entries)
        parts.requests.decided(ready, parts.replica.last_applied)
        parts.memory.full_followers = ready.full_memory
        if ready.committed:
            parts.backlog.add(ready.committed)
            if parts.trace:
                parts.trace.committed(ready.committed)

    def _apply(self) -> None:
        """Apply as much of the backlog as this turn has time for, unless another thread is replacing the state."""
        parts = self.parts
        while parts.backlog.batches and not parts.installation.running and (applied := parts.backlog.apply_next()):
            entries, results, committed_s = applied
            if parts.trace:
                parts.trace.applied(entries)

            parts.requests.applied(entries, results, parts.replica.last_applied, committed_s, parts.backlog.entry_s)
            parts.compaction.applied(entries)
            if parts.replica.checkpoints:
                parts.digests.log_checkpoints()

    def _follow_up(self, ready: Ready) -> None:
        """React to a Ready's events, store its snapshot chunks, and check the memory after large writes.

        This work may step the core, so it comes after `advance`.
        """
        parts = self.parts
        for event in ready.events:
            react_to(event, parts, self._announcements, self._maintenance)
        if ready.snapshot_chunks:
            parts.requests.retry_granted_reads()
            self._stored_s = parts.installation.store(ready.snapshot_chunks)
        if ready.entries and parts.memory.is_due_after(ready.entries):
            self._maintenance.check_memory(parts.now_s())
