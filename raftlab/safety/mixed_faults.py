"""Random runs that combine all features of a class with partitions, crashes and copies of old messages.

Faults follow events, such as an election or a snapshot, because the states in which mistakes matter are brief.
"""

import contextlib
from collections import defaultdict
from collections.abc import Callable
from random import Random
from typing import Any

from raft_zmq.core.inputs import Received
from raft_zmq.core.interface import Role
from raft_zmq.core.messages import PeerMessage
from raft_zmq.wire.client_messages import Done, Response
from raftlab import rules
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.scenarios.reads import QUERY
from raftlab.learning.runtime.failure import expect
from raftlab.safety.every_message import Claims
from raftlab.simulator.network import NORMAL, Conditions, split
from raftlab.simulator.server import STAGES, Server
from raftlab.simulator.simulation import Steps, TooSlowError
from raftlab.simulator.violated import violated

SEEDS = range(1, 12)
LOST_ENTRIES_SEEDS = (3, 4, 8)  # one for each size of cluster
LOST_TERMS = 4
ROUNDS = 2  # in each, every fault occurs, and the cluster must then recover
MEMBERS_MIN = 3  # many sound designs cannot run with fewer
PAUSES_S = (0.0, 0.004, 0.02, 0.15)  # from less than a message's latency to more than a heartbeat interval
ELECTION_S_MAX = 1.5
HEARTBEATS_S = 0.2
SNAPSHOT_S = 0.005
COMMANDS = (0, 1, 1, 3)  # at a time
OLD_MESSAGES = 6  # at a time
NETWORKS = (NORMAL, NORMAL, Conditions(loss=0.1, straggler=0.2, straggler_s=0.4), Conditions(delay_s_max=0.04))


class MixedFaults:
    """One run. The scenario's seed decides the cluster and the faults."""

    def __init__(self, lab: Lab, *, has_snapshots: bool, changes_members: bool) -> None:
        seed = lab.scenario.seed
        self._rng = Random(f"{seed}/mixed faults")
        self._cluster = lab.cluster(3 + seed % 3, snapshot_s=SNAPSHOT_S, trailing_entries=0, chunk_bytes=2000)
        self.world = self._cluster.world
        self._claims = Claims(self.world)
        self._sent: dict[str, list[Received]] = defaultdict(list)  # by receiver
        self._roles: dict[str, Role] = {}
        self._is_recovering = False
        self._has_snapshots = has_snapshots
        self._changes_members = changes_members

        self._faults = [self._replace_leader] * 4 + [self._heal, self._heal, self._crash_in_a_call, self._restart_some]
        self._last_faults = []  # these need a healthy cluster
        if has_snapshots and seed % 4 != 1:
            self._faults += [self._take_snapshots] * 3
            self._last_faults += [self._miss_a_snapshot, self._restart_from_snapshots]
        if changes_members and seed % 4 != 2:
            self._faults += [self._change_members] * 3
            self._last_faults.append(self._replace_disk)
            self._cluster.add_server()

        self.world.network.on_send = self._on_send
        self.world.watchers.append(self._on_round)

    def play(self) -> None:
        members = self._recover()
        if len(members) == MEMBERS_MIN < len(self._cluster.names):
            self._miss_a_replacement(members)  # first, because a slow design needs long to copy a long log

        for _ in range(ROUNDS):
            self._is_recovering = False
            self.world.network.conditions = self._rng.choice(NETWORKS)
            for fault in self._rng.sample(self._faults, len(self._faults)):
                fault()
                self._send_requests()
                self._repeat_old_messages(self._rng.choice(self._cluster.names))
                self._pause()
            members = self._recover()

        for last_fault in self._last_faults:
            last_fault(members)
            self._cluster.one(len(members))

        self._demand_read()
        self._restart([leader.node_id for leader in self._cluster.leaders()])
        self._demand_read()

    def lose_entries(self) -> None:
        """A short run in which every leader loses entries, starting with the first entry of the log."""
        self._replace_leader()
        self._recover()

        for _ in range(LOST_TERMS):
            self._replace_leader(proposes_change=self._changes_members)
            self._send_requests()
            self._cluster.wait(HEARTBEATS_S)
            if self._has_snapshots and self._rng.random() < 0.7:
                self._compact(self._cluster.names)
            self._demand_known_members(self._recover())

    # -- clients and the network ---------------------------------------------------------------------------------------

    def _send_requests(self) -> None:
        """Send a read and a random number of commands to every leader, including deposed ones."""
        for server in self._running():
            if server.core.status().role is Role.LEADER:
                server.service.ask_for_client(QUERY, is_read=True, respond=lambda _response: None)
                for _ in range(self._rng.choice(COMMANDS)):
                    self._cluster.start(server.node_id)

    def _on_send(self, name: str, to: str, message: PeerMessage, _arrives_s: float | None) -> None:
        sender = self.world.servers[name]
        self._claims.check(sender, to, message)
        self._sent[to].append(Received(name, sender.disk.incarnation, message, ""))

    def _on_round(self, server: Server) -> None:
        """Deliver old messages to the server again if its role has changed.

        A server in a new role is the most likely to mistake an old message for a current one.
        """
        role = server.core.status().role
        if self._roles.get(server.node_id) is not role and not self._is_recovering:
            self._repeat_old_messages(server.node_id)
        self._roles[server.node_id] = role

    def _repeat_old_messages(self, name: str) -> None:
        """Deliver copies of random earlier messages to this server.

        Draw the kind of message first, because most messages are heartbeats.
        """
        term = self._term_of(name)
        connected = {sender for sender in self.world.servers if not self.world.network.is_cut(sender, name)}
        by_kind = defaultdict(list)
        for sent in self._sent[name]:
            if sent.sender in connected or sent.message.term <= term:
                by_kind[type(sent.message)].append(sent)  # an isolated leader must not learn of its successor

        for _ in range(OLD_MESSAGES if by_kind else 0):
            old = self._rng.choice(self._rng.choice(list(by_kind.values())))
            self.world.at(self._rng.choice(PAUSES_S), self.world.network.repeat, name, old)

    # -- faults --------------------------------------------------------------------------------------------------------

    def _replace_leader(self, *, proposes_change: bool = False) -> None:
        """Isolate the leader, give it commands that only a minority can store, and wait for its successor."""
        if leader := self._await_leader():
            self._isolate(leader.node_id)
            if proposes_change:
                self._add_or_remove_member()
            self._send_requests()
            self._wait(lambda: self.world.leader() not in (None, leader))

    def _isolate(self, name: str) -> None:
        others = self._cluster.others(name)
        companions_max = max(0, len(self._cluster.members()) // 2 - 1)
        minority = [name, *self._rng.sample(others, self._rng.randint(0, companions_max))]

        self._cluster.note(f"partition {', '.join(minority)} from the others")
        self.world.network.cut(split([minority, [other for other in others if other not in minority]]))

    def _heal(self) -> None:
        self._cluster.connect()
        self._cluster.wait(HEARTBEATS_S)

    def _crash_in_a_call(self) -> None:
        """Crash a random server while it handles an event, and restart it.

        For example, it crashes between a write and its sync, or after sending only some of its messages.
        """
        self._await_leader()
        victim = self._rng.choice(self._running())
        victim.crash_at = self._rng.choice(STAGES)
        self._send_requests()
        self._wait(lambda: not victim.up, HEARTBEATS_S)
        self._restart([victim.node_id])

    def _restart_some(self) -> None:
        names = self._cluster.names
        self._restart(self._rng.sample(names, self._rng.choice((1, 2, len(names), len(names)))))

    def _restart(self, names: list[str]) -> None:
        """Crash and restart these servers. Any partition remains."""
        self._cluster.note(f"crash and restart {', '.join(sorted(names))}")
        for name in names:
            if self._cluster.is_up(name):
                self.world.crash(name)
        for name in names:
            self.world.restart(name)

    def _take_snapshots(self) -> None:
        self._await_leader()
        self._pause()
        self._compact(self._rng.sample(self._cluster.names, len(self._cluster.names) - 1))
        if self._rng.random() < 0.3:
            self._restart_some()

    def _compact(self, names: list[str]) -> None:
        self._cluster.note(f"take snapshots on {', '.join(sorted(names))}")
        for name in names:
            self.world.servers[name].write_snapshot(SNAPSHOT_S)
        self._cluster.wait(2 * SNAPSHOT_S)

    def _change_members(self) -> None:
        """Propose adding or removing a member, and follow that with another change or a fault.

        The change may be premature, may never reach a majority, and may be interrupted.
        """
        leader = self._await_leader()
        if leader is None:
            return

        if self._rng.random() < 0.8:
            index = self._cluster.start(leader.node_id)
            self._wait(lambda: self.world.checker.seen.commit_index >= index, HEARTBEATS_S)
        if self._rng.random() < 0.3:
            self._isolate(leader.node_id)

        self._add_or_remove_member()
        self._pause()
        self._rng.choice((self._add_or_remove_member, self._restart_some, self._replace_leader))()

    def _add_or_remove_member(self) -> None:
        members = set(self._cluster.members())
        changes = [sorted(members ^ {name}) for name in self._cluster.names]
        if allowed := [names for names in changes if len(names) >= MEMBERS_MIN]:
            names = self._rng.choice(allowed)
            self._cluster.note(f"change the membership to {', '.join(names)}")
            self._cluster.propose_members(*names)

    def _miss_a_replacement(self, members: list[str]) -> None:
        """Replace a member while a follower is down, and make the follower form a majority with the new member."""
        cluster = self._cluster
        absent, replaced, leader = sorted(members, key=lambda name: name == cluster.current_leader())
        new = cluster.names[-1]

        cluster.crash(absent)
        cluster.connect(new)
        cluster.change(*members, new)
        cluster.one(3)
        cluster.change(*sorted([absent, leader, new]))

        cluster.disconnect(replaced, leader)
        cluster.restart(absent)
        cluster.one(2)
        cluster.connect()

    def _miss_a_snapshot(self, members: list[str]) -> None:
        """Keep a follower down while the others compact their logs, so that it needs a snapshot.

        The first transfers are lost, and no later snapshot or election resets the leader's view of the follower.
        """
        victim = self._crash_a_follower(members)
        self._cluster.some(2, len(members) - 1)
        self._compact([name for name in members if name != victim])
        self._cluster.wait(HEARTBEATS_S)
        self._cluster.restart(victim)

    def _crash_a_follower(self, members: list[str]) -> str:
        victim = self._rng.choice([name for name in members if name != self._cluster.current_leader()])
        self._cluster.crash(victim)
        return victim

    def _restart_from_snapshots(self, members: list[str]) -> None:
        """Compact the members' logs, and restart them. All entries are applied, so none is left in any log."""
        self._compact(members)
        self._restart(members)

    def _replace_disk(self, members: list[str]) -> None:
        """Remove a follower, and add it back with an empty disk."""
        if len(members) == MEMBERS_MIN:
            return

        victim = self._crash_a_follower(members)
        self._cluster.change(*(name for name in members if name != victim))
        self._cluster.one(len(members) - 1)

        self._cluster.note(f"replace the disk of {victim}")
        self.world.wipe(victim)
        self._cluster.restart(victim)
        self._cluster.change(*members)

    # -- recovery ------------------------------------------------------------------------------------------------------

    def _recover(self) -> list[str]:
        """End all faults, and demand that every member applies a command. Returns the members."""
        self._is_recovering = True
        self._cluster.reliable()
        self._heal()

        index = 0
        self.world.play(self._disconnect_removed_servers(until=lambda: index))
        index = self._cluster.one(1)

        witness = next(server for server in self._running() if server.replica.last_applied >= index)
        members = sorted(witness.core.membership_at(index).node_ids())
        self._connect_only(set(members))
        self._cluster.one(len(members))
        return members

    def _demand_known_members(self, members: list[str]) -> None:
        """Raise ViolationError unless each member has all the others as peers.

        They have all applied the latest configuration. A class may also keep former members as peers.
        """
        for name in members:
            core: Any = self.world.servers[name].core
            if unknown := sorted(set(members) - {name, *core.raft.peers}):
                what = f"{name}'s peers lack {', '.join(unknown)}, unlike the latest configuration in its log."
                raise violated(rules.LATEST_MEMBERSHIP_COUNTS, what)

    def _demand_read(self) -> None:
        """Check that an idle cluster serves a read. The client retries, and nobody writes."""
        responses: list[Response] = []
        limit_s = self._cluster.agree_s
        deadline_s = self.world.now_s + limit_s

        self._cluster.note("a client reads, and retries until it gets a result")
        while not any(isinstance(response, Done) for response in responses):
            expect(self.world.now_s < deadline_s, f"An idle, healthy cluster served no read within {limit_s:g} s.")
            for leader in self._cluster.leaders():
                self.world.client_asks(leader.node_id, QUERY, is_read=True, respond=responses.append)
            self._cluster.wait(HEARTBEATS_S)

    def _disconnect_removed_servers(self, until: Callable[[], object]) -> Steps:
        """Keep removed servers disconnected while there is a leader, until the condition holds.

        They may disrupt a correct leader (thesis 4.2.3). But without a leader, their votes may still be needed.
        """
        led_at_s = self.world.now_s
        while not until():
            for leader in self._cluster.leaders():
                led_at_s = self.world.now_s
                self._connect_only({leader.node_id, *leader.core.status().membership.node_ids()})
            if self.world.now_s > led_at_s + ELECTION_S_MAX:
                self._connect_only(set(self._cluster.names))
            yield HEARTBEATS_S / 4

    def _connect_only(self, names: set[str]) -> None:
        if surplus := self._cluster.connected - names:
            self._cluster.disconnect(*sorted(surplus))
        if missing := names - self._cluster.connected:
            self._cluster.connect(*sorted(missing))

    # -- state and time ------------------------------------------------------------------------------------------------

    def _running(self) -> list[Server]:
        return [server for server in self.world.servers.values() if server.up]

    def _term_of(self, name: str) -> int:
        return self.world.servers[name].disk.hard_state.current_term

    def _await_leader(self) -> Server | None:
        self._wait(self.world.leader)
        if self.world.leader() is None:  # the partition may have left no majority
            self._heal()
        return self.world.leader()

    def _wait(self, until: Callable[[], object], limit_s: float = ELECTION_S_MAX) -> None:
        with contextlib.suppress(TooSlowError):  # no progress is due during faults
            self.world.run(until=until, limit_s=limit_s)

    def _pause(self) -> None:
        self._cluster.wait(self._rng.choice(PAUSES_S))
