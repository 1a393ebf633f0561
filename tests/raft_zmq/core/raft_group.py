"""Several servers joined by a network in memory, under one clock: what one server alone cannot show."""

import itertools
import random
from collections.abc import Callable, Mapping, Sequence

import msgspec

from raft_zmq.core import inputs
from raft_zmq.core.interface import Role
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry, EntryKind, HardState, InstallSnapshot, PeerMessage
from raft_zmq.core.ready import Ready
from raft_zmq.core.stored import Stored
from tests.raft_zmq.core.raft_server import Server, members

LATENCY_S = 0.01
FAR_LATENCY_S = 0.04


class Machine(Server):
    """A server whose state machine is the list of all applied entries. A snapshot is a part of it, in one chunk."""

    def gather(self, ready: Ready) -> None:
        super().gather(ready)
        for chunk in ready.snapshot_chunks:
            self.applied = msgspec.msgpack.decode(chunk.data, type=list[Entry])

    def applied_up_to(self, index: int) -> list[Entry]:
        return [entry for entry in self.applied if entry.index <= index]

    def take_snapshot(self) -> None:
        """Let the log go up to the last applied entry."""
        newest = self.applied[-1]
        self.step(inputs.SnapshotWritten(newest.index, newest.term, 0))

    def fill(self, chunk: InstallSnapshot) -> InstallSnapshot:
        """The chunk with its bytes, as the node sends it."""
        data = msgspec.msgpack.encode(self.applied_up_to(chunk.last_index))
        return msgspec.structs.replace(chunk, data=data, total_bytes=len(data), done=True)

    def stored(self) -> Stored:
        """What is on its disk, which is prompt: all of its state."""
        state, log = self.raft.state, self.raft.state.log
        return Stored(
            hard_state=state.written_hard_state,
            snapshot_index=log.snapshot_index,
            snapshot_term=log.snapshot_term,
            snapshot_membership=self.raft.membership_at(log.snapshot_index),
            entries=tuple(log.entries(log.first_index, log.last_index)),
            start_term=log.start_term,
        )

    def commands(self) -> list[bytes]:
        """The commands it has applied, in order."""
        return [entry.data for entry in self.applied if entry.kind is EntryKind.COMMAND]


class Group:
    """Servers n1, n2, … that share a network and a clock; the test cuts links, drops messages and stops servers."""

    def __init__(
        self, *node_ids: str, logs: Mapping[str, Sequence[Entry]] | None = None, term: int = 0, **config: object
    ) -> None:
        self.now_s = 0.0
        self.config = {"uniform": random.Random(1).uniform, "pre_vote": True, "check_quorum": True, **config}
        self.cut: set[tuple[str, str]] = set()  # links one way, as (sender, receiver)
        self.lost: Callable[[str, str, PeerMessage], bool] = lambda sender, to, message: False
        self.far: set[str] = set()  # servers at the end of a slow link
        self.delivered: list[tuple[str, str, PeerMessage]] = []
        self.servers: dict[str, Machine] = {}
        self.stopped: set[str] = set()
        self._on_the_way: list[tuple[float, str, str, str, PeerMessage]] = []  # due_s, sender, its disk, receiver
        first = Membership(voters=members(*node_ids))
        for node_id in node_ids:
            entries = tuple((logs or {}).get(node_id, ()))
            self.start(node_id, Stored(hard_state=HardState(term), snapshot_membership=first, entries=entries))

    def __getitem__(self, node_id: str) -> Machine:
        return self.servers[node_id]

    # faults

    def start(self, node_id: str, stored: Stored | None = None, **config: object) -> None:
        """Start a server; by default a new one that knows nobody yet and waits to be added."""
        self.servers[node_id] = Machine(node_id, stored=stored or Stored(), now_s=self.now_s, **self.config | config)
        self.stopped.discard(node_id)
        self._send(self.servers[node_id])

    def stop(self, node_id: str) -> None:
        self.stopped.add(node_id)

    def restart(self, node_id: str) -> None:
        """Start it again from its disk."""
        before = self.servers[node_id]
        self.start(node_id, before.stored())
        self.servers[node_id].applied[:0] = before.applied_up_to(before.raft.state.log.snapshot_index)

    def isolate(self, *node_ids: str) -> None:
        """Cut these off from all the others, not from each other."""
        for inside, outside in itertools.product(node_ids, set(self.servers) - set(node_ids)):
            self.cut |= {(inside, outside), (outside, inside)}

    def heal(self) -> None:
        self.cut.clear()
        self.lost = lambda sender, to, message: False

    # time

    def run(self, seconds: float) -> None:
        for _ in range(round(seconds / LATENCY_S)):
            self._pass_time()

    def run_until(self, condition: Callable[[], bool], limit_s: float = 30.0) -> None:
        until_s = self.now_s + limit_s
        while not condition():
            assert self.now_s < until_s, f"did not come true within {limit_s} s"
            self._pass_time()

    def _pass_time(self) -> None:
        """Deliver the messages that are on the way, and tick the servers that want it."""
        self.now_s += LATENCY_S
        before, self._on_the_way = self._on_the_way, []
        for due_s, sender, disk, to, message in before:
            if due_s > self.now_s:
                self._on_the_way.append((due_s, sender, disk, to, message))
                continue
            if to in self._running() and (sender, to) not in self.cut and not self.lost(sender, to, message):
                self.delivered.append((sender, to, message))
                cluster = self[sender].raft.state.bootstrap_id
                self.step(to, inputs.Received(sender, disk, message, cluster))
        for node_id, server in self._running().items():
            if server.raft.wake_at_s() <= self.now_s:
                self.step(node_id, inputs.Tick())

    def _running(self) -> dict[str, Machine]:
        return {node_id: server for node_id, server in self.servers.items() if node_id not in self.stopped}

    def step(self, node_id: str, item: inputs.Input) -> None:
        server = self.servers[node_id]
        server.now_s = self.now_s
        server.step(item)
        self._send(server)

    def _send(self, server: Machine) -> None:
        for to, message in server.take_sent():
            filled = server.fill(message) if isinstance(message, InstallSnapshot) else message
            due_s = self.now_s + (FAR_LATENCY_S if {server.node_id, to} & self.far else LATENCY_S)
            self._on_the_way.append((due_s, server.node_id, server.raft.state.config.incarnation, to, filled))

    # what the test asks for and looks at

    def elect(self, node_id: str) -> Machine:
        """Make this server the first leader: its timeout ends before the others'. Wait until all agree with it."""
        self.servers[node_id].raft.state.election_timeout_s = 0.0
        self.run_until(lambda: self.servers[node_id].role is Role.LEADER and self.agreed())
        return self.servers[node_id]

    def leader(self) -> Machine | None:
        """The running leader of the highest term, if there is one."""
        leaders = [server for server in self._running().values() if server.role is Role.LEADER]
        return max(leaders, key=lambda server: server.term, default=None)

    def await_leader(self, *among: str) -> Machine:
        """Wait until one of these (by default of all) leads and has committed in its term; return it."""

        def leads() -> bool:
            leader = self.leader()
            wanted = leader is not None and leader.node_id in (among or self.servers)
            return wanted and leader.commit_index >= leader.raft.state.term_start_index

        self.run_until(leads)
        return self.leader()

    def propose(self, *commands: bytes) -> None:
        """Have the leader append these commands."""
        self.step(self.leader().node_id, inputs.Propose(1, list(commands)))

    def agreed(self, *node_ids: str) -> bool:
        """Whether these (by default all that run) have applied the whole log of the leader."""
        leader = self.leader()
        if leader is None or leader.raft.state.last_applied < leader.raft.state.log.last_index:
            return False
        return all(self.servers[name].applied == leader.applied for name in node_ids or self._running())

    def await_agreement(self, *node_ids: str) -> None:
        self.run_until(lambda: self.agreed(*node_ids))
