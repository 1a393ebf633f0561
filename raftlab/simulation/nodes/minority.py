"""Liveness mode: a random majority is healthy, while the other nodes keep their faults.

1. The majority holds no election, has no long write gap, and keeps half the throughput it has with those nodes dead.
2. A node that is only slow must catch up once the clients write less than it can take, and receive nothing twice.
3. The leader reports a node that is far behind, even if it has never heard from it.

A leader that is in the minority may take the cluster down with it until it is replaced, so rule 1 applies from then on.
The majority must replace a silent leader by itself. Raft lets a slow leader stay, so the simulator pauses that one.
"""

import contextlib
import itertools
import math
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

import msgspec

from raft_zmq import events
from raft_zmq.core.followers import LAG_S
from raft_zmq.core.inputs import Received
from raft_zmq.core.messages import AppendEntries, InstallSnapshot
from raft_zmq.node.time_budget import TIME_SHARE
from raftlab.simulation.core.simulation import Steps, TooSlowError
from raftlab.simulation.nodes.checker import Checker
from raftlab.simulation.nodes.cluster import WAIT_S
from raftlab.simulation.nodes.node import SimulatedNode
from raftlab.simulation.nodes.store_workloads import LockCycles
from raftlab.simulation.nodes.workloads import CLIENT_ERRORS, SimulatedWorkload, Writes

KIB = 1 << 10
MIB = 1 << 20
GAP_S_MAX = 1.0
BASELINE_S = 1.5
LAG_S_MAX = 2.0  # for a node that has caught up, plus the time that it needs for one write of each client
WINDOW_S = 2.5  # throughput is the average over this time
WINDOWS = 2
CATCH_UP_S = 2 * WAIT_S  # at full speed; a node backs off up to 10 s when a snapshot runs out of space
SLOW_BYTES_PER_S = (256 * KIB, MIB, 2 * MIB, 3 * MIB)
AMPLIFICATION = 6  # a node writes each byte to its log, with zeros ahead of it, and to snapshots (SNAPSHOT_RATIO)
BULK_CLIENTS = 7  # each has one key; together, their writes take longer than an election timeout to send
FAST_NETWORK_SHARE = 0.3  # of the seeds; the disks are their bottleneck, and a snapshot takes seconds to read
FAST_BYTES_PER_S = 1000 * MIB
READ_BYTES_PER_S = 8 * MIB
BALLAST_BYTES = 12 * MIB
SLOW = ("slow_link", "throttled_disk")
SILENT = ("hung_disk", "one_way_link")
FLAPPING = ("repeated_pauses", "repeated_crashes", "repeated_resets")
LASTING_KINDS = (*SLOW, *SILENT, *FLAPPING)

_ALL_SLOW_SHARE = 0.5  # of the minorities with two nodes; both then catch up, from different positions
_LEADER_SHARE = 0.25  # of the seeds: the leader is in the minority when the faults begin
_WIPED_SHARE = 0.7  # of the minority's followers
_CALM_PAUSE_S = 1.0  # between a client's steps while throughput is not measured
_FLAP_DOWN_S = (0.1, 2.5)  # minimum and maximum
_FLAP_UP_S = (0.05, 0.6)


class _DiskCall(NamedTuple):
    call: str = ""
    file_prefix: str = ""


# A fault begins at once, or at this disk call of a snapshot transfer.
MOMENTS = {
    "at once": _DiskCall(),
    "in a transfer": _DiskCall("create", file_prefix="received"),
    "in an installation": _DiskCall("rename", file_prefix="snapshot"),
}


class _Transfer(msgspec.Struct):
    """What a node has received of a snapshot."""

    index: int = 0
    chunks: int = 0
    end_bytes: int = 0
    is_complete: bool = True
    has_entries: bool = True  # whether entries have arrived since

    def add(self, name: str, chunk: InstallSnapshot) -> None:
        """Record a chunk, and raise TooSlowError if the leader has repeated work.

        The leader may repeat or replace the first chunk once, because only the reply tells it that the disk is new.
        """
        is_same = chunk.last_index == self.index
        if is_same and chunk.offset < self.end_bytes and self.chunks > 1:
            raise TooSlowError(f"{name} is only slow, but received the chunk at {chunk.offset} twice")
        is_next = is_same and chunk.offset == self.end_bytes
        if chunk.offset != 0 and not is_next:
            return  # from a transfer to its previous disk
        if not is_same and not self.is_complete and self.chunks > 1:
            raise TooSlowError(f"{name} is only slow, but its transfer was restarted after {self.end_bytes} bytes")
        if not is_same and self.is_complete and not self.has_entries:
            raise TooSlowError(f"{name} is only slow, but gets another snapshot instead of the entries after the first")

        self.has_entries = False
        self.index = chunk.last_index
        self.chunks = 1 if self.is_complete else self.chunks + 1
        self.end_bytes = chunk.offset + len(chunk.data)
        self.is_complete = chunk.done


class Minority:
    """Runs liveness mode on a healthy cluster of at least three nodes. Raises TooSlowError."""

    def __init__(self, checker: Checker) -> None:
        self._cluster = cluster = checker.cluster
        self._rng = rng = cluster.random("minority")

        # With a minority of one in five, the healthy followers can depose their leader without any other vote.
        size = cluster.random("minority size").randint(1, len(cluster.nodes) // 2)
        self._nodes = rng.sample(list(cluster), size)
        self._majority = [node.name for node in cluster if node not in self._nodes]
        self._kinds = self._draw_kinds()
        self._slow = [node for node, kinds in self._kinds.items() if set(kinds).issubset(SLOW)]

        has_fast_network = cluster.random("network speed").random() < FAST_NETWORK_SHARE
        self._ballast_bytes = BALLAST_BYTES if has_fast_network else 0  # data that makes snapshots slow to read
        self._link_bytes_per_s = rng.choice(SLOW_BYTES_PER_S)
        self._bulk = self._draw_bulk_writes()
        self._loads: dict[str, SimulatedWorkload] = {
            "bulk writes": self._bulk,
            "small writes": Writes(clients=1, value_bytes=100, keys=1, pause_s=0.1),
            "locks": LockCycles(),
        }

        self._notes: list[str] = []  # the faults so far
        self._term = 0  # while rule 1 applies
        self._is_over = False
        self._transfers = {node: _Transfer() for node in self._slow}

        checker.before_receive.append(self._check_message)
        for node in cluster:
            node.observers.append(self._check_event)

    def run(self) -> None:
        if self._ballast_bytes:
            self._make_disks_the_bottleneck()
        for workload in self._loads.values():
            self._cluster.start_workload(workload)

        try:
            baseline = self._measure_baseline()
            self._begin_faults()
            self._wait_for_own_leader()
            lacked_index = self._cluster[self._cluster.leader()].status.commit_index
            for _ in range(WINDOWS):
                self._check_throughput(baseline)
            self._check_lag_is_reported(lacked_index)
            self._check_slow_nodes_catch_up()
        except TooSlowError as error:
            problem = str(error).splitlines()[0]
            faults = "; ".join(self._notes) or "none yet"
            raise TooSlowError(f"{problem}\nLasting faults: {faults}\n{self._cluster.describe()}") from error

        self._end_faults()

    def _draw_kinds(self) -> dict[SimulatedNode, list[str]]:
        """Choose one or two faults for each node of the minority. The slow kinds have twice the weight."""
        rng = self._rng
        kinds = {}
        for node in self._nodes:
            count = rng.choice((1, 1, 2))
            kinds[node] = rng.sample(LASTING_KINDS + SLOW, count)

        if len(self._nodes) > 1 and rng.random() < _ALL_SLOW_SHARE:
            return {node: [rng.choice(SLOW)] for node in self._nodes}
        return kinds

    def _draw_bulk_writes(self) -> Writes:
        value_bytes = self._rng.choice((128, 256)) * KIB
        pause_s = 0.02

        has_slow_link = any("slow_link" in kinds for kinds in self._kinds.values())
        if self._ballast_bytes or (has_slow_link and self._link_bytes_per_s < MIB):
            # A larger backlog would take minutes to send.
            value_bytes = 64 * KIB
            pause_s = 0.4
        return Writes(clients=BULK_CLIENTS, value_bytes=value_bytes, keys=BULK_CLIENTS, pause_s=pause_s)

    # -- rule 1 --------------------------------------------------------------------------------------------------------

    def _measure_baseline(self) -> dict[str, float]:
        """The throughput of each workload while the minority is down."""
        cluster = self._cluster
        for node in self._nodes:
            node.kill()
        self._wait_for_own_leader()
        rates = self._measure(BASELINE_S)

        self._term = 0
        cluster.start(*(node.name for node in self._nodes))
        return rates

    def _wait_for_own_leader(self) -> None:
        """Wait until a node of the majority leads in the highest term. A higher one would cause another election."""
        cluster = self._cluster

        def own_term() -> int:
            terms = {node.name: node.core.status().term for node in cluster if node.core is not None}
            leader = cluster.current_leader()
            if leader in self._majority:
                return terms[leader] if terms[leader] == max(terms.values()) else 0

            if leader and set(self._kinds[cluster[leader]]).isdisjoint(SILENT):
                cluster[leader].pause()
            return 0

        self._term = cluster.run_until(own_term, "the healthy majority to elect one of its nodes")

        for node in self._nodes:
            if "repeated_pauses" not in self._kinds[node]:
                node.resume()
        for workload in self._loads.values():
            cluster.wait_for_steps(workload, 1)

    def _measure(self, seconds: float) -> dict[str, float]:
        """Steps per second, by workload."""
        before = {name: workload.steps for name, workload in self._loads.items()}
        until_s = self._cluster.now_s + seconds
        self._watch_gaps(lambda: self._cluster.now_s >= until_s, "time to pass", math.inf)
        return {name: (workload.steps - before[name]) / seconds for name, workload in self._loads.items()}

    def _watch_gaps(self, condition: Callable[[], bool], what: str, within_s: float) -> None:
        """Wait for the condition. Meanwhile, every workload must keep making progress."""

        def check() -> bool:
            for name, workload in self._loads.items():
                if self._cluster.now_s - workload.stepped_s > GAP_S_MAX + 2 * workload.pause_s:
                    raise TooSlowError(f"a healthy majority has acknowledged no {name} for over {GAP_S_MAX:g} s")
            return condition()

        self._cluster.run_until(check, what, within_s)

    def _check_throughput(self, baseline: dict[str, float]) -> None:
        for name, rate in self._measure(WINDOW_S).items():
            if rate < baseline[name] / 2:
                raise TooSlowError(
                    f"a healthy majority serves {rate:.1f} {name} per second, but {baseline[name]:.1f} when it is alone"
                )

    def _check_event(self, node: SimulatedNode, event: events.Event) -> None:
        is_election = isinstance(event, events.BecameCandidate | events.SteppedDown)
        if is_election and self._term and node.name in self._majority:
            raise TooSlowError(f"a healthy majority holds an election: {node.name} logged {event}")

    # -- rule 2 --------------------------------------------------------------------------------------------------------

    def _check_slow_nodes_catch_up(self) -> None:
        """Reduce the load, and wait until the slow nodes have caught up.

        The timeout allows for sending the state and every byte written so far at half the slowest node's speed.
        """
        cluster = self._cluster
        bulk = self._bulk
        leader = cluster[cluster.leader()]
        read_speed = leader.disk.read_bytes_per_s * TIME_SHARE / len(self._nodes)
        speeds = [
            min(cluster.network.bandwidth(leader.name, node.name), node.disk.bytes_per_s / AMPLIFICATION, read_speed)
            for node in self._slow
        ]
        bytes_per_s = min(speeds, default=MIB)

        for workload in self._loads.values():
            workload.pause_s = _CALM_PAUSE_S  # saves CPU time
        round_s = bulk.clients * bulk.value_bytes / bytes_per_s  # to replicate one write of each client
        bulk.pause_s = 4 * round_s

        backlog_bytes = self._ballast_bytes + (bulk.clients + bulk.steps) * bulk.value_bytes
        within_s = CATCH_UP_S + 2 * backlog_bytes / bytes_per_s
        goal = leader.replica.last_applied
        since_s = cluster.now_s

        def have_caught_up() -> bool:
            """Whether the slow nodes have reached their goal in time. Once they reach it, set the next goal.

            A node that is steadily behind also reaches any fixed entry, so it must reach a recent one.
            """
            nonlocal goal, since_s
            if not all(node.node and node.replica.last_applied >= goal for node in self._slow):
                return False
            lag_s = cluster.now_s - since_s
            goal = leader.replica.last_applied
            since_s = cluster.now_s
            return lag_s < LAG_S_MAX + round_s

        names = ", ".join(node.name for node in self._slow)
        self._watch_gaps(have_caught_up, f"{names} to catch up at {bytes_per_s / KIB:.0f} KiB/s", within_s)

    def _check_message(self, node: SimulatedNode, received: Received) -> None:
        transfer = self._transfers.get(node)
        message = received.message
        if transfer is None or node.core is None or message.term != self._term:
            return

        if isinstance(message, AppendEntries) and message.entries:
            transfer.has_entries = True
            first = message.entries[0]
            last = message.entries[-1]
            if last.term == self._term and node.core.log.term_at(last.index) == last.term:
                raise TooSlowError(
                    f"{node.name} is only slow, but received entries {first.index} to {last.index} twice"
                )
        elif isinstance(message, InstallSnapshot) and message.data:
            transfer.add(node.name, message)

    # -- rule 3 --------------------------------------------------------------------------------------------------------

    def _check_lag_is_reported(self, index: int) -> None:
        """Check that the leader reports each node that still lacks this entry.

        This can take longer than LAG_S, because the lag of a node with a new disk counts from its first reply.
        """
        leader = self._cluster[self._cluster.leader()]

        def are_reported() -> bool:
            status = leader.status
            logged = {event.peer for event in leader.logged(events.FollowerLagging)}
            behind = {peer.node_id for peer in status.peers if peer.match_index < index}
            return behind <= logged & {lag.peer for lag in status.lagging}

        self._watch_gaps(are_reported, f"{leader.name} to report the nodes that lack entry {index}", 2 * LAG_S)

    # -- faults --------------------------------------------------------------------------------------------------------

    def _make_disks_the_bottleneck(self) -> None:
        cluster = self._cluster
        cluster.network.bytes_per_s = FAST_BYTES_PER_S
        with cluster.client() as client:
            for number in range(self._ballast_bytes // self._bulk.value_bytes):
                client.put(b"ballast/%d" % number, bytes(self._bulk.value_bytes))

        for name in self._majority:
            cluster[name].disk.read_bytes_per_s = READ_BYTES_PER_S
        self._notes.append("the network is faster than the disks")

    def _begin_faults(self) -> None:
        """Start the minority's faults. Beforehand, one node may become the leader, and the others may be wiped."""
        cluster = self._cluster
        rng = self._rng
        first = self._nodes[0]
        leads = rng.random() < _LEADER_SHARE and not self._ballast_bytes
        if leads:
            self._make_leader(first)

        for node in self._nodes:
            moment = "at once"
            is_leader = leads and node is first
            if not is_leader and (rng.random() < _WIPED_SHARE or self._ballast_bytes):
                node.wipe()
                node.start()
                self._notes.append(f"{node.name} was wiped")
                moment = "in an installation" if self._ballast_bytes else rng.choice(list(MOMENTS))
            if node in self._transfers:
                self._transfers[node] = _Transfer()
            cluster.scheduler.play(self._begin_at(moment, node))

        if leads:
            cluster.run_for(1.0)

    def _make_leader(self, node: SimulatedNode) -> None:
        cluster = self._cluster
        pause_s = self._bulk.pause_s
        self._bulk.pause_s = _CALM_PAUSE_S

        until_s = cluster.now_s + CATCH_UP_S
        with cluster.client() as client:
            while cluster.current_leader() != node.name:
                if cluster.now_s > until_s:
                    raise TooSlowError(f"{node.name} has no fault, but cannot become the leader")
                cluster.run_for(0.3)
                with contextlib.suppress(*CLIENT_ERRORS):
                    client.transfer(node.name)

        self._bulk.pause_s = pause_s
        cluster.wake_clients(0.1)
        self._notes.append(f"{node.name} was the leader")

    def _begin_at(self, moment: str, node: SimulatedNode) -> Steps:
        """Start the node's faults at this moment of a snapshot transfer, or after WINDOW_S if it does not come."""
        kinds = list(dict.fromkeys(self._kinds[node]))

        def begin(call: str = "", path: Path = Path()) -> None:
            trigger = MOMENTS[moment]
            if call != trigger.call or not path.name.startswith(trigger.file_prefix):
                return

            while kinds:
                kind = kinds.pop(0)
                self._cluster.scheduler.note(node.name, f"fault {kind}")
                self._notes.append(f"{node.name}: {kind} {moment}")
                fault = getattr(self, f"_{kind}")
                self._cluster.scheduler.play(fault(node))

        begin()
        node.disk.before_call.append(begin)
        yield WINDOW_S
        node.disk.before_call.remove(begin)
        moment = "at once"
        begin()

    def _end_faults(self) -> None:
        self._term = 0
        self._is_over = True
        self._bulk.pause_s = _CALM_PAUSE_S

        self._cluster.heal()
        for node in self._cluster:
            node.disk.read_bytes_per_s = math.inf

        healthy = self._cluster[self._majority[0]].disk
        for node in self._nodes:
            self._cluster.set_bandwidth(node.name, healthy.bytes_per_s)  # saves CPU time
            node.disk.bytes_per_s = healthy.bytes_per_s
            node.disk.is_hung = False

    def _slow_link(self, node: SimulatedNode) -> Steps:
        self._cluster.set_bandwidth(node.name, self._link_bytes_per_s)
        yield 0.0

    def _throttled_disk(self, node: SimulatedNode) -> Steps:
        node.disk.bytes_per_s = self._rng.choice(SLOW_BYTES_PER_S[1:])
        yield 0.0

    def _hung_disk(self, node: SimulatedNode) -> Steps:
        node.disk.is_hung = True
        yield 0.0

    def _one_way_link(self, node: SimulatedNode) -> Steps:
        senders, receivers = self._rng.sample([[node.name], self._majority], 2)
        self._cluster.network.blocked.update(itertools.product(senders, receivers))
        yield 0.0

    def _repeated_pauses(self, node: SimulatedNode) -> Steps:
        return self._flap(node.pause, node.resume)

    def _repeated_crashes(self, node: SimulatedNode) -> Steps:
        return self._flap(self._rng.choice((node.kill, node.cut_power)), node.start)

    def _repeated_resets(self, node: SimulatedNode) -> Steps:
        while not self._is_over:
            yield self._rng.uniform(0, 0.5)
            self._cluster.network.reset_connections(node.name)

    def _flap(self, down: Callable[[], None], up: Callable[[], None]) -> Steps:
        yield self._rng.uniform(0, 0.5)
        while not self._is_over:
            down()
            yield self._rng.uniform(*_FLAP_DOWN_S)
            up()
            yield self._rng.uniform(*_FLAP_UP_S)
