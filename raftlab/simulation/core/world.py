"""A cluster in one thread and in simulated time. The same seed, options and faults always give the same run.

`run.py` runs it with random faults. Scenarios can also control it directly:

    world = World.cluster(3)
    world.run(until=world.leader)
    world.partition([["n1"], ["n2", "n3"]])
    world.propose(b"x")
    world.run_for(2.0)
"""

from typing import Any

import msgspec

from raft_zmq.core.inputs import Bootstrap
from raft_zmq.core.interface import RaftFactory
from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.raft import Raft
from raft_zmq.wire.commands import AdvanceClock, OpenSession
from raftlab.simulation.core.clients import CoreClient
from raftlab.simulation.core.cluster import CoreCluster
from raftlab.simulation.core.disk import Snapshot
from raftlab.simulation.core.invariants import Seen
from raftlab.simulation.core.options import Options
from raftlab.simulation.core.server import Inject, Server, no_bug
from raftlab.simulation.core.simulation import Steps

BOOTSTRAP_INTERVAL_S = 2.0
GROWTH_INTERVAL_S = 0.3


class World(CoreCluster):
    """A cluster with clients, started according to its options."""

    def __init__(
        self, seed: int | str, options: Options, make_raft: RaftFactory = Raft, inject: Inject = no_bug
    ) -> None:
        super().__init__(seed, options, make_raft, inject)
        self.clients: list[CoreClient] = []

    @classmethod
    def cluster(
        cls,
        servers: int = 3,
        seed: int | str = 0,
        make_raft: RaftFactory = Raft,
        inject: Inject = no_bug,
        **options: Any,
    ) -> World:
        """Create and start a cluster of n1 … n<servers>. `options` are the fields of `Options`."""
        world = cls(seed, Options(servers=servers, **options), make_raft, inject)
        world.start()
        return world

    def start(self) -> None:
        """Start the initial members, the clients and the periodic operations."""
        self.servers = {node_id: Server(self, node_id) for node_id in self.first_members}
        if self.options.established:
            self._establish()
        for server in list(self.servers.values()):
            server.start()
        if not self.options.established:
            self.play(self._bootstrap())
        if self.options.grow_to:
            self.play(self._grow())
        self.start_clients(self.options.clients)
        if self.options.clock_interval_s:
            self.play(self._advance_clock())

    def start_clients(self, count: int) -> None:
        for number in range(1, count + 1):
            self.clients.append(CoreClient(self, f"c{number}"))
            self.clients[-1].start()

    def stop_clients(self, limit_s: float = 30.0) -> None:
        """Stop the clients and wait for their outstanding requests."""
        self.clients_stopped = True
        self.run(until=lambda: all(client.idle for client in self.clients), limit_s=limit_s)

    def _bootstrap(self) -> Steps:
        """Bootstrap the cluster like `raftctl init`, retrying until the first entry is committed."""
        while not self.checker.seen.commit_index:
            servers = [self.servers[node_id] for node_id in self.first_members]
            up = [server for server in servers if server.up]
            if up and not any(server.disk.log.last_index for server in servers):
                self.checker.seen = Seen()  # no entry of an earlier attempt remains
                up[0].deliver(Bootstrap(0, f"cluster {self.now_s}"))
            yield BOOTSTRAP_INTERVAL_S

    def _grow(self) -> Steps:
        """Add servers one by one until the cluster has `grow_to` voters."""
        while len(self.servers) < 2 * self.options.grow_to:
            leader = self.leader()
            membership = leader.core.status().membership if leader is not None else Membership()
            if len(membership.voters) >= self.options.grow_to:
                return
            if leader is not None and leader.core.status().commit_index and not membership.learners:
                self.change(membership.voters, [Member(self.add_server().node_id)])
            yield GROWTH_INTERVAL_S

    def _establish(self) -> None:
        """Write the initial configuration to all disks."""
        members = [Member(node_id, incarnation=server.disk.incarnation) for node_id, server in self.servers.items()]
        for server in self.servers.values():
            server.disk.snapshot = Snapshot(0, 0, Membership(tuple(members)), b"")

    def _advance_clock(self) -> Steps:
        """Advance cluster time, which drives session expiry (thesis 6.3)."""
        while True:
            yield self.options.clock_interval_s
            leader = self.leader()
            if leader is not None and not self.clients_stopped:
                command = AdvanceClock(max(0, int(leader.now_s * 1000)), self.options.session_ttl_ms)
                self.propose(msgspec.msgpack.encode(command), to=leader.node_id)


def noop_command(text: str) -> bytes:
    """A command that changes no keys, for scenarios without clients. `text` makes it unique."""
    return msgspec.msgpack.encode(OpenSession(text.encode()))
