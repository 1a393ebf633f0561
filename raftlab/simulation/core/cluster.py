"""A simulated cluster without clients: the servers and the operations that scenarios use to control them."""

import random
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from raft_zmq.core.inputs import Propose, TransferLeadership
from raft_zmq.core.interface import RaftFactory, Role
from raft_zmq.core.membership import Member
from raftlab.simulation.core import network
from raftlab.simulation.core.options import Options
from raftlab.simulation.core.server import Environment, Inject, Server
from raftlab.simulation.core.service import Respond

CLIENT_DELAY_S = (0.001, 0.004)


class CoreCluster(Environment):
    """The servers, and the network between them."""

    def __init__(self, seed: int | str, options: Options, make_raft: RaftFactory, inject: Inject) -> None:
        super().__init__(seed, options, make_raft, inject)
        self.client_rng = random.Random(f"{seed}/clients")
        self.clients_stopped = False
        self.servers: dict[str, Server] = {}

    def add_server(self) -> Server:
        """Start another server with an empty disk. It is not part of any configuration yet."""
        server = Server(self, f"n{len(self.servers) + 1}")
        self.servers[server.node_id] = server
        server.start()
        return server

    # -- state ---------------------------------------------------------------------------------------------------------

    def leader(self) -> Server | None:
        """The running leader with the highest term, or None."""
        leaders = [server for server in self.servers.values() if server.up and server.core.status().role is Role.LEADER]
        return max(leaders, key=lambda leader: leader.core.status().term, default=None)

    def agreed(self) -> bool:
        """Whether all members are running, use the leader's configuration and have applied its whole log.

        Returns False during a membership change.
        """
        leader = self.leader()
        if leader is None:
            return False
        term, membership = leader.core.status().term, leader.core.status().membership
        if not membership.is_voter(leader.node_id, leader.disk.incarnation) or membership.joint:
            return False  # a removed server is still the leader, or a change is in progress
        if any(member.auto_promote for member in membership.learners):
            return False
        members = [self.servers[node_id] for node_id in membership.node_ids()]
        return all(
            server.up
            and (server.core.status().term, server.core.status().membership) == (term, membership)
            and server.replica.last_applied == leader.core.log.last_index
            for server in members
        )

    # -- control -------------------------------------------------------------------------------------------------------

    def partition(self, groups: Sequence[Sequence[str]]) -> None:
        """Partition the network: servers can communicate only within their group."""
        self.network.cut(network.split(groups))

    def heal(self) -> None:
        self.network.cut(())

    def crash(self, node_id: str) -> None:
        """Crash a server, like SIGKILL."""
        self.servers[node_id].crash("killed")

    def restart(self, node_id: str) -> None:
        """Start a server that is down. Raises CorruptionError."""
        if not self.servers[node_id].up:
            self.servers[node_id].start()

    def wipe(self, node_id: str) -> None:
        """Replace a stopped server's disk with an empty one."""
        server = self.servers[node_id]
        server.replace_disk()
        self.note(node_id, "disk_replaced", server.disk.incarnation)

    def propose(self, *commands: bytes, to: str = "") -> None:
        """Propose commands on a server (default: the leader), without a client session."""
        server = self.servers[to] if to else self.leader()
        assert server is not None, "there is no leader to propose to"
        server.deliver(Propose(0, list(commands)))

    def transfer(self, target: str = "") -> bool:
        """Request a leadership transfer. Returns False if there is no leader."""
        leader = self.leader()
        if leader is not None:
            leader.deliver(TransferLeadership(0, target))
        return leader is not None

    def change(self, voters: Sequence[Member], learners: Sequence[Member], what: str = "membership_change") -> None:
        """Request a membership change, if there is a leader. It is counted as `what` if the leader accepts it."""
        leader = self.leader()
        if leader is not None:
            leader.service.change_members(what, tuple(voters), tuple(learners))

    # -- clients -------------------------------------------------------------------------------------------------------

    def client_asks(self, node_id: str, payload: bytes, is_read: bool, respond: Respond) -> None:
        """Send a client's request to a server. The request or its response may be lost."""
        self._to_or_from_client(self._request, node_id, payload, is_read, respond)

    def _request(self, node_id: str, payload: bytes, is_read: bool, respond: Respond) -> None:
        if self.servers[node_id].up:
            self.servers[node_id].service.ask_for_client(payload, is_read, partial(self._to_or_from_client, respond))

    def _to_or_from_client(self, function: Callable[..., None], *arguments: Any) -> None:
        if self.client_rng.random() >= self.network.conditions.loss:
            self.at(self.client_rng.uniform(*CLIENT_DELAY_S), function, *arguments)
