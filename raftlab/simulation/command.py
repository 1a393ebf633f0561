"""The command `raftlab simulate`."""

import time
from collections import Counter

import click

from raft_zmq.wrapping import wrap_lines
from raftlab.simulation.core import command as core_command
from raftlab.simulation.core.trace import as_text
from raftlab.simulation.nodes.faults import KINDS
from raftlab.simulation.nodes.minority import LASTING_KINDS
from raftlab.simulation.nodes.run import NodesResult, draw, run_plan, run_seed
from raftlab.simulation.nodes.situations import SITUATIONS

LAST_EVENTS = 40  # printed for a failed seed
FAILURES_SHOWN = 3
LARGE_BATCH = 500  # in a batch of this size, every fault and situation must occur
COLUMNS = 80


@click.command()
@click.option("--seeds", type=click.IntRange(min=1), default=200, help="Number of seeds.")
@click.option("--first-seed", type=int, default=1, help="First seed.")
@click.option("--jobs", type=click.IntRange(min=1), default=2, help="Number of worker processes.")
@click.option("--core", is_flag=True, help="Simulate only the Raft core, and check its rules after every step.")
def simulate(seeds: int, first_seed: int, jobs: int, core: bool) -> None:
    """Run simulated clusters with random faults.

    Real nodes and clients run on simulated clocks, disks and networks, so a given seed always produces the same run.
    The command prints how often each fault and situation occurred, and how to replay a failed seed. With `--seeds 1`,
    it prints every event.

    Exits with code 1 if a seed failed, or if a fault or situation never occurred in a batch of at least 500 seeds
    (2,000 with --core).
    """
    if core:
        core_command.simulate(seeds, first_seed, jobs)
        return

    began_s = time.monotonic()
    all_seeds = range(first_seed, first_seed + seeds)
    results = _replay(first_seed) if seeds == 1 else core_command.run_seeds(run_seed, all_seeds, jobs)
    missing = _show_counts(sum((result.counts for result in results), Counter[str]()))

    failed = [result for result in results if result.failure]
    for result in failed[:FAILURES_SHOWN]:
        _explain(result, shows_events=seeds > 1)
    if len(failed) > FAILURES_SHOWN:
        click.echo(wrap_lines(f"\nFailed seeds: {' '.join(str(result.seed) for result in failed)}", COLUMNS))

    simulated_s = sum(result.simulated_s for result in results)
    real_s = time.monotonic() - began_s
    click.echo("\nReal nodes and clients ran on simulated clocks, disks and networks.")
    click.echo(f"{len(failed)} of {seeds} seeds failed. {simulated_s:,.0f} simulated seconds took {real_s:.1f} s.")

    is_inconclusive = bool(missing) and seeds >= LARGE_BATCH
    if is_inconclusive:
        click.echo(wrap_lines(f"Inconclusive. Never occurred: {'; '.join(missing)}.", COLUMNS))
    if failed or is_inconclusive:
        raise SystemExit(1)


def _replay(seed: int) -> list[NodesResult]:
    plan = draw(seed)
    result, trace = run_plan(plan)
    click.echo("\n".join([str(plan), *as_text(trace), ""]))
    return [result]


def _show_counts(counts: Counter[str]) -> list[str]:
    """Print the counts, and return the faults and situations that never occurred."""
    tables = {
        "Faults": {kind: counts[f"fault {kind}"] for kind in KINDS},
        "Lasting faults of a minority": {kind: counts[f"fault {kind}"] for kind in LASTING_KINDS},
        "Situations": {situation: counts[situation] for situation in SITUATIONS},
    }

    for title, table in tables.items():
        click.echo(f"{title}:")
        for name, count in table.items():
            shown = f"{count:,}" if count else "never"
            click.echo(f"  {name:<56} {shown:>9}")
    return [name for table in tables.values() for name, count in table.items() if not count]


def _explain(result: NodesResult, shows_events: bool) -> None:
    if shows_events:
        click.echo(f"\nLast events for seed {result.seed}:")
        _, trace = run_plan(draw(result.seed))
        click.echo("\n".join(as_text(trace[-LAST_EVENTS:])))

    click.echo(f"\nSeed {result.seed} FAILED:")
    click.echo(wrap_lines(result.failure, COLUMNS))
    click.echo(f"Replay it with: raftlab simulate --seeds 1 --first-seed {result.seed}")
