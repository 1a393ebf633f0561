"""A cluster for random runs, which repeats old messages, and must recover after the faults."""

import contextlib
from collections import defaultdict
from collections.abc import Callable, Sequence
from random import Random

from raft_zmq.core.inputs import Received
from raft_zmq.core.interface import Role
from raft_zmq.core.messages import PeerMessage
from raftlab.base.texts import Text
from raftlab.learning.lessons.lab import READ_LESSON, SNAPSHOT_LESSON, Lab
from raftlab.learning.lessons.scenarios.reads import QUERY
from raftlab.simulation.core.liveness import COMMIT_S_MAX
from raftlab.simulation.core.server import Server
from raftlab.simulation.core.simulation import Steps, TooSlowError

PAUSES_S = (0.0, 0.004, 0.02, 0.15)  # from less than a message's latency to more than a heartbeat interval
ELECTION_S_MAX = 1.5
HEARTBEATS_S = 0.2
SNAPSHOT_S = 0.005
OLD_MESSAGES = 6  # at a time


class RandomRun:
    """A cluster in which every message may arrive again much later."""

    def __init__(self, lab: Lab, servers: int) -> None:
        self.rng = Random(f"{lab.scenario.seed}/mixed faults")
        self.cluster = lab.cluster(servers, snapshot_s=SNAPSHOT_S, trailing_entries=0, chunk_bytes=2000)
        self.world = self.cluster.world
        self.cluster.agree_s = COMMIT_S_MAX  # removed servers may disrupt several elections
        # A mistake in another lesson must not cost this run's point.
        self.has_snapshots = hasattr(lab.program, "on_snapshot") and SNAPSHOT_LESSON not in lab.scenario.helped
        self._has_reads = READ_LESSON not in lab.scenario.helped
        self.is_recovering = False
        self._sent: dict[str, list[Received]] = defaultdict(list)  # by receiver
        self._roles: dict[str, Role] = {}

        self.world.network.on_send = self._on_send
        self.world.watchers.append(self._on_round)

    # -- clients and the network ---------------------------------------------------------------------------------------

    def read(self, server: Server) -> None:
        if self._has_reads:
            server.service.ask_for_client(QUERY, is_read=True, respond=lambda _response: None)

    def draw_change(self, members_min: int, names: Sequence[str]) -> list[str]:
        """The leader's members, with one of these servers added or removed; [] if there is no such change."""
        members = set(self.cluster.members())
        changes = [sorted(members ^ {name}) for name in names]
        allowed = [change for change in changes if len(change) >= members_min]
        return self.rng.choice(allowed) if members and allowed else []

    def propose_change(self, members: Sequence[str]) -> None:
        self.cluster.note(Text(t"change the membership to {', '.join(members)}"))
        self.cluster.propose_members(*members)

    def _on_send(self, name: str, to: str, message: PeerMessage, _arrives_s: float | None) -> None:
        sender = self.world.servers[name]
        self._sent[to].append(Received(name, sender.disk.incarnation, message, ""))

    def _on_round(self, server: Server) -> None:
        """Deliver old messages to the server again if its role has changed.

        A server in a new role is the most likely to mistake an old message for a current one.
        """
        role = server.core.status().role
        if self._roles.get(server.node_id) is not role and not self.is_recovering:
            self._repeat_old_messages(server.node_id)
        self._roles[server.node_id] = role

    def _repeat_old_messages(self, name: str) -> None:
        """Deliver copies of random earlier messages to this server.

        Draw the kind of message first, because most messages are heartbeats. Prefer recent ones, whose indexes
        and rounds are close enough to the current ones to be mistaken for them.
        """
        term = self._term_of(name)
        connected = {sender for sender in self.world.servers if not self.world.network.is_cut(sender, name)}
        by_kind = defaultdict(list)
        for sent in self._sent[name]:
            if sent.sender in connected or sent.message.term <= term:
                by_kind[type(sent.message)].append(sent)  # an isolated leader must not learn of its successor

        for _ in range(OLD_MESSAGES if by_kind else 0):
            of_one_kind = self.rng.choice(list(by_kind.values()))
            old = self.rng.choice(self.rng.choice((of_one_kind, of_one_kind[-OLD_MESSAGES:])))
            self.world.at(self.rng.choice(PAUSES_S), self.cluster.deliver_duplicate, name, old)

    # -- faults --------------------------------------------------------------------------------------------------------

    def restart(self, names: list[str]) -> None:
        """Crash and restart these servers. Any partition remains."""
        self.cluster.note(Text(t"crash and restart {', '.join(sorted(names))}"))
        for name in names:
            if self.cluster.is_up(name):
                self.world.crash(name)
        for name in names:
            self.world.restart(name)

    def compact(self, names: list[str]) -> None:
        self.cluster.note(Text(t"take snapshots on {', '.join(sorted(names))}"))
        for name in names:
            self.world.servers[name].write_snapshot(SNAPSHOT_S)
        self.cluster.wait(2 * SNAPSHOT_S)

    # -- recovery ------------------------------------------------------------------------------------------------------

    def recover(self) -> list[str]:
        """End all faults, and demand that every member applies a command. Returns the members."""
        self.is_recovering = True
        self.cluster.connect()
        self.cluster.wait(HEARTBEATS_S)

        index = 0
        self.world.play(self._disconnect_removed_servers(until=lambda: index))
        index = self.cluster.one(1)

        witness = next(server for server in self.running() if server.replica.last_applied >= index)
        members = sorted(witness.core.membership_at(index).node_ids())
        self.connect_only(set(members))
        self.cluster.one(len(members))
        return members

    def _disconnect_removed_servers(self, until: Callable[[], object]) -> Steps:
        """Keep removed servers disconnected while there is a leader, until the condition holds.

        They may disrupt a correct leader (thesis 4.2.3). But without a leader, their votes may still be needed.
        """
        led_at_s = self.world.now_s
        while not until():
            for leader in self.cluster.leaders():
                led_at_s = self.world.now_s
                self.connect_only({leader.node_id, *self.cluster.configuration_of(leader.node_id)})
            if self.world.now_s > led_at_s + ELECTION_S_MAX:
                self.connect_only(set(self.cluster.names))
            yield HEARTBEATS_S / 4

    def connect_only(self, names: set[str]) -> None:
        if surplus := self.cluster.connected - names:
            self.cluster.disconnect(*sorted(surplus))
        if missing := names - self.cluster.connected:
            self.cluster.connect(*sorted(missing))

    # -- state and time ------------------------------------------------------------------------------------------------

    def running(self) -> list[Server]:
        return [server for server in self.world.servers.values() if server.up]

    def leaders(self) -> list[Server]:
        """The servers that act as leaders, including deposed ones."""
        return [server for server in self.running() if server.core.status().role is Role.LEADER]

    def _term_of(self, name: str) -> int:
        return self.world.servers[name].disk.hard_state.current_term

    def wait(self, until: Callable[[], object], limit_s: float = ELECTION_S_MAX) -> None:
        with contextlib.suppress(TooSlowError):  # no progress is due during faults
            self.world.run(until=until, limit_s=limit_s)
