"""Generate a run's plan from its seed: the cluster options and the faults.

Each seed enables only some kinds of faults, so some runs repeat a few kinds while others mix many.
"""

import random

import msgspec

from raftlab.simulation.core.faults import ADDRESSES, ALL, DISKS, MEMBERSHIP, NETWORK, PROCESSES, PlannedFault
from raftlab.simulation.core.network import Conditions
from raftlab.simulation.core.options import Options

CHAOS_S = (3.0, 7.0)  # minimum and maximum duration of the fault injection phase
VOTERS_MAX = 7
MOVES = 0.3  # fraction of runs in which addresses change
BREAKS_LEASES = {"clock_jump", "clock_freeze"}  # leases require bounded clock drift (thesis 6.4.1)

# The first two entries allow all kinds of faults. The others combine kinds that affect the same part of the code.
FOCUSES = (
    ALL,
    ALL,
    f"{NETWORK} crash",
    f"{DISKS} {PROCESSES} snapshot",
    f"{MEMBERSHIP} {NETWORK} wipe transfer",
    "wipe old_copy crash",
)

FAST_SYNCS_S = ((0.0, 0.0), (0.0, 0.002), (0.001, 0.01))
SLOW_SYNCS_S = ((0.25, 0.25), (1.0, 1.0), (0.05, 0.8))
BROADCAST_INTERVALS_S = (0.0, 0.01, 0.05)


class CorePlan(msgspec.Struct, frozen=True):
    """Everything that determines a run."""

    seed: int
    options: Options
    faults: tuple[PlannedFault, ...]
    chaos_s: float
    restores_disks: bool = False  # at the end, from copies of different ages, which rewrites the run's history


def draw(seed: int) -> CorePlan:
    """Generate the plan for a seed. The result depends only on this file and the list of faults."""
    rng = random.Random(f"{seed}/plan")
    interval_s = random.Random(f"{seed}/broadcasts").choice(BROADCAST_INTERVALS_S)
    options = msgspec.structs.replace(_draw_options(rng), broadcast_interval_s=interval_s)
    chaos_s = rng.uniform(*CHAOS_S)
    kinds = _draw_kinds(rng, options)
    faults = [_draw_fault(rng, kinds, chaos_s) for _ in range(rng.randint(8, 40))]
    faults.append(_draw_fault(rng, ["crash"], chaos_s))  # always possible, so that every run has a fault
    faults += _draw_moves(random.Random(f"{seed}/addresses"), chaos_s)
    if not options.established:
        faults.append(_draw_fault(rng, ["late_start"], 0.0))
    return CorePlan(seed, options, tuple(sorted(faults, key=lambda fault: fault.at_s)), chaos_s, restores_disks=True)


def _draw_kinds(rng: random.Random, options: Options) -> list[str]:
    """Choose the kinds of faults. Membership changes are all or nothing, because they build on each other."""
    membership = rng.random() < 0.5
    focus = rng.choice(FOCUSES).split()
    kinds = [kind for kind in focus if (membership if kind in MEMBERSHIP.split() else rng.random() < 0.5)]
    if options.lease_reads:
        kinds = [kind for kind in kinds if kind not in BREAKS_LEASES]
    return kinds or ["crash"]


def _draw_moves(rng: random.Random, chaos_s: float) -> list[PlannedFault]:
    """Generate address changes for some of the runs."""
    number = rng.randint(1, 4) if rng.random() < MOVES else 0
    return [_draw_fault(rng, ADDRESSES.split(), chaos_s) for _ in range(number)]


def _draw_fault(rng: random.Random, kinds: list[str], chaos_s: float) -> PlannedFault:
    seconds = rng.choice([0.05, 0.3, 1.0, 2.5]) * rng.uniform(0.5, 1.5)
    return PlannedFault(rng.uniform(0.0, chaos_s), rng.choice(kinds), seconds, rng.getrandbits(32))


def _draw_options(rng: random.Random) -> Options:
    lease_reads = rng.random() < 0.25
    servers = rng.choice([1, 1, 2, 3, 3, 3, 3, 4, 5, 5])
    options = Options(
        servers=servers,
        grow_to=rng.choice([0, 0, min(servers + 2, VOTERS_MAX), min(servers + 4, VOTERS_MAX)]),
        established=rng.random() < 0.5,
        overlap=rng.random() < 0.4,
        sync_s=rng.choice([*FAST_SYNCS_S] * 3 + [*SLOW_SYNCS_S]),
        conditions=Conditions(
            loss=rng.choice([0.0, 0.0, 0.01, 0.05]),
            duplication=rng.choice([0.0, 0.0, 0.02]),
            delay_s_max=rng.choice([0.002, 0.005, 0.02]),
            straggler=rng.choice([0.0, 0.01, 0.05, 0.2]),
            straggler_s=rng.choice([0.05, 0.3, 1.0]),
        ),
        drift_max=rng.choice([0.0, 0.02]) if lease_reads else rng.choice([0.0, 0.02, 0.2]),
        snapshot_entries=rng.choice([0, 5, 20, 50]),
        snapshot_s=rng.choice([0.001, 0.02, 0.3]),
        keep_snapshots_open=rng.random() < 0.5,
        chunk_bytes=rng.choice([60, 200, 1000, 10_000]),
        clients=rng.randint(2, 4),
        keys=rng.randint(1, 4),
        think_s=rng.choice([0.01, 0.03, 0.1, 0.5]),
        session_ttl_ms=rng.choice([1_000, 60_000]),
        clock_interval_s=rng.choice([0.0, 0.2, 0.5]),
        pre_vote=rng.random() < 0.75,
        check_quorum=lease_reads or rng.random() < 0.7,
        lease_reads=lease_reads,
        append_bytes_max=rng.choice([50, 300, 1 << 20]),
        inflight_messages_max=rng.choice([1, 2, 8, 64]),
        inflight_bytes_max=rng.choice([100, 1000, 16 << 20]),
        uncommitted_bytes_max=rng.choice([500, 64 << 20, 64 << 20]),
        trailing_entries=rng.choice([0, 1, 5, 20, 100]),
    )
    # Without pre-votes, each candidate that cannot win delays the others by several syncs.
    return msgspec.structs.replace(options, pre_vote=options.pre_vote or options.sync_s in SLOW_SYNCS_S)
