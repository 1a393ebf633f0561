"""Copy all disks at different times during the faults, and start a new cluster from the copies (rule 41)."""

from collections import Counter
from copy import deepcopy
from functools import partial
from pathlib import Path

from raft_zmq import events
from raft_zmq.client.steps import run
from raft_zmq.client.store import Store
from raft_zmq.client.watch import CompactedError, WatchCursor
from raft_zmq.errors import InvariantError
from raft_zmq.storage.storage import Storage
from raft_zmq.wire.commands import Change
from raftlab.simulation.core import copies
from raftlab.simulation.core.copies import ABSENCE_S, BACKUPS, LEADER_LIVES_S, DiskCopy, Expected
from raftlab.simulation.nodes import situations
from raftlab.simulation.nodes.cluster import SimulatedCluster
from raftlab.simulation.nodes.disk import File, offline
from raftlab.simulation.nodes.minority import CATCH_UP_S
from raftlab.simulation.nodes.model import Model
from raftlab.simulation.nodes.node import SimulatedNode
from raftlab.simulation.nodes.restores import CLOCK_SKEW_S_MAX, new_token

Files = dict[Path, File]
Backup = dict[str, Files]  # by node


class NodeVolumeSnapshots:
    """Takes several backups that start within `within_s`. It does not affect the cluster that it copies."""

    def __init__(self, cluster: SimulatedCluster, within_s: float) -> None:
        self.reached: Counter[str] = Counter()
        self._original = cluster
        self._rng = cluster.random("volume snapshots")
        self._backups: list[Backup] = [{} for _ in range(BACKUPS)]
        for backup in self._backups:
            for at_s, name in copies.schedule(self._rng, list(cluster.nodes), within_s):
                cluster.scheduler.at(at_s, self._copy, backup, cluster[name])

    def _copy(self, backup: Backup, node: SimulatedNode) -> None:
        """Keep what a power failure would leave."""
        if not node.disk.damage:
            backup[node.name] = files = deepcopy(self._rng.choice(node.disk.journal))
            for file in files.values():
                file.lose_power(self._rng)

    def restore(self, cluster: SimulatedCluster, model: Model) -> None:
        """Start this new cluster from a backup that promises something, and check that. The newest copy starts last."""
        choices = [(backup, expected) for backup in self._backups if (expected := _expect(cluster, backup))]
        if not choices:
            return
        backup, expected = copies.most_telling(choices)
        cluster.scheduler.note("", f"a new cluster starts from copies of all disks; newest: {expected.newest.node_id}")
        self.reached[situations.ALL_COPIES] += 1
        self.reached[situations.UNANIMOUS] += expected.needs_stale_votes
        for name, files in backup.items():
            cluster[name].disk.has_directory = True
            cluster[name].disk.replace_files(files)
        for node in cluster:
            offset_s = self._original[node.name].machine.wall_clock_offset_s
            node.machine.wall_clock_offset_s = offset_s + self._original.now_s + CLOCK_SKEW_S_MAX
            node.observers.append(partial(_check_event, expected))

        members, newest = expected.newest.membership.node_ids(), expected.newest.node_id
        cluster.start(*(name for name in members if name != newest))
        _start_late(cluster, newest)
        if not expected.elects:
            cluster.run_for(ABSENCE_S)
            return

        leader = cluster.leader()
        cluster.run_for(self._rng.choice(LEADER_LIVES_S))
        cluster[leader].cut_power()
        _start_late(cluster, leader)
        _wait_for_voters(cluster)
        self._check_nothing_repeats(cluster, model, kept_index=expected.newest.last_entry[1])

    def _check_nothing_repeats(self, cluster: SimulatedCluster, model: Model, kept_index: int) -> None:
        """Check that tokens continue above the model's history, and that no watch continues from its lost part."""
        with cluster.client(cluster.leader()) as client:
            if (token := new_token(client)) <= model.revision:
                raise InvariantError(f"token {token} was issued after revision {model.revision}")
            if kept_index >= model.index:
                return

            lost = model.states[kept_index + 1].revision
            try:
                run(client.engine, WatchCursor(b"none", lost).poll(Change, Store(client.engine), client.timeout_s))
            except CompactedError:
                self.reached[situations.LOST_REVISION] += 1
            else:
                raise InvariantError(f"a watch continued after revision {lost}, which the copies lack")


def _expect(cluster: SimulatedCluster, backup: Backup) -> Expected | None:
    return copies.expect([_read(cluster[name], files) for name, files in backup.items()])


def _read(node: SimulatedNode, files: Files) -> DiskCopy:
    directory, disk = node.settings["data_dir"], offline(deepcopy(files))
    with Storage(directory, cluster_id="raft", node_id=node.name, disk=disk) as storage:
        return DiskCopy.of(node.name, storage.identity.incarnation, storage.stored)


def _check_event(expected: Expected, node: SimulatedNode, event: events.Event) -> None:
    if isinstance(event, events.BecameLeader):
        expected.check_leader(node.name, (event.last_log_term, event.last_log_index))
    elif isinstance(event, events.CommittedEntryConflict):
        raise InvariantError(f"the leader lacks an entry that the copy of {node.name} has committed: {event}")


def _start_late(cluster: SimulatedCluster, name: str) -> None:
    cluster.run_for(ABSENCE_S)
    cluster.start(name)


def _wait_for_voters(cluster: SimulatedCluster) -> None:
    """Wait until every member has the same state, and a vote unless it is meant to stay a learner."""

    def settled_members() -> tuple[str, ...]:
        members = cluster.committed_members()
        if members is None or any(learner.auto_promote for learner in members.learners):
            return ()
        return members.node_ids() if cluster.are_voters(*(voter.node_id for voter in members.voters)) else ()

    cluster.check(*cluster.run_until(settled_members, "all members to catch up and to vote", CATCH_UP_S))
