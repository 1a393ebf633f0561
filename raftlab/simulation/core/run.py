"""Run one seed: inject faults, clear them, wait for the servers to converge, and check the client history."""

import traceback
from collections import Counter
from functools import partial

import msgspec

from raft_zmq.errors import InvariantError
from raftlab.base.rules import LINEARIZABILITY
from raftlab.simulation.core.checker import ViolationError
from raftlab.simulation.core.failure import explain
from raftlab.simulation.core.faults import CoreFaults
from raftlab.simulation.core.plan import CorePlan, draw
from raftlab.simulation.core.server import Inject, Server, no_bug
from raftlab.simulation.core.simulation import UndecidedError
from raftlab.simulation.core.trace import utc
from raftlab.simulation.core.volume_snapshots import VolumeSnapshots
from raftlab.simulation.core.world import World, noop_command
from raftlab.verdict.explaining.finding_text import not_linearizable
from raftlab.verdict.linearizability import SearchOutcome, check_history
from raftlab.verdict.linearizability.check import STEPS_MAX
from raftlab.verdict.verdict import Violation

AGREEMENT_S_MAX = 10.0  # time allowed to converge after the clients stop: 20 maximum election timeouts …
AGREEMENT_SYNCS_MAX = 160  # … plus the time of this many syncs, as some runs send and sync one entry at a time
ELECTION_SYNCS_MAX = 10  # the same for an election
STABLE_S = 2.0  # the leader must then stay in place for this long (rule 27 in docs/develop/raft.md)
CLIENTS_S = 1.5  # how long clients continue after the faults, while the last delayed messages arrive


class CoreResult(msgspec.Struct):
    """The result of a seed. `failure` is "" if the run passed; `violation` explains a violated rule."""

    seed: int
    counts: Counter[str]  # as in `World`
    failure: str = ""
    violation: Violation | None = None


def run_seed(seed: int) -> CoreResult:
    return run_plan(draw(seed))[0]


def run_plan(plan: CorePlan, inject: Inject = no_bug) -> tuple[CoreResult, World]:
    """Run a plan to completion or to its first failure. Also returns the world, for inspection."""
    world = World(plan.seed, plan.options, inject=inject)
    result = CoreResult(plan.seed, world.counts)
    try:
        _run(plan, world)
    except Exception as error:  # noqa: BLE001 - any exception in the core fails the run
        if isinstance(error, ViolationError):
            result.violation = explain(error.violation, world)
        if isinstance(error, InvariantError):
            result.failure = f"InvariantError: {error}"
        else:
            frame = traceback.extract_tb(error.__traceback__)[-1]
            where = f"{frame.filename.rsplit('/', 1)[-1]}:{frame.lineno} in {frame.name}"
            result.failure = f"{type(error).__name__}: {error} at {where}"
    world.counts["entry_committed"] = world.checker.seen.commit_index
    return result, world


def _run(plan: CorePlan, world: World) -> None:
    faults = CoreFaults(world, plan.faults)
    world.start()
    backups = VolumeSnapshots(world, plan.chaos_s + CLIENTS_S)
    world.run_for(plan.chaos_s)
    world.note("world", "heals")
    faults.end()
    world.run_for(CLIENTS_S)
    world.stop_clients(_agreement_s_max(world))
    world.run(until=world.agreed, limit_s=_agreement_s_max(world))
    _leader_stays(world)
    _works_without_a_minority(world, faults)
    world.run(until=world.agreed, limit_s=_agreement_s_max(world))
    _equal_states(world)
    final_reads(world)
    check_linearizable(world)
    if plan.restores_disks:
        backups.restore(faults, _agreement_s_max(world))


def _agreement_s_max(world: World, syncs: int = AGREEMENT_SYNCS_MAX) -> float:
    """Return how long the servers may take to agree, allowing for this many syncs.

    Without pre-votes, candidates that cannot win delay those that can.
    """
    seconds = AGREEMENT_S_MAX if world.options.pre_vote else 3 * AGREEMENT_S_MAX
    return seconds + syncs * world.options.sync_s[1]


def _leader_stays(world: World) -> None:
    leader: Server = world.run(until=world.leader)
    term = leader.core.status().term
    world.run_for(STABLE_S)
    if not world.options.check_quorum:
        return  # without check-quorum, a removed server can disrupt the leader (thesis 4.2.3)
    if world.leader() is not leader or leader.core.status().term != term:
        raise InvariantError(f"{leader.node_id} lost its leadership of term {term} in a healthy cluster")


def _works_without_a_minority(world: World, faults: CoreFaults) -> None:
    """Kill a minority of the voters. The rest must keep committing, even if an operator tries to remove one of them."""
    limit_s = _agreement_s_max(world)
    world.run(until=world.agreed, limit_s=limit_s)  # no change is in progress, so that any minority may fail
    faults.fail_minority()
    leader = world.run(until=world.leader, limit_s=_agreement_s_max(world, ELECTION_SYNCS_MAX))
    membership = leader.core.status().membership
    world.change([member for member in membership.voters if member.node_id != leader.node_id], membership.learners)
    world.run_for(STABLE_S)
    committed = world.checker.seen.commit_index

    def a_commit_after_the_failure() -> bool:
        return world.checker.seen.commit_index > committed

    world.run(until=world.leader, limit_s=limit_s)
    world.propose(noop_command("after the failure"))
    world.run(until=a_commit_after_the_failure, limit_s=limit_s)
    _repeats_no_entries(world)
    faults.end()


def _repeats_no_entries(world: World) -> None:
    """Check that an unresponsive server is sent each entry only once, even by a new leader."""
    world.run_for(STABLE_S)
    log = world.run(until=world.leader).core.log
    sent_before, last_before = world.network.sent_entries.copy(), log.last_index
    world.run_for(STABLE_S)
    new = log.last_index - last_before
    for node_id, sent in (world.network.sent_entries - sent_before).items():
        if not world.servers[node_id].up and sent > new + 1:
            raise InvariantError(f"the leader sent {sent} entries to {node_id}, which is down; only {new} are new")


def final_reads(world: World) -> None:
    """Read every key at the end, so that the history shows lost writes."""
    for key in ["c0", *(f"k{number}" for number in range(world.options.keys))]:
        client = world.clients[0]
        leader = world.run(until=world.leader, limit_s=_agreement_s_max(world))
        client.read(key, leader.node_id)
        world.run(until=partial(getattr, client, "idle"), limit_s=_agreement_s_max(world))
        if client.history[-1].result != "ok":
            raise InvariantError(f"no response to a read of {key} in a healthy cluster")


def _equal_states(world: World) -> None:
    members = world.run(until=world.leader).core.status().membership.node_ids()
    if len({b"".join(world.servers[node_id].replica.snapshot()) for node_id in members}) > 1:
        raise InvariantError("the members applied the same entries, but their states differ")


def check_linearizable(world: World, steps_max: int = STEPS_MAX) -> None:
    """Raise InvariantError if a key's history is not linearizable, or if the check needs too many steps."""
    for verdict in check_history((each for client in world.clients for each in client.history), steps_max):
        if verdict.explanation is not None:
            violation = not_linearizable(verdict.explanation, lambda moment_ns: utc(moment_ns / 1e9))
            raise ViolationError(LINEARIZABILITY, violation)
        if verdict.outcome is not SearchOutcome.LINEARIZABLE:
            raise UndecidedError(f"the history of {verdict.key} is undecided after {verdict.steps} steps")
