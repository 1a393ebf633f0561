"""Measure this project and etcd in pairs of runs, so that a change in the machine's speed affects both."""

import itertools
import statistics
from collections.abc import Callable
from typing import Any

from client.bench import Load
from raft_zmq.errors import RaftLabError
from tools.benchmark.figures import Figure

CLIENTS = (1, 16, 64, 256)
OPS = ("write", "read")
VALUE_BYTES = 256
WARMUP_S = 0.3
_FIGURES = ("ops_per_s", "p50_ms", "p99_ms")

Run = Callable[[Load], dict[str, Any]]  # returns the fields of `client bench`


def measure_cells(ours: Run, etcd: Run | None, rounds: int, seconds: float) -> list[dict[str, Any]]:
    """Return the medians of each side, and of their ratios, for each operation and number of clients."""
    sides = {"ours": ours, **({"etcd": etcd} if etcd else {})}
    runs: dict[tuple[str, int, str], list[dict[str, Any]]] = {}
    for number, op, clients in itertools.product(range(rounds), OPS, CLIENTS):
        load = Load(op=op, clients=clients, size=VALUE_BYTES, seconds=seconds, warmup_s=WARMUP_S, timeout_s=10.0)
        for side in sorted(sides, reverse=number % 2 == 1):
            run = sides[side](load)
            if not run["ops"]:
                raise RaftLabError(
                    f"{side}: no {op} by {clients} clients completed in {seconds} s; the machine is too busy"
                )
            runs.setdefault((op, clients, side), []).append(run)
    return [
        {"op": op, "clients": clients, **_medians({side: runs[op, clients, side] for side in sides})}
        for op, clients in itertools.product(OPS, CLIENTS)
    ]


def _medians(runs: dict[str, list[dict[str, Any]]]) -> dict[str, dict[str, float]]:
    medians = {
        side: {name: statistics.median(run[name] for run in found) for name in _FIGURES}
        | {"errors": sum(run["errors"] + run["unknown"] for run in found)}
        for side, found in runs.items()
    }
    if "etcd" in runs:
        pairs = list(zip(runs["ours"], runs["etcd"], strict=True))
        medians["ratio"] = {
            name: statistics.median(ours[name] / etcd[name] for ours, etcd in pairs) for name in _FIGURES
        }
    return medians


def throughput(cell: dict[str, Any], noun: str, at_least: float | None) -> Figure:
    """The ratio of a cell, or our own speed if etcd was not measured. `noun` is what `clients` counts."""
    what = f"{cell['op']}s/s, {cell['clients']} {noun}{'s' * (cell['clients'] > 1)}"
    note = "; ".join(
        f"{side} {found['ops_per_s']:,.0f}/s, p50 {found['p50_ms']:.2f} ms, p99 {found['p99_ms']:.1f} ms"
        + (f", {found['errors']} errors" if found["errors"] else "")
        for side in ("ours", "etcd")
        if (found := cell.get(side))
    )
    if "ratio" not in cell:
        return Figure(what=what, value=cell["ours"]["ops_per_s"], note=note)
    return Figure(what=what, value=cell["ratio"]["ops_per_s"], at_least=at_least, note=note)
