"""The scenarios for the built-in engine: the lessons, scripts and seeds for its core, and seeds for whole nodes."""

from collections.abc import Callable, Iterator
from functools import partial
from random import Random
from typing import Any

import msgspec
from msgspec.structs import replace

from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.lessons.lab import SNAPSHOT_LESSON
from raftlab.learning.lessons.verdicts import NOT_SAFETY
from raftlab.learning.safety import engine_lessons, engine_scripts, progress
from raftlab.simulation.core import scripts
from raftlab.simulation.core.faults import CoreFaults
from raftlab.simulation.core.options import Options
from raftlab.simulation.core.plan import CorePlan, draw
from raftlab.simulation.core.run import CLIENTS_S, check_linearizable
from raftlab.simulation.core.server import no_bug
from raftlab.simulation.core.world import World
from raftlab.simulation.nodes import run as nodes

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


def _scenarios() -> Iterator[tuple[str, Callable[[], object]]]:
    """Single servers come first, because they show a cause, and a cluster shows its consequence."""
    figure_2, usual = (replace(options, trailing_entries=0) for options in VARIANTS)
    for lesson in LESSONS[:SNAPSHOT_LESSON]:  # the engine changes members by joint consensus, unlike lesson 7
        scripted = [scenario for scenario in lesson.scenarios() if not scenario.seed]
        yield f"Lesson{lesson.number}", partial(engine_lessons.play, lesson.number, scripted, figure_2)
    random_runs = [scenario for scenario in LESSONS[SNAPSHOT_LESSON - 1].scenarios() if scenario.seed]
    yield "RandomPeers", partial(engine_lessons.play, SNAPSHOT_LESSON, random_runs, usual)

    yield "ReadDuringATransfer", partial(scripts.read_during_a_transfer, 1, no_bug)
    yield "EntriesOfTheNextLeader", partial(scripts.entries_of_the_next_leader, 1, no_bug)
    yield "LateRepliesAndLeases", partial(engine_scripts.late_replies_and_leases, usual)
    yield "OverwriteDuringASync", partial(engine_scripts.overwrite_during_a_sync, figure_2)
    for size in (3, 4):
        yield f"HealthyMajority{size}", partial(progress.healthy_majority, Options(servers=size, **TIMEOUTS))
    for core_seed in CORE_SEEDS:
        yield core_seed.name, partial(_run_core, core_seed)
    for seed in BARE_MAJORITY_SEEDS:
        options = replace(VARIANTS[seed % len(VARIANTS)], servers=progress.servers_for(seed // len(VARIANTS)))
        yield f"BareMajority{seed}", partial(progress.bare_majority, options, seed)
    for name, fields in NODE_PLANS.items():
        yield name, partial(_run_nodes, fields)


def _run_core(core_seed: CoreSeed) -> None:
    """Run a seed as `raftlab simulate --core` does, without its checks of efficiency. Raises ViolationError."""
    plan = core_seed.plan()
    world = World(plan.seed, plan.options)
    faults = CoreFaults(world, plan.faults)
    with progress.started(world):
        world.run_for(plan.chaos_s)
        faults.end()
        world.run_for(CLIENTS_S)
        world.stop_clients()
        check_linearizable(world)


def _run_nodes(fields: dict[str, Any]) -> None:
    """Run whole nodes, because the core's simulator has neither their storage nor their order of syncs and replies."""
    for seed in NODE_SEEDS:
        drawn = nodes.draw(seed, "light")
        plan = replace(drawn, nodes=3, settings=drawn.settings | TIMEOUTS, **fields)
        nodes.check_plan(plan, ignored=NOT_SAFETY)


SCENARIOS = dict(_scenarios())  # by name; each returns if the engine passes
