"""Every feature through each interface.

Each feature runs at a usual size and at ten times that, in turns with its baseline, and its result is checked. For each
size, it has our median time and, in parentheses, the median of ours ÷ baseline, so less than 1 is faster. results.json
also has CPU times. A command's time includes its start. Small values have 100 bytes; multi-line and binary ones, 10 kB.
aetcd has as many tasks as `RaftClient` has threads. etcd has no append or increment, so it reads and then swaps. Mixed
writes are 60% puts of 256 bytes, 15% deletes, 15% increments and 10% transactions; one in 1,000 has 256 KiB.
"""

import itertools
import statistics
import time
import traceback

from tools.benchmark.features import python, raftctl, raftlab
from tools.benchmark.features.feature import Feature, NotInstalledError, Side
from tools.benchmark.features.stores import Stores
from tools.benchmark.figures import Cell, Comparison, Measured, Times
from tools.benchmark.plan import Plan

PAIRS_MAX = 5
CELL_S = 1.0  # no further pair starts after this time


def measure(plan: Plan) -> Measured:
    measured = Measured(figures=[], raw={})
    for features in (raftctl.FEATURES, raftctl.OPERATIONS, python.BLOCKING, python.ASYNC, raftlab.FEATURES):
        with Stores(plan) as stores:
            for feature in features:
                if plan.match in feature.ours.name:
                    measured.comparisons.append(_compare(feature, stores, plan))
                    print(measured.comparisons[-1].line, flush=True)
            measured.etcd = measured.etcd or stores.etcd_version
    return measured


def _compare(feature: Feature, stores: Stores, plan: Plan, *, may_repeat: bool = True) -> Comparison:
    """An error ends only this feature. After one of aetcd, such as an election under load, it is repeated once."""
    comparison = Comparison(what=feature.ours.name, baseline=feature.baseline.name, unit=feature.unit)
    try:
        for size in plan.choose(feature.sizes, feature.sizes[:1]):
            comparison.cells.append(_cell(feature.ours, feature.baseline, stores, size, plan.choose(PAIRS_MAX, 1)))
    except NotInstalledError as error:
        comparison.absent = str(error)
    except Exception as error:  # noqa: BLE001  # aetcd has errors of its own
        traceback.print_exc()
        comparison.error = type(error).__name__
        stores.close()  # a store may have lost a node, or etcd may have another leader
        if may_repeat and type(error).__module__.startswith("aetcd"):
            return _compare(feature, stores, plan, may_repeat=False)
    return comparison


def _cell(ours: Side, baseline: Side, stores: Stores, size: int, pairs_max: int) -> Cell:
    our_runs: list[Times] = []
    baseline_runs: list[Times] = []
    turns = itertools.cycle(
        [((baseline, baseline_runs), (ours, our_runs)), ((ours, our_runs), (baseline, baseline_runs))]
    )

    end_s = time.monotonic() + CELL_S
    while not our_runs or (len(our_runs) < pairs_max and time.monotonic() < end_s):
        for side, runs in next(turns):
            runs.append(side.measure(stores, size))

    pairs = zip(our_runs, baseline_runs, strict=True)
    ratios = [Times(wall_s=one.wall_s / other.wall_s, cpu_s=one.cpu_s / other.cpu_s) for one, other in pairs]
    return Cell(size=size, ours=_median(our_runs), baseline=_median(baseline_runs), ratio=_median(ratios))


def _median(runs: list[Times]) -> Times:
    return Times(statistics.median(run.wall_s for run in runs), statistics.median(run.cpu_s for run in runs))
