"""Watched disks: the overhead of intercepting each sync.

One cluster runs with its syncs intercepted (watched), as in `power-failure`, and one without, as in `leader-killed`.
Runs alternate between them, with 256-byte writes. Each ratio is the median over all pairs of runs. At each sync,
the lab compares the whole file with its copy, so the overhead grows with the file.
"""

import shutil
import statistics
from contextlib import ExitStack
from pathlib import Path

from raftlab.clusters.processes import DATA
from raftlab.experiments.our_nodes.local import Local
from raftlab.experiments.plan import catalog
from tools.benchmark.figures import Figure, Measured
from tools.benchmark.load import bench_command
from tools.benchmark.plan import FOLDER, Plan, run_json

AT_LEAST = 0.8  # of the operations without watched disks
CLIENTS = (1, 8, 64)
WITH, WITHOUT = "power-failure", "leader-killed"


def measure(plan: Plan) -> Measured:
    rounds, seconds = plan.choose(4, 1), plan.choose(2.0, 1.0)
    with ExitStack() as clusters:
        files = {name: _start(name, clusters) for name in (WITH, WITHOUT)}
        found: dict[int, list[dict[str, float]]] = {clients: [] for clients in CLIENTS}
        for number in range(rounds):
            for clients, pairs in found.items():
                turns = sorted(files, reverse=bool(number % 2))
                pairs.append({name: _writes_per_s(files[name], clients, seconds) for name in turns})
    return Measured(
        figures=[_figure(clients, pairs) for clients, pairs in found.items()],
        raw={str(clients): pairs for clients, pairs in found.items()},
    )


def _start(experiment: str, clusters: ExitStack) -> Path:
    """Start the nodes of this experiment. Returns the configuration for their clients."""
    folder = FOLDER / experiment
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    clusters.enter_context(Local()).prepare(catalog.read(catalog.find(experiment)), 1, folder)
    return folder / DATA / "client.yaml"


def _writes_per_s(config_file: Path, clients: int, seconds: float) -> float:
    command = bench_command(config_file, op="write", clients=clients, size=256, seconds=seconds)
    writes_per_s: float = run_json(command, seconds + 120)["ops_per_s"]
    return writes_per_s


def _figure(clients: int, pairs: list[dict[str, float]]) -> Figure:
    ratios = [pair[WITH] / pair[WITHOUT] for pair in pairs]
    with_watch, without = (statistics.median(pair[name] for pair in pairs) for name in (WITH, WITHOUT))
    return Figure(
        what=f"writes/s, {clients} {'client' if clients == 1 else 'clients'}, watched ÷ not watched",
        value=statistics.median(ratios),
        at_least=AT_LEAST,
        note=f"{with_watch:,.0f}/s, {without:,.0f}/s; ratios {min(ratios):.2f} to {max(ratios):.2f}",
    )
