"""Defects that random runs found in the core, each as the shortest story that shows it."""

import random

import pytest

from raft_zmq.core import membership as memberships
from raft_zmq.core.config import Config
from raft_zmq.core.inputs import Received, SnapshotInstalled, Tick
from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.messages import Entry, EntryKind, HardState, InstallSnapshot, VoteRequest
from raft_zmq.core.raft import Raft
from raft_zmq.core.stored import Stored
from raftlab.simulation.core.world import World, noop_command

FIRST = Membership(tuple(Member(name, incarnation=f"{name}.1") for name in ("n1", "n2", "n3")))


def follower(name: str, stored: Stored, incarnation: str = "") -> Raft:
    config = Config(node_id=name, incarnation=incarnation or f"{name}.1")
    return Raft(config, stored, random.Random(0).uniform, 0.0)


def test_follower_behind_compaction_gets_a_snapshot():
    """thesis 10.2.1, §7: the window is full of lost messages, and what they held is gone from the leader's log."""
    world = World.cluster(3, snapshot_entries=10, trailing_entries=0, inflight_messages_max=2)
    leader = world.run(until=world.leader)
    world.run(until=world.agreed)
    lost = next(name for name in world.servers if name != leader.node_id)
    world.partition([[lost], [name for name in world.servers if name != lost]])
    for number in range(40):
        world.propose(noop_command(str(number)))
        world.run_for(0.01)
    world.heal()
    world.run(until=world.agreed, limit_s=3.0)
    assert world.counts["snapshot_installed"] == 1


def test_second_snapshot_waits_for_the_first():
    """Figure 13: two leaders' last chunks in one batch; the second must not take the first one's place."""

    def whole(term: int, last_index: int) -> InstallSnapshot:
        return InstallSnapshot(
            term=term,
            last_index=last_index,
            last_term=1,
            membership=memberships.encode(FIRST),
            offset=0,
            total_bytes=1,
            data=b"x",
            done=True,
        )

    raft = follower("n2", Stored(snapshot_membership=FIRST))
    raft.step(0.1, Received("n1", "n1.1", whole(1, 10)))
    raft.step(0.1, Received("n3", "n3.1", whole(2, 20)))
    ready = raft.ready()
    raft.advance()
    assert [chunk.last_index for chunk in ready.snapshot_chunks] == [10]
    raft.step(0.1, SnapshotInstalled(10))
    assert (raft.log.last_index, raft.status().commit_index) == (10, 10)


@pytest.mark.parametrize(("commit_index", "asked"), [(1, {"n1", "n3"}), (2, set())])
def test_removed_leader_stays_until_the_commit(commit_index, asked):
    """thesis 4.2.2: n2 led its own removal and crashed; its log is the longest, so nobody else can win its vote."""
    remaining = (FIRST.voters[0], FIRST.voters[2])
    changes = (Membership(remaining, FIRST.voters), Membership(remaining))
    entries = tuple(
        Entry(index, 2, EntryKind.CONFIGURATION, memberships.encode(membership))
        for index, membership in enumerate(changes, start=1)
    )
    hard_state = HardState(current_term=2, commit_index=commit_index)
    raft = follower("n2", Stored(hard_state=hard_state, snapshot_membership=FIRST, entries=entries))
    raft.step(9.0, Tick())
    ready = raft.ready()
    requests = [to for to, message in ready.messages if isinstance(message, VoteRequest)]
    assert set(requests) == asked


def test_failed_first_start_can_be_repeated():
    """A server loses its disk while the leader is elected, and the leader crashes before it has synced entry 1."""
    world = World.cluster(3, established=False, sync_s=(0.05, 0.05))
    leader = world.run(until=world.leader)
    lost, silent = (name for name in world.servers if name != leader.node_id)
    world.partition([[leader.node_id, lost], [silent]])
    world.crash(lost)
    world.wipe(lost)
    world.restart(lost)
    world.run_for(0.04)
    world.crash(leader.node_id)
    world.run_for(0.1)
    world.heal()
    world.restart(leader.node_id)
    world.run(until=world.agreed, limit_s=20.0)
