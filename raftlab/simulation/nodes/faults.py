"""Random faults for a simulated cluster. They can overlap, and each one clears automatically.

A fault is a generator that yields how many seconds to wait. No combination of faults destroys committed data, so the
cluster must survive all of them.
"""

import contextlib
import errno
import itertools
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from raft_zmq import events
from raft_zmq.client.client import RaftClient
from raft_zmq.core import inputs
from raft_zmq.core.messages import VoteReply
from raft_zmq.errors import NotLeaderError
from raft_zmq.settings import parse_members
from raft_zmq.storage.errors import DiskFullError
from raft_zmq.wire.client_messages import CopyData
from raftlab.base import rules
from raftlab.simulation.core.simulation import Steps
from raftlab.simulation.core.violated import violated
from raftlab.simulation.nodes.applying import apply_slowly, import_keys
from raftlab.simulation.nodes.cluster import CLIENTS, SimulatedCluster
from raftlab.simulation.nodes.damage import damage_until_repaired
from raftlab.simulation.nodes.disk import os_error
from raftlab.simulation.nodes.node import SimulatedNode
from raftlab.simulation.nodes.old_copy import OldCopy
from raftlab.simulation.nodes.workloads import CLIENT_ERRORS

DURATION_S = (0.05, 2.0)  # from a fraction of an election timeout to several timeouts
SLOW_SNAPSHOT_S = 0.7
SLOW_OPEN_S = 0.6
SUPERVISE_S = 0.2  # interval between attempts to restart a node that has exited
# Half of the faults wait for one of these events and then target the node that logged it.
TRIGGERS = (events.BecameLeader, events.VoteGranted, events.NodeStarted, events.SnapshotSendStarted, events.DiskFull)
_TRIGGERED_SHARE = 0.5
_TRIGGER_DELAYS_S = (0.0, 0.003, 0.05)
_JOINT_SNAPSHOT_SHARE = 0.3  # of the nodes that enter a joint configuration during a fault
_JOINT_ISOLATION_SHARE = 0.5  # of the leaders that write a joint configuration
_LOST_MESSAGES_SHARE = 0.7  # of the isolated leaders; the messages of the others arrive late
_EXTRA_SYNC_S = (0.02, 0.15, 0.6)
_STALLED_BYTES_PER_S = (500, 5000, 100_000)
_OPERATION_S = (0.005, 0.02, 0.05)
_FOLLOWER_OPERATION_S = 0.02  # a slower follower usually has a full backlog, and then gets no transfer
_POLL_S = 0.05
_SNAPSHOT_FILES = ("snapshot", "received", "copy")  # by the start of their names
_SNAPSHOT_CALLS = ("create", "pwrite", "fdatasync", "rename", "unlink")

Fault = Callable[["MachineFaults", SimulatedNode], Steps]
KINDS: dict[str, Fault] = {}


def _fault(function: Fault) -> Fault:
    KINDS[function.__name__] = function
    return function


def _delay_snapshot(node: SimulatedNode, call: str, path: Path) -> None:
    if node.host and call == "fdatasync" and path.name.startswith("snapshot"):
        node.host.sleep(SLOW_SNAPSHOT_S)


def _refuse_snapshot(failing_call: str, number: int, call: str, path: Path) -> None:
    if call == failing_call and path.name.startswith(_SNAPSHOT_FILES):
        raise os_error(number)


def _broken_chunks() -> Iterator[bytes]:
    """Stand in for a state machine's `snapshot`, and fail in the thread that writes the file."""

    def chunks() -> Iterator[bytes]:
        yield b"an incomplete state"
        raise TypeError("the state cannot be encoded")

    return chunks()


def _broken_snapshot() -> Iterator[bytes]:
    """Stand in for a state machine's `snapshot`, and fail at the call, before there is an iterator."""
    return iter(list(_broken_chunks()))


class MachineFaults:
    """Injects faults and, like Kubernetes, restarts nodes that have exited for a legitimate reason."""

    def __init__(self, cluster: SimulatedCluster) -> None:
        self.cluster = cluster
        self.rng = cluster.random("faults")
        self.active = 0
        self._waiting: list[str] = []  # faults waiting for a trigger
        self._failed_syncs: set[str] = set()  # nodes that are expected to exit after a failed sync
        self._removing = self._is_frozen = False
        self._copied: SimulatedNode | None = None  # the node whose disk may return from an old copy
        self._joint: object = None  # the latest joint configuration of a leader

        for node in cluster:
            node.observers.append(self._observe)
            node.disk.before_call.append(partial(self._interrupt_change, node))
        cluster.scheduler.play(self._supervise())

    def inject(self, kind: str) -> None:
        """Start a fault on a random node, often the leader, or at the next trigger."""
        cluster = self.cluster
        if self.rng.random() < _TRIGGERED_SHARE and not self._waiting:
            self._waiting.append(kind)
            return

        names = list(cluster.nodes)
        if leader := cluster.current_leader():
            names.append(leader)
        self.begin(kind, cluster[self.rng.choice(names)])

    def begin(self, kind: str, node: SimulatedNode) -> None:
        def steps() -> Steps:
            self.active += 1
            self.cluster.scheduler.note(node.name, f"fault {kind}")
            yield from KINDS[kind](self, node)
            self.active -= 1

        self.cluster.scheduler.play(steps())

    def slow_down_followers(self, duration_s: float) -> None:
        cluster = self.cluster
        for node in cluster:
            if node.name != cluster.current_leader():
                cluster.scheduler.play(apply_slowly(cluster, node, _FOLLOWER_OPERATION_S, duration_s))

    def end(self) -> None:
        """Wait until all faults have ended."""
        self._waiting.clear()
        self.cluster.run_until(lambda: not self.active, "all faults to end", within_s=60.0)

    def _observe(self, node: SimulatedNode, event: events.Event) -> None:
        is_loss = isinstance(event, events.StaleDataFound | events.SyncedEntriesLost)
        if (is_loss and node is not self._copied) or isinstance(event, events.CommittedEntryConflict):
            raise violated(rules.STATE_SURVIVES_RESTARTS, f"{node.name} is missing acknowledged entries: {event}")

        if self._waiting and isinstance(event, TRIGGERS):
            delay_s = self.rng.choice(_TRIGGER_DELAYS_S)
            self.cluster.scheduler.at(delay_s, self.begin, self._waiting.pop(), node)

        is_joint = isinstance(event, events.MembershipChanged) and event.outgoing
        if self.active and is_joint and self.rng.random() < _JOINT_SNAPSHOT_SHARE:
            self.begin("snapshot", node)  # of a state that is older than the configuration

    def _interrupt_change(self, node: SimulatedNode, _call: str, _path: Path) -> None:
        """Isolate some leaders while they write a joint configuration, so that it reaches only some nodes, or none."""
        if not (self._removing and node.core and node.name == self.cluster.current_leader()):
            return

        membership = node.core.status().membership
        if membership.joint and membership != self._joint:
            self._joint = membership
            if self.rng.random() < _JOINT_ISOLATION_SHARE:
                self.begin("isolate", node)
                self.cluster.network.reset_connections(node.name, *self.cluster.nodes)

    def _supervise(self) -> Steps:
        while True:
            yield SUPERVISE_S
            for node in self.cluster:
                if node.error is not None:
                    self._start(node)

    def _start(self, node: SimulatedNode) -> None:
        """Restart the node. Only a full disk or an injected sync failure may have made it exit."""
        error = node.error
        if error is not None and not isinstance(error, DiskFullError):
            is_io_error = getattr(error.__cause__, "errno", 0) == errno.EIO
            if not is_io_error or node.name not in self._failed_syncs:
                raise violated(rules.SAFETY_TESTS, f"{node.name} has exited: {error}")
        node.start()

    def _missed(self, kind: str, node: SimulatedNode) -> None:
        """Do not count a fault that had no effect."""
        self.cluster.scheduler.note(node.name, f"{kind} had no effect")
        self.cluster.scheduler.counts[f"fault {kind}"] -= 1

    def _duration_s(self) -> float:
        return self.rng.uniform(*DURATION_S)

    def _as_administrator(self, request: Callable[[RaftClient], object], *names: str) -> Steps:
        """Send a request from a separate client, and wait until it completes or fails."""
        client = self.cluster.client(*names, timeout_s=2.0)
        host = self.cluster.client_hosts[-1]

        def send() -> None:
            with client, contextlib.suppress(*CLIENT_ERRORS, NotLeaderError):
                request(client)

        host.start_thread("administrator", send)
        while host.process.threads:
            yield _POLL_S

    def _has_spare_disk(self) -> bool:
        """Whether it is safe to lose a disk. Two disks lost in a row could hold the only replicas of a write."""
        return len(self.cluster.nodes) > 2 and not (self._removing or self._copied) and self.cluster.are_voters()

    # -- processes -----------------------------------------------------------------------------------------------------

    def _crash(self, nodes: list[SimulatedNode], how: Callable[[SimulatedNode], None], down_s: float = 0.0) -> Steps:
        for node in nodes:
            how(node)
        yield down_s or self._duration_s() * self.rng.choice((0.01, 1.0))
        for node in nodes:
            self._start(node)

    @_fault
    def kill(self, node: SimulatedNode) -> Steps:
        return self._crash([node], SimulatedNode.kill)

    @_fault
    def power_failure(self, node: SimulatedNode) -> Steps:
        """Cut the node's power, during its next sync if there is one soon."""
        until_s = self.cluster.now_s + 0.1
        while not node.disk.has_unsynced_log and self.cluster.now_s < until_s:
            yield node.disk.sync_s[1] / 2
        yield from self._crash([node], SimulatedNode.cut_power)

    @_fault
    def blackout(self, _: SimulatedNode) -> Steps:
        return self._crash(list(self.cluster), SimulatedNode.cut_power)

    @_fault
    def crash_at_disk_call(self, node: SimulatedNode) -> Steps:
        """Crash between any two disk operations, or during a sync."""
        first = self.rng.choice(("wal-", "wal.spare", "snapshot", "received"))  # start counting calls at this file
        calls = 0
        calls_max = self.rng.randint(1, 8)
        if first == "received":  # the node is sent a snapshot if it falls behind
            yield from self._crash([node], SimulatedNode.kill, DURATION_S[1])
        how = self.rng.choice((SimulatedNode.kill, SimulatedNode.cut_power, SimulatedNode.cut_power))

        def count(call: str, path: Path) -> None:
            nonlocal calls
            if calls or path.name.startswith(first):
                calls += 1
            if calls == calls_max and call == "fdatasync":
                self.cluster.scheduler.at(self.rng.uniform(0, node.disk.sync_s[1]), how, node)
            elif calls == calls_max:
                how(node)

        yield from self._watch_disk(node, count, lambda: calls >= calls_max)
        if calls < calls_max:
            self._missed("crash_at_disk_call", node)
        yield 0.3
        self._start(node)

    @_fault
    def restart(self, node: SimulatedNode) -> Steps:
        node.stop()
        process = node.host
        while process is not None and node.host is process:
            yield _POLL_S
        self._start(node)

    @_fault
    def pause(self, node: SimulatedNode) -> Steps:
        node.pause()
        yield self._duration_s()
        node.resume()

    @_fault
    def freeze_leader(self, node: SimulatedNode) -> Steps:
        """Hang the leader in a sync with writes in flight, and then deliver all its successor's messages at once."""
        cluster = self.cluster
        if self._is_frozen or not cluster.current_leader():  # two frozen nodes would have no successor
            self._missed("freeze_leader", node)
            return

        node = cluster[cluster.current_leader()]
        self._is_frozen = True
        links = {(node.name, name) for name in cluster.nodes}
        cluster.network.blocked |= links
        cluster.hurry_clients(0.0)
        yield 0.02

        node.disk.is_hung = True
        cluster.scheduler.play(self._write_to(node.name))
        yield DURATION_S[1] / 3
        successor = cluster.current_leader()
        if successor not in ("", node.name):  # the other clients are still waiting
            yield from self._write_to(successor)
            yield from self._await_maintenance(cluster[successor])

        cluster.network.blocked -= links
        cluster.network.reset_connections(node.name, *cluster.nodes)  # the successor probes with its newest entries
        yield 0.25
        node.disk.is_hung = False
        self._is_frozen = False

    def _await_maintenance(self, node: SimulatedNode) -> Steps:
        """Wait until the node has done its periodic maintenance.

        A connection that breaks right afterwards is back before the node notices, so it loses no retransmission.
        """
        last_s = node.node and node.node._maintenance.ran_at_s  # noqa: SLF001
        until_s = self.cluster.now_s + 0.2
        while node.node and node.node._maintenance.ran_at_s == last_s and self.cluster.now_s < until_s:  # noqa: SLF001
            yield 0.005

    def _write_to(self, name: str) -> Steps:
        return self._as_administrator(lambda client: client.put(b"administrator", b""), name)

    @_fault
    def slow_apply(self, node: SimulatedNode) -> Steps:
        if node.node is None:
            self._missed("slow_apply", node)
        else:
            yield from apply_slowly(self.cluster, node, self.rng.choice(_OPERATION_S), self._duration_s())

    @_fault
    def bulk_import(self, node: SimulatedNode) -> Steps:
        """Write many keys at once. The node is slow to apply the writes, so that the other faults meet a backlog."""
        self.begin("slow_apply", node)
        return import_keys(self.cluster)

    # -- disks ---------------------------------------------------------------------------------------------------------

    def _watch_disk(self, node: SimulatedNode, watch: Callable[[str, Path], None], done: Callable[[], bool]) -> Steps:
        until_s = self.cluster.now_s + DURATION_S[1]
        node.disk.before_call.append(watch)
        while not done() and self.cluster.now_s < until_s:
            yield _POLL_S
        node.disk.before_call.remove(watch)

    @_fault
    def lose_disk(self, node: SimulatedNode) -> Steps:
        if self._has_spare_disk():
            yield from self._crash([node], SimulatedNode.wipe)
        else:
            self._missed("lose_disk", node)

    @_fault
    def old_copy(self, node: SimulatedNode) -> Steps:
        """Copy the node's disk, and restore the copy once the other nodes have seen it acknowledge more."""
        if not self._has_spare_disk():
            self._missed("old_copy", node)
            return

        self._copied, copy = node, OldCopy(node)
        self._start(node)
        until_s = self.cluster.now_s + DURATION_S[1]
        while not copy.is_exposed_by_all(self.cluster) and self.cluster.now_s < until_s:
            yield _POLL_S

        if copy.is_exposed_by_all(self.cluster):
            yield from self._restore_among_laggards(copy)
        else:
            self._missed("old_copy", node)
        self._copied = None

    def _restore_among_laggards(self, copy: OldCopy) -> Steps:
        """Let the old copy form a majority with nodes that have missed a write, while all others are down."""
        others = [node for node in self.cluster if node is not copy.node]
        self.rng.shuffle(others)
        laggards, informed = others[: len(self.cluster.nodes) // 2], others[len(self.cluster.nodes) // 2 :]
        for node in laggards:
            node.kill()
        yield from self._as_administrator(lambda client: client.put(b"administrator", b""))

        copy.restore()
        for node in (copy.node, *laggards):
            self._start(node)
        yield from self._crash(informed, SimulatedNode.cut_power, DURATION_S[1])
        while not copy.is_discarded():
            yield _POLL_S

    @_fault
    def full_disk(self, node: SimulatedNode) -> Steps:
        node.disk.fill()
        yield 2 * self._duration_s()
        node.disk.make_room()

    @_fault
    def slow_disk(self, node: SimulatedNode) -> Steps:
        extra_s = self.rng.choice(_EXTRA_SYNC_S)
        node.disk.extra_sync_s += extra_s
        yield self._duration_s()
        node.disk.extra_sync_s = max(0.0, node.disk.extra_sync_s - extra_s)

    @_fault
    def slow_open(self, node: SimulatedNode) -> Steps:
        """Delay each open of an existing file for a while, as a virus scanner does."""

        def scan(call: str, _path: Path) -> None:
            if call == "open" and node.host and node.node:
                node.host.sleep(SLOW_OPEN_S)

        node.disk.before_read.append(scan)
        yield DURATION_S[1]
        node.disk.before_read.remove(scan)

    @_fault
    def failed_sync(self, node: SimulatedNode) -> Steps:
        """Fail one sync. Its data stays in the page cache until it is lost in a power failure."""
        failed: list[Path] = []

        def fail(call: str, path: Path) -> None:
            if call == "fdatasync" and not failed:
                failed.append(path)
                if not path.name.startswith(_SNAPSHOT_FILES):
                    self._failed_syncs.add(node.name)
                raise os_error(errno.EIO)

        yield from self._watch_disk(node, fail, lambda: bool(failed))
        if not failed:
            self._missed("failed_sync", node)

        yield self._duration_s() / 2
        yield from self.power_failure(node)

    @_fault
    def damage_file(self, node: SimulatedNode) -> Steps:
        """Damage one of the node's files, and wait until the node has repaired it or exited.

        Skip a node that already has a damaged file, or that is installing a snapshot and so has no good copy in memory.
        """
        is_damaged = any(file in node.disk.damage for file in node.disk.files.values())
        if is_damaged or node.node is None or node.node.parts.installation.running:
            self._missed("damage_file", node)
        else:
            yield from damage_until_repaired(node, self.rng)

    @_fault
    def failed_snapshots(self, node: SimulatedNode) -> Steps:
        """Snapshots and backups fail on one node or on all, in the state machine or on disk. No node may exit."""
        nodes = self.rng.choice(([node], list(self.cluster)))
        if self.rng.random() < 0.5:
            errors = self.rng.choice(_SNAPSHOT_CALLS), self.rng.choice((errno.EIO, errno.EACCES))
            fail = partial(self._watch_disk, watch=partial(_refuse_snapshot, *errors), done=lambda: False)
        else:
            fail = partial(self._break_machine, snapshot=self.rng.choice((_broken_snapshot, _broken_chunks)))

        for each in nodes:
            self.cluster.scheduler.play(fail(each))
            self.begin("snapshot", each)
        self.cluster.hurry_clients(0.0)
        yield from self._as_administrator(lambda client: client.ask(CopyData, int, node.address, retry=False))
        yield DURATION_S[1]

    def _break_machine(self, node: SimulatedNode, snapshot: Callable[[], Iterator[bytes]]) -> Steps:
        attributes = vars(node.state_machine)
        attributes["snapshot"] = snapshot
        yield DURATION_S[1]
        attributes.pop("snapshot", None)

    @_fault
    def slow_snapshots(self, _: SimulatedNode) -> Steps:
        """Slow down snapshots, so that backups start while all nodes write one that lacks an acknowledged write."""
        for node in self.cluster:
            self.cluster.scheduler.play(self._watch_disk(node, partial(_delay_snapshot, node), lambda: False))
            self.begin("snapshot", node)
        yield 0.1
        yield from self._as_administrator(lambda client: client.put(b"administrator", b""))
        self.cluster.hurry_clients(0.0)
        yield DURATION_S[1]

    # -- the network ---------------------------------------------------------------------------------------------------

    def _other_machine(self, node: SimulatedNode) -> str:
        """Choose another node or, with twice the weight, the clients' machine."""
        peers = [name for name in self.cluster.nodes if name != node.name]
        return self.rng.choice([*peers, CLIENTS, CLIENTS])

    def _block(self, links: set[tuple[str, str]]) -> Steps:
        self.cluster.network.blocked |= links
        yield self._duration_s() * self.rng.choice((1, 1, 3))  # sometimes until TCP gives up
        self.cluster.network.blocked -= links

    @_fault
    def isolate(self, node: SimulatedNode) -> Steps:
        """Partition the node from its peers. Clients can still reach it."""
        others = [name for name in self.cluster.nodes if name != node.name]
        if not others:
            self._missed("isolate", node)
        return self._block({(node.name, name) for name in others} | {(name, node.name) for name in others})

    @_fault
    def block_one_direction(self, node: SimulatedNode) -> Steps:
        other = self._other_machine(node)
        return self._block({self.rng.choice([(node.name, other), (other, node.name)])})

    @_fault
    def isolate_leaders(self, _: SimulatedNode) -> Steps:
        """Isolate each new leader shortly after its election, and let the one before it return (Figure 8)."""
        cluster = self.cluster
        links: set[tuple[str, str]] = set()
        for _round in range(self.rng.randint(2, 4)):
            leader = cluster.current_leader()
            until_s = cluster.now_s + DURATION_S[1] / 2
            cluster.network.blocked -= links
            links = {link for link in itertools.permutations(cluster.nodes, 2) if leader in link}
            cluster.network.blocked |= links
            cluster.hurry_clients(0.0)
            if self.rng.random() < _LOST_MESSAGES_SHARE:
                cluster.network.reset_connections(leader, *cluster.nodes)

            while cluster.current_leader() in ("", leader) and cluster.now_s < until_s:
                yield 0.004
            yield self.rng.choice((0.0, 0.002, 0.05))
        cluster.network.blocked -= links

    @_fault
    def overtaken_vote_requests(self, node: SimulatedNode) -> Steps:
        """Isolate the leader, and let each candidate's term reach the voters before its vote requests do.

        Voters learn a candidate's term from a rejected pre-vote, so their vote is all that they have to sync.
        """
        for candidate in self.cluster:
            candidate.observers.append(self._announce_term)
        yield from self.isolate(self.cluster[self.cluster.current_leader() or node.name])
        for candidate in self.cluster:
            candidate.observers.remove(self._announce_term)

    def _announce_term(self, candidate: SimulatedNode, event: events.Event) -> None:
        if not isinstance(event, events.BecameCandidate):
            return
        status = candidate.status
        reply = VoteReply(term=event.term, granted=False, pre_vote=True)
        received = inputs.Received(candidate.name, status.incarnation, reply, status.bootstrap_id)

        for voter in self.cluster:
            is_reachable = (candidate.name, voter.name) not in self.cluster.network.blocked
            if voter is not candidate and is_reachable and voter.node and not voter.disk.is_filled:
                voter.node.parts.mailbox.post(partial(voter.node.parts.step, received))

    @_fault
    def late_messages(self, node: SimulatedNode) -> Steps:
        """Almost stall one direction of a link for a while, often that of the responses to clients."""
        other = self._other_machine(node)
        self.cluster.network.set_bandwidth(node.name, other, self.rng.choice(_STALLED_BYTES_PER_S))
        yield self._duration_s()
        self.cluster.network.set_bandwidth(node.name, other, None)

    @_fault
    def reset_connections(self, node: SimulatedNode) -> Steps:
        for _ in range(self.rng.randint(1, 20)):
            self.cluster.network.reset_connections(node.name)
            yield self.rng.uniform(0, 0.1)

    @_fault
    def unreliable_messages(self, node: SimulatedNode) -> Steps:
        """Make the node drop, delay or duplicate some of its messages for a while.

        The node has to do that itself, because TCP delivers messages in order.
        """
        kind = self.rng.choice(("drop", "delay", "duplicate"))
        duration_s = self._duration_s()
        yield from self._as_administrator(
            lambda client: client.fault(node.address, kind, share=0.3, seconds=0.2, duration_s=duration_s)
        )
        yield duration_s

    # -- administrators ------------------------------------------------------------------------------------------------

    @_fault
    def transfer(self, node: SimulatedNode) -> Steps:
        return self._as_administrator(lambda client: client.transfer(node.name))

    @_fault
    def snapshot(self, node: SimulatedNode) -> Steps:
        return self._as_administrator(lambda client: client.snapshot(node.address))

    @_fault
    def remove_member(self, node: SimulatedNode) -> Steps:
        """Remove the node, then add it back with its data intact."""
        if not self._has_spare_disk():
            self._missed("remove_member", node)
            return

        self._removing = True
        yield from self._change(lambda client: client.change_members(remove=[node.name]), node, is_member=False)
        yield self._duration_s()
        yield from self._change(lambda client: client.change_members(parse_members(node.member)), node, is_member=True)
        self._removing = False

    def _change(self, request: Callable[[RaftClient], object], node: SimulatedNode, *, is_member: bool) -> Steps:
        """Repeat the request until its change is committed."""
        while True:
            members = self.cluster.committed_members()
            if members is not None and bool(members.member(node.name)) == is_member:
                return
            yield from self._as_administrator(request)
