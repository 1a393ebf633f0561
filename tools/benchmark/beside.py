"""Throughput of this checkout ÷ that of another one, such as the last release.

Each checkout runs its own nodes and its own clients. Runs alternate between them, on new clusters in each round.
"""

import contextlib
import shutil
import statistics
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from tools.benchmark.figures import Figure
from tools.benchmark.pairs import CLIENTS, OPS, VALUE_BYTES, WARMUP_S
from tools.benchmark.plan import FOLDER, ROOT, Plan, run_json

RATIO_MIN = 0.95
SECONDS = 0.8


class Load(NamedTuple):
    op: str
    callers: int
    caller: str  # "client" has a connection of its own; "task" shares one `AsyncClient`

    def arguments(self, config_file: Path) -> list[object]:
        if self.caller == "task":
            return [Path(__file__).with_name("tasks.py"), config_file, self.op, self.callers, SECONDS]
        options = f"--op={self.op} --clients={self.callers} --connections={self.callers} --size={VALUE_BYTES}"
        times = f"--seconds={SECONDS} --warmup-s={WARMUP_S}"
        return ["-m", "client", "--config", config_file, "bench", "--json", *options.split(), *times.split()]


LOADS = [
    *(Load(op, clients, "client") for op in OPS for clients in CLIENTS),
    *(Load(op, 64, "task") for op in (*OPS, "mixed")),
]


def measure(other: Path, plan: Plan) -> list[Figure]:
    rates: dict[Load, list[tuple[float, float]]] = {load: [] for load in LOADS}
    for number in range(plan.choose(8, 1)):
        with _cluster(ROOT, "this") as this_file, _cluster(other, "other") as other_file:
            step = -1 if number % 2 else 1
            for load, pairs in rates.items():
                turns = [(ROOT, this_file), (other, other_file)][::step]
                pairs.append(tuple([_rate(load, *turn) for turn in turns][::step]))
    return [_figure(load, pairs) for load, pairs in rates.items()]


@contextlib.contextmanager
def _cluster(checkout: Path, name: str) -> Iterator[Path]:
    folder, raftctl = FOLDER / name, checkout / ".venv" / "bin" / "raftctl"
    shutil.rmtree(folder, ignore_errors=True)
    try:
        subprocess.run([raftctl, "local", "up", "--dir", folder], stdout=subprocess.DEVNULL, check=True)
        yield folder / "client.yaml"
    finally:
        subprocess.run([raftctl, "local", "down", "--dir", folder], stdout=subprocess.DEVNULL, check=False)


def _rate(load: Load, checkout: Path, config_file: Path) -> float:
    python = checkout / ".venv" / "bin" / "python"  # with -P, it does not import the code in the working directory
    run = run_json(list(map(str, [python, "-P", *load.arguments(config_file)])), 120)
    assert not run.get("errors"), run
    return run["ops_per_s"]


def _figure(load: Load, pairs: list[tuple[float, float]]) -> Figure:
    ratios = [this / other for this, other in pairs]
    this, other = map(statistics.median, zip(*pairs, strict=True))
    return Figure(
        what=f"{load.op}, {load.callers} {load.caller}{'s' * (load.callers > 1)}",
        value=statistics.median(ratios),
        at_least=RATIO_MIN,
        note=f"{this:,.0f}/s, {other:,.0f}/s; ratios {min(ratios):.2f} to {max(ratios):.2f}",
    )
