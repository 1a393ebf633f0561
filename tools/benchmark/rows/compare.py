"""Comparison with etcd: separate clients, with one connection each.

Both clusters have three nodes and share a disk. Runs alternate between them, with 256-byte values: `client bench`
drives ours, and h2load, which uses less CPU, drives etcd. Each client has one request in flight. The clients share the
nodes' cores. Results are ours ÷ etcd, the median over three pairs of runs.
"""

from contextlib import ExitStack
from typing import Any

import msgspec

from client.bench import Load
from tools.benchmark.etcd import missing, running_etcd
from tools.benchmark.figures import Measured
from tools.benchmark.load import bench_command
from tools.benchmark.pairs import measure_cells, throughput
from tools.benchmark.plan import Plan, run_json

AT_LEAST = {"write": {1: 1.25, 16: 2.25, 64: 2.5, 256: 2.5}, "read": {1: 1.0, 16: 1.5, 64: 1.5, 256: 2.0}}  # by clients


def measure(plan: Plan) -> Measured:
    absent = missing("etcd", "h2load")
    with plan.cluster() as cluster, ExitStack() as stack:
        etcd = None if absent else stack.enter_context(running_etcd())

        def ours(load: Load) -> dict[str, Any]:
            options = msgspec.structs.asdict(load) | {"connections": load.clients}
            return run_json(bench_command(cluster.config_file, **options), load.seconds + 120)

        cells = measure_cells(ours, etcd.load if etcd else None, plan.choose(3, 1), plan.choose(1.5, 1.0))
    return Measured(
        figures=[throughput(cell, "client", AT_LEAST[cell["op"]][cell["clients"]]) for cell in cells],
        raw={"compare": {"cells": cells, "etcd": etcd.version}} if etcd else {"alone": cells},
        etcd=etcd.version if etcd else "",
        doubts=[f"no comparison, because {reason}" for reason in absent],
    )
