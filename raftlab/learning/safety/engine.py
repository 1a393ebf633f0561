"""The scenarios for the built-in engine: scripts and seeds for its core, and seeds for its node and storage."""

from collections.abc import Callable, Iterator
from functools import partial
from random import Random
from typing import Any

import msgspec
from msgspec.structs import replace

from raft_zmq.core.raft import Raft
from raftlab.learning.safety import figure_2, progress
from raftlab.learning.safety.scenario import (
    NOT_SAFETY,
    NotReachedError,
    SafetyScenario,
    crashed,
    guarded,
    name_of,
    with_details,
)
from raftlab.simulation.core import scripts
from raftlab.simulation.core.checker import ViolationError
from raftlab.simulation.core.failure import explain
from raftlab.simulation.core.faults import CoreFaults
from raftlab.simulation.core.options import Options
from raftlab.simulation.core.plan import CorePlan, draw
from raftlab.simulation.core.run import CLIENTS_S, check_linearizable
from raftlab.simulation.core.server import no_bug
from raftlab.simulation.core.world import World
from raftlab.simulation.nodes import run as nodes

NOT_TESTED = "Most combinations of faults, because only a few seeds ran. `raftlab simulate` runs hundreds."

# The scenarios are written for these timeouts, whatever the engine's defaults are.
TIMEOUTS: dict[str, Any] = {
    "election_timeout_s_min": 0.25,
    "election_timeout_s_max": 0.5,
    "heartbeat_interval_s": 0.075,
}
# Pre-votes and check-quorum hide many bugs in the rules of Figure 2, but have their own.
VARIANTS = (Options(pre_vote=False, check_quorum=False, **TIMEOUTS), Options(**TIMEOUTS))

BUSY: dict[str, Any] = {"clients": 6, "think_s": 0.01}
NO_CHECK_QUORUM: dict[str, Any] = {"check_quorum": False, "lease_reads": False}  # an isolated leader keeps appending


class CoreSeed(msgspec.Struct, frozen=True):
    """A seed of `raftlab simulate --core`. Its options and kinds of faults focus it on what no script covers."""

    name: str
    seed: int
    options: dict[str, Any] = {}
    faults: tuple[str, ...] = ()

    def plan(self) -> CorePlan:
        plan = draw(self.seed)
        rng = Random(self.seed)
        faults = (replace(fault, kind=rng.choice(self.faults or [fault.kind])) for fault in plan.faults)
        return replace(plan, options=replace(plan.options, **self.options, **TIMEOUTS), faults=tuple(faults))


CORE_SEEDS = (
    CoreSeed("MixedFaults1", 1),
    CoreSeed("MixedFaults2", 2),
    CoreSeed(
        "SingleServer", 1, {"servers": 1, "grow_to": 0, "overlap": True, "sync_s": (0.001, 0.02), **BUSY}, ("crash",)
    ),
    CoreSeed("OverwrittenMembership", 9, NO_CHECK_QUORUM, ("add_learner", "demote", "lonely_leader", "split")),
    CoreSeed("LostDisks", 6, {"servers": 1, "grow_to": 3, "established": False}, ("wipe", "crash")),
)
NODE_PLANS: dict[str, dict[str, Any]] = {  # by scenario: the fields that differ from the seed's plan
    "NodesWithFailedSyncs": {"faults": ("failed_sync",)},
    "NodesWithIsolatedLeaders": {"faults": ("isolate_leaders",)},
    # For reads at a new leader. Many transfers are needed, because a follower with a long backlog gets none.
    "NodesWithSlowApply": {"faults": ("transfer",), "fault_interval_s": 0.05, "slow_followers": True},
}
NODE_SEEDS = (1, 5)  # one seed in five has no read that would show a new leader's backlog
BARE_MAJORITY_SEEDS = range(4, 10)  # each variant with three servers, twice, and with five


def scenarios() -> Iterator[SafetyScenario]:
    for scenario in _unguarded():
        yield SafetyScenario(scenario.name, partial(_run_engine, scenario.run))


def _unguarded() -> Iterator[SafetyScenario]:
    for script in (*figure_2.SCRIPTS, figure_2.snapshot_from_the_leader, figure_2.late_replies_and_leases):
        yield SafetyScenario(name_of(script), partial(_play, script))
    for function in (scripts.read_during_a_transfer, scripts.entries_of_the_next_leader):
        yield SafetyScenario(name_of(function), partial(function, 1, no_bug))
    for size in (3, 4):
        options = Options(servers=size, **TIMEOUTS)
        yield SafetyScenario(f"HealthyMajority{size}", partial(progress.healthy_majority, Raft, options, NOT_SAFETY))
    for core_seed in CORE_SEEDS:
        yield SafetyScenario(core_seed.name, partial(_run_core, core_seed.plan()))
    for name, fields in NODE_PLANS.items():
        yield SafetyScenario(name, partial(_run_nodes, fields))
    for seed in BARE_MAJORITY_SEEDS:
        options = replace(VARIANTS[seed % len(VARIANTS)], servers=progress.servers_for(seed // len(VARIANTS)))
        yield SafetyScenario(f"BareMajority{seed}", partial(progress.bare_majority, Raft, options, NOT_SAFETY, seed))


def _run_engine(run: Callable[[], object]) -> None:
    try:
        guarded(run)
    except ViolationError, NotReachedError:
        raise
    except Exception as error:  # noqa: BLE001 - the user may have edited the engine
        raise crashed(error) from None


def _play(script: Callable[[figure_2.ScriptStage], None]) -> None:
    for options in VARIANTS:
        figure_2.ScriptStage(Raft, options, NOT_SAFETY).play(script)


def _run_core(plan: CorePlan) -> None:
    """Run a plan as `raftlab simulate --core` does, without its checks of efficiency. Raises ViolationError."""
    world = World(plan.seed, plan.options)
    world.checker.ignored = NOT_SAFETY
    faults = CoreFaults(world, plan.faults)
    try:
        world.start()
        world.run_for(plan.chaos_s)
        faults.end()
        world.run_for(CLIENTS_S)
        world.stop_clients()
        check_linearizable(world)
    except ViolationError as error:
        raise with_details(error, why=explain(error.violation, world).why) from None


def _run_nodes(fields: dict[str, Any]) -> None:
    """Run whole nodes, because the core's simulator has neither their storage nor their order of syncs and replies."""
    for seed in NODE_SEEDS:
        drawn = nodes.draw(seed, "light")
        plan = replace(drawn, nodes=3, settings=drawn.settings | TIMEOUTS, **fields)
        nodes.check_plan(plan, ignored=NOT_SAFETY)
