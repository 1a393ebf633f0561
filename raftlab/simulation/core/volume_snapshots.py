"""Copy all disks at different times during the faults, and restart the cluster from the copies at the end (rule 41).

A restore discards committed entries, so it comes after all other checks.
"""

from copy import deepcopy
from random import Random

from raftlab.simulation.core import copies
from raftlab.simulation.core.checker import InvariantChecker
from raftlab.simulation.core.copies import ABSENCE_S, BACKUPS, LEADER_LIVES_S, DiskCopy, Expected
from raftlab.simulation.core.disk import CoreDisk
from raftlab.simulation.core.faults import SPARE_SERVERS, CoreFaults
from raftlab.simulation.core.server import Server
from raftlab.simulation.core.world import World

Backup = dict[str, CoreDisk]  # by server

STEP_S = 0.005  # about a round trip


class VolumeSnapshots:
    """Takes several backups that start within `within_s`. Until `restore`, it does not affect the run."""

    def __init__(self, world: World, within_s: float) -> None:
        self._world = world
        self._rng = Random(f"{world.seed}/volume snapshots")
        self._backups: list[Backup] = [{} for _ in range(BACKUPS)]
        names = [f"n{number}" for number in range(1, world.options.servers + SPARE_SERVERS + 1)]
        for backup in self._backups:
            for at_s, name in copies.schedule(self._rng, names, within_s):
                world.at(at_s, self._copy, backup, name)

    def _copy(self, backup: Backup, name: str) -> None:
        server = self._world.servers.get(name)
        if server is not None and not server.disk.damage:
            backup[name] = disk = deepcopy(server.disk)
            disk.crash(self._rng)
            disk.full = disk.flips_next_chunk = False

    def restore(self, faults: CoreFaults, limit_s: float) -> None:
        """Restart from a backup that promises something, and check that promise. The newest copy starts last."""
        choices = [(backup, expected) for backup in self._backups if (expected := self._expect(backup))]
        if not choices:
            return
        backup, expected = copies.most_telling(choices)
        world, newest = self._world, expected.newest
        self._replace_disks(faults, backup, expected)
        world.watchers.append(lambda _server: _check_leaders(world, expected))

        faults.retired -= set(newest.membership.node_ids()) - {newest.node_id}
        for server in world.servers.values():
            faults.restart(server)
        self._start_late(faults, world.servers[newest.node_id])
        if not expected.elects:
            world.run_for(ABSENCE_S)
            return

        self._fail_first_leader(faults, newest, limit_s)
        world.run(until=world.agreed, limit_s=limit_s)

    def _fail_first_leader(self, faults: CoreFaults, newest: DiskCopy, limit_s: float) -> None:
        world = self._world
        leader = world.run(until=world.leader, limit_s=limit_s)
        if self._rng.random() < 0.5:
            self._withhold_entries_after(leader, max((mark.index for mark in newest.marks), default=0))
        else:
            world.run_for(self._rng.choice(LEADER_LIVES_S))

        faults.retired.add(leader.node_id)
        leader.crash("killed")
        world.heal()
        self._start_late(faults, leader)

    def _withhold_entries_after(self, leader: Server, witnessed_index: int) -> None:
        """Let the followers catch up only to the witnessed entries. The leader alone has the later ones."""
        world = self._world
        for _ in range(round(ABSENCE_S / STEP_S)):
            reached = [name for name, server in world.servers.items() if server.disk.log.last_index >= witnessed_index]
            world.network.cut([(leader.node_id, name) for name in reached])
            world.run_for(STEP_S)

    def _expect(self, backup: Backup) -> Expected | None:
        expected = copies.expect([DiskCopy.of(name, disk.incarnation, disk.load()) for name, disk in backup.items()])
        if expected is None or not expected.elects:
            return expected
        # A longer log of a later term may still lack a committed entry (Figure 8), and marks lag by a heartbeat.
        committed = self._last_committed(backup[expected.newest.node_id])
        known = (min(disk.hard_state.commit_index, disk.log.last_index) for disk in backup.values())
        return expected if max(known) <= committed else None

    def _last_committed(self, disk: CoreDisk) -> int:
        committed = self._world.checker.seen.committed
        indexes = range(min(disk.log.last_index, len(committed)), 0, -1)
        return next((index for index in indexes if disk.log.has(index, committed[index - 1].entry_term)), 0)

    def _replace_disks(self, faults: CoreFaults, backup: Backup, expected: Expected) -> None:
        world = self._world
        world.note("world", "all_disks_restored", f"newest: {expected.newest.node_id}")
        world.counts["unanimous_election"] += expected.needs_stale_votes
        faults.retired.update(world.servers)
        faults.crash_all()
        world.run_for(ABSENCE_S)  # no message outlives a restore
        world.network.leads_to = lambda _sender, _to: True  # nobody was told where the former members have moved

        committed = world.checker.seen.committed
        if expected.elects:
            committed = committed[: self._last_committed(backup[expected.newest.node_id])]
        world.checker = InvariantChecker()
        world.checker.seen.committed = committed
        world.checker.counts_votes_at_once = False  # a majority with stale votes elects nobody
        for name, server in world.servers.items():
            if name in backup:
                server.use_disk(backup[name])
            else:
                server.replace_disk()

    def _start_late(self, faults: CoreFaults, server: Server) -> None:
        self._world.run_for(ABSENCE_S)
        faults.retired.discard(server.node_id)
        faults.restart(server)


def _check_leaders(world: World, expected: Expected) -> None:
    for term, (last_index, last_term) in world.checker.seen.elected_with.items():
        expected.check_leader(f"the winner of term {term}", (last_term, last_index))
