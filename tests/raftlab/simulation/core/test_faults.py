"""Every kind of fault alone, under load: safe while it lasts, and after healing agreement and every acknowledged write.

`run_plan` checks all invariants after each step, agreement within AGREEMENT_S_MAX of simulated time after the healing,
the final reads, and the linearizability of the whole history. Each test says what must have happened at least once.
"""

from collections import Counter

import msgspec
import pytest

from raft_zmq.wire.client_messages import Done, Unknown
from raftlab.simulation.core import network
from raftlab.simulation.core.faults import PlannedFault
from raftlab.simulation.core.options import Options
from raftlab.simulation.core.plan import CorePlan
from raftlab.simulation.core.run import AGREEMENT_S_MAX, run_plan
from raftlab.simulation.core.trace import as_text
from raftlab.simulation.core.world import World, noop_command

pytestmark = pytest.mark.slow

CHAOS_S = 4.0
THREE_SEEDS = pytest.mark.parametrize("survives", [(1, 2, 3)], indirect=True, ids=str)  # for rare events
UNDER_LOAD = Options(servers=5, clients=3, think_s=0.02, snapshot_entries=20, trailing_entries=5)


@pytest.fixture(params=[(1,)], ids=str)
def survives(request):
    """Runs in which only faults of these kinds happen, in turn; returns what happened in all of them."""

    def survives(*kinds: str, seconds: float = 0.5, **changed: object) -> Counter[str]:
        counts: Counter[str] = Counter()
        options = msgspec.structs.replace(UNDER_LOAD, **changed)
        for seed in request.param:
            faults = tuple(
                PlannedFault(0.5 + 0.25 * number, kinds[number % len(kinds)], seconds, 1000 * seed + number)
                for number in range(12)
            )
            result, world = run_plan(CorePlan(seed, options, faults, CHAOS_S))
            assert not result.failure, "\n".join([*as_text(world.trace[-40:]), f"seed {seed}: {result.failure}"])
            counts += world.counts
        return counts

    return survives


def test_kill(survives):
    """kill: SIGKILL between rounds, at every step of a round, and of all at once"""
    counts = survives("crash", "crash_in_round", "crash_all", sync_s=(0.001, 0.01))
    assert counts["crash"]
    assert counts["crash_in_round"]
    assert counts["crash_all"]


def test_pause(survives):
    """pause: SIGSTOP and SIGCONT, shorter and longer than an election timeout"""
    assert survives("pause", seconds=0.2)["pause"]
    assert survives("pause", seconds=1.0)["pause"]


@pytest.mark.parametrize("servers", [3, 5])
def test_loss_of_one(servers):
    """loss of one: the others go on without it, and it catches up"""
    go_on_without(servers, ["follower"])


@pytest.mark.parametrize("servers", [3, 5])
def test_loss_of_the_leader(servers):
    """loss of the leader: the others elect another one"""
    go_on_without(servers, ["leader"])


@pytest.mark.parametrize("servers", [3, 5])
def test_loss_of_a_majority(servers):
    """loss of a majority: nothing is committed until it is back, and then everything goes on"""
    world, leader, followers = cluster(servers)
    lost = followers[: servers // 2 + 1]
    for name in lost:
        world.crash(name)
    committed = world.checker.seen.commit_index
    responses = []
    command = noop_command("without a majority")
    world.servers[leader].service.ask_for_client(command, is_read=False, respond=responses.append)
    world.run_for(5.0)
    assert world.checker.seen.commit_index == committed
    assert [type(response) for response in responses] == [Unknown], "it stepped down and could not say (rule 24)"
    for name in lost:
        world.restart(name)
    world.run(until=world.agreed, limit_s=AGREEMENT_S_MAX)
    acknowledged(world, "with a majority again")


def go_on_without(servers: int, roles: list[str]) -> None:
    world, leader, followers = cluster(servers)
    lost = [leader if role == "leader" else followers[0] for role in roles]
    for name in lost:
        world.crash(name)
    world.run(until=lambda: world.leader() is not None, limit_s=AGREEMENT_S_MAX)
    index = acknowledged(world, "without it")
    for name in lost:
        world.restart(name)
    world.run(until=world.agreed, limit_s=AGREEMENT_S_MAX)
    assert all(server.replica.last_applied >= index for server in world.servers.values())
    assert len({server.replica.digest for server in world.servers.values()}) == 1


def cluster(servers: int) -> tuple[World, str, list[str]]:
    """A world in agreement: its leader, and the others."""
    world = World.cluster(servers, seed=servers)
    world.run(until=world.agreed)
    leader = world.leader().node_id
    return world, leader, [name for name in world.servers if name != leader]


def acknowledged(world: World, text: str) -> int:
    """Have a command acknowledged; returns the commit index then."""
    responses = []
    world.leader().service.ask_for_client(noop_command(text), is_read=False, respond=responses.append)
    world.run(until=lambda: responses, limit_s=AGREEMENT_S_MAX)
    assert isinstance(responses[0], Done)
    return world.checker.seen.commit_index


def test_ring_partition(survives):
    """ring partition: each server hears its two neighbours only"""
    assert survives("ring", seconds=1.0)["message_cut"]


def test_bridge_partition(survives):
    """bridge partition: two halves hear each other only through one server in the middle"""
    assert survives("bridge", seconds=1.0)["message_cut"]


def test_one_way_partition(survives):
    """one-way partition: a server that cannot hear, or cannot be heard"""
    counts = survives("deaf", "mute", seconds=1.0)
    assert counts["deaf"]
    assert counts["mute"]
    assert counts["message_cut"]


def test_new_addresses(survives):
    """changed addresses and replaced machines: the servers find each other again"""
    counts = survives("move_all", "move", "replace_machine")
    assert min(counts[kind] for kind in ("move_all", "move", "replace_machine")) > 0


def test_swapped_addresses(survives):
    """swapped names: for a moment, the addresses of two servers lead to each other"""
    assert survives("swap_addresses", seconds=1.0)["message_cut"]


@THREE_SEEDS
def test_loss_of_messages(survives):
    """loss of messages: up to half of them"""
    assert survives("loss")["message_lost"] > 50


def test_duplication_of_messages(survives):
    """duplication of messages: every second one arrives twice"""
    assert survives("duplication")["message_duplicated"] > 50


def test_delay_of_messages(survives):
    """delay of messages, and so reordering of messages: some come after later ones, and after their term"""
    assert survives("delay")["message_delayed"] > 50


def test_clock_drift(survives):
    """clock drift: clocks that run a fifth too fast or too slow"""
    assert survives("clock_drift", drift_max=0.2)["clock_drift"]


def test_clock_drift_within_the_bound_of_a_lease(survives):
    """clock drift: leases hold as long as it stays within their bound (thesis 6.4.1)"""
    assert survives("clock_drift", "isolate", drift_max=0.02, lease_reads=True)["clock_drift"]


def test_clock_jumps(survives):
    """clock jumps: forward by less and by more than an election timeout, and clocks that stand still"""
    counts = survives("clock_jump", "clock_freeze")
    assert counts["clock_jump"]
    assert counts["clock_freeze"]
    assert survives("clock_jump", seconds=2.0)["clock_jump"]


def test_full_disk(survives):
    """full disk: the server stops, and goes on when there is room"""
    assert survives("full_disk")["restart"]


@THREE_SEEDS
def test_lost_unsynced_writes(survives):
    """lost un-synced writes: a kill between write and sync leaves all of the last record, none, or a torn part"""
    counts = survives("crash", "crash_in_round", sync_s=(0.02, 0.06))
    assert counts["lost_write"]
    assert counts["torn_write"]
    assert counts["kept_write"]


def test_failed_sync(survives):
    """failed sync: the server stops and promises nothing of that round (rule 25)"""
    assert survives("failed_sync")["restart"]


def test_bit_flip(survives):
    """bit flip in an entry, a snapshot, and a chunk on its way: found by its checksum, never believed"""
    counts = survives("flip_entry", "flip_snapshot", "flip_chunk", "isolate", seconds=1.0)
    assert counts["flip_entry"]
    assert counts["start_refused"]


def test_a_lost_disk(survives):
    """An empty disk is another server: rule 15."""
    assert survives("wipe")["wipe"]


def test_slow_disk(survives):
    """slow disk: syncs that take up to twice the longest election timeout"""
    counts = survives("slow_disk", seconds=1.0)
    assert counts["slow_disk"]


def test_membership_changes_under_load(survives):
    """membership changes under load: servers come, are promoted and demoted, are replaced, and go, the leader too"""
    counts = survives("add_learner", "promote", "replace_member", "remove_leader", "demote", "remove_member", "retire")
    assert counts["learner_added"]
    assert counts["member_promoted"]
    assert counts["leader_removed"]


def test_snapshot_during_a_partition(survives):
    """snapshot during a partition: who was cut off gets a snapshot when the log it needs is gone"""
    counts = survives("isolate", "snapshot", seconds=0.9, trailing_entries=0)
    assert counts["snapshot_taken"]
    assert counts["snapshot_installed"]


def test_two_versions_side_by_side(survives, monkeypatch):
    """two versions side by side in a rolling upgrade: messages with one more field at the end, or one less"""
    plain = network._encode
    sent = Counter()

    def encode(message):
        """Encode every second message like a newer version, and the others like an older one (core/messages.py)."""
        fields = msgspec.to_builtins(message, builtin_types=(bytes,))
        if sent.total() % 2:
            sent["newer"] += 1
            fields.append("of a newer version")
        elif message.__struct_defaults__ and message.__struct_defaults__[-1] is not msgspec.NODEFAULT:
            sent["older"] += 1
            fields.pop()
        else:
            sent["equal"] += 1
        return plain(fields)

    monkeypatch.setattr(network, "_encode", encode)
    survives("crash")
    assert min(sent["newer"], sent["older"]) > 500
