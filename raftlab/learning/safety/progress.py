"""The engine's liveness: a majority commits after failovers, and from whatever state random faults have left."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from random import Random

from msgspec.structs import replace

from raft_zmq.core.interface import Role
from raftlab.learning.lessons.verdicts import NOT_SAFETY
from raftlab.simulation.core import network
from raftlab.simulation.core.checker import ViolationError
from raftlab.simulation.core.failure import explain
from raftlab.simulation.core.liveness import COMMIT_S_MAX, demand_commit
from raftlab.simulation.core.network import NORMAL, Conditions
from raftlab.simulation.core.options import Options
from raftlab.simulation.core.world import World, noop_command

ROUNDS = 3  # of faults in one seed, each with a commit at its end
FAULTS = (1, 3)  # the least and the most in a round
RECOVERY_S_MAX = 1.5
OUTAGE_S = 1.5  # of a follower
IDLE_S = 0.5  # several heartbeats
FAILOVER_S = (0.3, 0.9)  # usually enough for an election
REPLICATION_S = (0.02, 0.2)
OLD_LEADER_COMMANDS = (0, 2, 4, 8)  # at a time; a deposed leader's log is often longer than its successor's
NEW_LEADER_COMMANDS = (0, 1, 1, 2)
COMMAND_BYTES = (0, 0, 0, 1500)  # a leader may fill its requests by size
FAR_BEHIND_ENTRIES = 260  # more than the usual limits on a batch or a window, such as 100 or 256
BURST_COMMANDS = 10
ENTRY_S_MAX = 0.5  # a leader may search for the match, and then catch up, by only one entry per heartbeat
ROUGH = Conditions(loss=0.15, duplication=0.2, straggler=0.15, straggler_s=0.5)
ECHOING = Conditions(loss=0.1, duplication=0.5, straggler=0.3, straggler_s=0.2)
SLOW = Conditions(delay_s_min=0.1, delay_s_max=0.3)  # longer than the spread of the election timeouts


def servers_for(seed: int) -> int:
    return 5 if seed % 4 == 0 else 3


def healthy_majority(options: Options) -> None:
    """Commit with all servers, after a failover, with a server that must catch up, and after a restart of all."""
    with started(World(0, options)) as world:
        _commit(world, "after the start")
        for situation in ("after the leader crashed", "after the next leader crashed and the first one returned"):
            leader = world.run(until=world.leader)
            for name in world.servers:
                world.restart(name)
            world.crash(leader.node_id)
            _commit(world, situation)

        for name, server in world.servers.items():
            if server.up:
                world.crash(name)
            world.restart(name)
        _commit(world, "after all servers restarted")


def bare_majority(options: Options, seed: int) -> None:
    """After random faults, connect only a bare majority. A restart would reset the state that is stuck."""
    rng = Random(f"{seed}/bare majority")
    with started(World(seed, options)) as world:
        for round_ in range(1, ROUNDS + 1):
            victims = [_inject_fault(world, rng) for _ in range(rng.randint(*FAULTS))]
            limit_s = COMMIT_S_MAX
            if round_ == ROUNDS and seed % 8 == 5:  # rarely and last, because a long log slows everything down
                victims.append(_fall_far_behind(world, rng))
                limit_s += FAR_BEHIND_ENTRIES * ENTRY_S_MAX

            majority = _draw_majority(world, victims[-1], rng)
            world.partition([majority, *([name] for name in world.servers if name not in majority)])
            world.network.conditions = ECHOING  # whatever goes wrong while the majority recovers can last
            world.run_for(rng.uniform(0.0, RECOVERY_S_MAX))

            world.network.conditions = NORMAL
            demand_commit(world, majority, "after random faults", limit_s)


@contextmanager
def started(world: World) -> Iterator[World]:
    """Start the cluster without the checks of efficiency, and explain a violation in the block."""
    world.checker.ignored = NOT_SAFETY
    try:
        world.start()
        yield world
    except ViolationError as error:
        why = explain(error.violation, world).why
        raise ViolationError(error.rule, replace(error.violation, why=why)) from None


def _commit(world: World, situation: str) -> None:
    demand_commit(world, [name for name, server in world.servers.items() if server.up], situation)


def _draw_majority(world: World, victim: str, rng: Random) -> list[str]:
    """Choose a random bare majority that includes the last fault's victim.

    It often includes the leader, because an election also resets what is stuck.
    """
    leader = world.leader()
    kept = [leader.node_id] if leader and rng.random() < 0.5 else []
    by_preference = dict.fromkeys([victim, *kept, *rng.sample(list(world.servers), len(world.servers))])
    return sorted(list(by_preference)[: len(world.servers) // 2 + 1])


def _inject_fault(world: World, rng: Random) -> str:
    """Inject a random fault, let the cluster run, and return the fault's victim.

    The old leader gets commands that it may never commit, and so does any new one.
    """
    fault, leader_share = rng.choice(_FAULTS)
    leader = world.leader()
    followers = [name for name, server in world.servers.items() if server is not leader]
    victim = leader.node_id if leader and rng.random() < leader_share else rng.choice(followers)

    world.network.conditions = ROUGH
    fault(world, victim, rng)
    _propose_to_leaders(world, rng, OLD_LEADER_COMMANDS)
    world.run_for(rng.uniform(*FAILOVER_S))
    _propose_to_leaders(world, rng, NEW_LEADER_COMMANDS)
    world.run_for(rng.uniform(*REPLICATION_S))
    return victim


def _propose_to_leaders(world: World, rng: Random, counts: Sequence[int]) -> None:
    for name, server in world.servers.items():
        sizes_bytes = rng.choices(COMMAND_BYTES, k=rng.choice(counts))
        if sizes_bytes and server.up and server.core.status().role is Role.LEADER:
            world.propose(*(noop_command(f"{rng.random()}".ljust(size)) for size in sizes_bytes), to=name)


def _isolate(world: World, victim: str, rng: Random) -> None:
    """Cut off a minority that includes the victim."""
    others = [name for name in world.servers if name != victim]
    minority = [victim, *rng.sample(others, rng.randrange(len(others) // 2))]
    world.partition([minority, [name for name in others if name not in minority]])


def _cut_one_way(world: World, victim: str, rng: Random) -> None:
    world.network.cut(network.one_way(victim, list(world.servers), deaf=rng.random() < 0.5), keep_in_flight=True)


def _split_votes(world: World, victim: str, _rng: Random) -> None:
    """Isolate the victim and slow the network, so that the others start elections before they hear of each other's."""
    world.network.cut(network.isolate(victim, list(world.servers)))
    world.network.conditions = SLOW


def _restart(world: World, victim: str, _rng: Random) -> None:
    world.crash(victim)
    world.restart(victim)


def _miss_entries(world: World, victim: str, rng: Random) -> None:
    """Keep the victim down while the leader gets commands, and then restart it.

    Unlike an isolated follower, it returns without a new term, so the leader stays.
    """
    world.heal()
    world.network.conditions = NORMAL
    world.crash(victim)
    for _ in range(3):
        _propose_to_leaders(world, rng, NEW_LEADER_COMMANDS)
        world.run_for(OUTAGE_S / 3)
    world.restart(victim)


def _recover(world: World) -> str:
    """End all faults, and let all servers learn of a commit. Returns the leader's name."""
    world.heal()
    world.network.conditions = NORMAL
    _commit(world, "after random faults")
    world.run_for(IDLE_S)
    return str(world.run(until=world.leader).node_id)


def _fall_far_behind(world: World, rng: Random) -> str:
    """Keep a random follower down for hundreds of entries, and then restart it. Returns its name."""
    leader = _recover(world)
    victim = rng.choice([name for name in world.servers if name != leader])

    world.crash(victim)
    for _ in range(FAR_BEHIND_ENTRIES // BURST_COMMANDS):
        if world.leader():
            world.propose(*(noop_command(f"{rng.random()}") for _ in range(BURST_COMMANDS)))
        world.run_for(REPLICATION_S[0])
    world.restart(victim)
    return victim


def _heal(world: World, _victim: str, _rng: Random) -> None:
    world.heal()


# Each fault with the probability that it hits the leader
_FAULTS: tuple[tuple[Callable[[World, str, Random], None], float], ...] = (
    *[(_isolate, 0.8)] * 4,
    *[(_split_votes, 1.0)] * 2,
    *[(_miss_entries, 0.0)] * 2,
    (_cut_one_way, 0.5),
    (_restart, 0.5),
    (_heal, 0.0),
)
