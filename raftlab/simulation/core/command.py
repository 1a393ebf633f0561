"""The command `raftlab simulate --core`."""

import time
from collections import Counter
from collections.abc import Callable

import click

from raftlab.base.worker_context import worker_context
from raftlab.simulation.core.faults import CONSEQUENCES, KINDS
from raftlab.simulation.core.plan import draw
from raftlab.simulation.core.run import CoreResult, run_plan, run_seed
from raftlab.simulation.core.shrink import shrink
from raftlab.simulation.core.trace import as_text
from raftlab.verdict.printed_verdict import new_console, show_violation

LAST_EVENTS = 60  # number of trace lines printed for a failed seed
FAILURES_SHOWN = 5
LARGE_BATCH = 2000  # in a batch of this size, every kind of fault must occur


def run_seeds[T](run: Callable[[int], T], seeds: range, jobs: int) -> list[T]:
    """Run either simulator once for each seed, in `jobs` processes."""
    if jobs == 1:
        return list(map(run, seeds))
    with worker_context().Pool(jobs) as pool:
        return pool.map(run, seeds, chunksize=1)


def simulate(seeds: int, first_seed: int, jobs: int) -> None:
    """Run the Raft core with random faults. For a single seed, print every event, and minimize a failed plan."""
    began_s = time.monotonic()
    results = run_seeds(run_seed, range(first_seed, first_seed + seeds), jobs)
    failed = [result for result in results if result.failure]
    counts = sum((result.counts for result in results), Counter[str]())
    click.echo("counts of faults, operations, events and messages:")
    for kind in sorted({*KINDS, *CONSEQUENCES, *counts}):
        click.echo(f"  {kind:<24} {counts[kind]:>9,}")
    click.echo("Only the Raft core ran, without the node's storage, transport or client.")
    click.echo(f"{len(failed)} of {seeds} seeds failed in {time.monotonic() - began_s:.1f} s.")
    if seeds == 1:
        click.echo("\n".join(as_text(run_plan(draw(first_seed))[1].trace)))
    for result in failed[:FAILURES_SHOWN]:
        _explain(result, only_seed=seeds == 1)
    if len(failed) > FAILURES_SHOWN:
        click.echo(f"\nfailed seeds: {' '.join(str(result.seed) for result in failed)}")
    missing = [kind for kind in (*KINDS, *CONSEQUENCES) if not counts[kind]] if seeds >= LARGE_BATCH else []
    if missing:
        click.echo(f"\nInconclusive. Never occurred in {seeds} seeds: {', '.join(missing)}")
    if failed or missing:
        raise SystemExit(1)


def _explain(result: CoreResult, only_seed: bool) -> None:
    click.echo(f"\nseed {result.seed} FAILED: {result.failure}")
    if result.violation:
        show_violation(result.violation, "", new_console())
    plan = draw(result.seed)
    if only_seed:
        plan = shrink(plan)
        click.echo("minimized plan with the same failure:")
        click.echo("\n".join(map(str, [*plan.faults, plan.options])))
    click.echo(f"the last {LAST_EVENTS} events:")
    click.echo("\n".join(as_text(run_plan(plan)[1].trace[-LAST_EVENTS:])))
    click.echo(f"replay with: raftlab simulate --core --seeds 1 --first-seed {result.seed}")
