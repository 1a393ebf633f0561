"""Random runs that combine all features of a class with partitions, crashes and copies of old messages.

Faults follow events, such as an election or a snapshot, because the states in which mistakes matter are brief.
"""

from raftlab.learning.lessons.lab import Lab
from raftlab.learning.safety.lost_entries import LostEntries
from raftlab.learning.safety.random_run import HEARTBEATS_S, PAUSES_S, RandomRun
from raftlab.simulation.core.network import NORMAL, Conditions, split
from raftlab.simulation.core.server import STAGES, Server

SEEDS = range(1, 12)
MEMBERS_MIN = 3  # so that the others can commit while one member is down
COMMANDS = (0, 1, 1, 3)  # at a time
NETWORKS = (NORMAL, NORMAL, Conditions(loss=0.1, straggler=0.2, straggler_s=0.4), Conditions(delay_s_max=0.04))


def play(lab: Lab, *, has_snapshots: bool, changes_members: bool) -> None:
    MixedFaults(lab, has_snapshots=has_snapshots, changes_members=changes_members).play()


class MixedFaults:
    """One run. The scenario's seed decides the cluster and the faults."""

    def __init__(self, lab: Lab, *, has_snapshots: bool, changes_members: bool) -> None:
        seed = lab.scenario.seed
        self._run = RandomRun(lab, 3 + seed % 3, has_snapshots=has_snapshots, changes_members=changes_members)
        self._rng = self._run.rng
        self._cluster = self._run.cluster
        self.world = self._run.world

        self._faults = [self._replace_leader] * 4 + [self._run.heal] * 2 + [self._crash_in_a_call, self._restart_some]
        self._last_faults = []  # these need a healthy cluster
        if has_snapshots and seed % 4 != 1:
            self._faults += [self._take_snapshots] * 3
            self._last_faults += [self._miss_a_snapshot, self._restart_from_snapshots]
        if changes_members and seed % 4 != 2:
            self._faults += [self._change_members] * 3
            self._last_faults.append(self._replace_disk)
            self._cluster.add_server()

    def play(self) -> None:
        members = self._run.recover()
        if len(members) == MEMBERS_MIN < len(self._cluster.names):
            self._miss_a_replacement(members)  # first, because a slow design needs long to copy a long log

        self._run.is_recovering = False
        self.world.network.conditions = self._rng.choice(NETWORKS)
        for fault in self._rng.sample(self._faults, len(self._faults)):
            fault()
            self._send_requests()
            self._run.repeat_old_messages(self._rng.choice(self._cluster.names))
            self._pause()
        members = self._run.recover()

        for last_fault in self._last_faults:
            last_fault(members)
            self._cluster.one(len(members))

        self._run.demand_read()
        self._run.restart([leader.node_id for leader in self._cluster.leaders()])
        self._run.demand_read()

    def lose_entries(self) -> None:
        """Draw the faults of `LostEntries` instead, in this cluster."""
        LostEntries(self._run).play()

    # -- clients -------------------------------------------------------------------------------------------------------

    def _send_requests(self) -> None:
        """Send a read and a random number of commands to every leader, including deposed ones."""
        for server in self._run.leaders():
            self._run.read(server)
            for _ in range(self._rng.choice(COMMANDS)):
                self._cluster.start(server.node_id)

    # -- faults --------------------------------------------------------------------------------------------------------

    def _replace_leader(self) -> None:
        """Isolate the leader, give it commands that only a minority can store, and wait for its successor."""
        if leader := self._await_leader():
            self._isolate(leader.node_id)
            self._send_requests()
            self._run.wait(lambda: self.world.leader() not in (None, leader))

    def _isolate(self, name: str) -> None:
        others = self._cluster.others(name)
        companions_max = max(0, len(self._cluster.members()) // 2 - 1)
        minority = [name, *self._rng.sample(others, self._rng.randint(0, companions_max))]

        self._cluster.note(f"partition {', '.join(minority)} from the others")
        self.world.network.cut(split([minority, [other for other in others if other not in minority]]))

    def _crash_in_a_call(self) -> None:
        """Crash a random server while it handles an event, and restart it.

        For example, it crashes between a write and its sync, or after sending only some of its messages.
        """
        self._await_leader()
        victim = self._rng.choice(self._run.running())
        victim.crash_at = self._rng.choice(STAGES)
        self._send_requests()
        self._run.wait(lambda: not victim.up, HEARTBEATS_S)
        self._run.restart([victim.node_id])

    def _restart_some(self) -> None:
        names = self._cluster.names
        self._run.restart(self._rng.sample(names, self._rng.choice((1, 2, len(names), len(names)))))

    def _take_snapshots(self) -> None:
        self._await_leader()
        self._pause()
        self._run.compact(self._rng.sample(self._cluster.names, len(self._cluster.names) - 1))
        if self._rng.random() < 0.3:
            self._restart_some()

    def _change_members(self) -> None:
        """Propose adding or removing a member, and follow that with another change or a fault.

        The change may be premature, may never reach a majority, and may be interrupted.
        """
        leader = self._await_leader()
        if leader is None:
            return

        if self._rng.random() < 0.8:
            index = self._cluster.start(leader.node_id)
            self._run.wait(lambda: self.world.checker.seen.commit_index >= index, HEARTBEATS_S)
        if self._rng.random() < 0.3:
            self._isolate(leader.node_id)

        self._add_or_remove_member()
        self._pause()
        self._rng.choice((self._add_or_remove_member, self._restart_some, self._replace_leader))()

    def _add_or_remove_member(self) -> None:
        if members := self._run.draw_change(MEMBERS_MIN, self._cluster.names):
            self._run.propose_change(members)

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
        self._run.compact([name for name in members if name != victim])
        self._cluster.wait(HEARTBEATS_S)
        self._cluster.restart(victim)

    def _crash_a_follower(self, members: list[str]) -> str:
        victim = self._rng.choice([name for name in members if name != self._cluster.current_leader()])
        self._cluster.crash(victim)
        return victim

    def _restart_from_snapshots(self, members: list[str]) -> None:
        """Compact the members' logs, and restart them. All entries are applied, so none is left in any log."""
        self._run.compact(members)
        self._run.restart(members)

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

    # -- time ----------------------------------------------------------------------------------------------------------

    def _await_leader(self) -> Server | None:
        self._run.wait(self.world.leader)
        if self.world.leader() is None:  # the partition may have left no majority
            self._run.heal()
        return self.world.leader()

    def _pause(self) -> None:
        self._cluster.wait(self._rng.choice(PAUSES_S))
