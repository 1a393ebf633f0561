"""Backup of 1,000,000 keys under load.

Values are 100 bytes. Eight clients read and write, first during the backup and then for the same duration without one.
Memory is reported for the node that uses the most.
"""

import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager

from tools.benchmark.cluster import Cluster, resident_bytes
from tools.benchmark.figures import Figure, Measured
from tools.benchmark.load import fill
from tools.benchmark.plan import Plan

KEYS = 1_000_000
VALUE_BYTES = 100
PAUSE_MAX_S = 0.5  # more than without a backup
BACKUP_S = 600.0


def measure(plan: Plan) -> Measured:
    keys, rounds = plan.choose(KEYS, 10_000), plan.choose(3, 1)
    times_s, memory, with_backup_s, without_s = [], [], [], []
    with plan.cluster() as cluster:
        fill(cluster.config_file, keys, VALUE_BYTES)
        cluster.wait_until_level()
        before = _largest(cluster)
        file = cluster.directory / "data.backup"
        command = [sys.executable, "-m", "raft_zmq.cli.ctl", f"--config={cluster.config_file}", "backup", str(file)]
        for _ in range(rounds):
            with _highest_memory(cluster) as highest, cluster.workload() as load:
                start_s = time.monotonic()
                saved = subprocess.run(command, capture_output=True, text=True, timeout=BACKUP_S)
                assert saved.returncode == 0, saved.stderr
                times_s.append(time.monotonic() - start_s)
                load.wait_for_operations()
            with_backup_s.append(load.longest_silence_s())
            memory.append(max(highest))
            with cluster.workload() as load:
                time.sleep(times_s[-1])
                load.wait_for_operations()
            without_s.append(load.longest_silence_s())
        size_bytes = file.stat().st_size
    raw = {"times_s": times_s, "memory": memory, "with_backup_s": with_backup_s, "without_s": without_s}
    figures = [
        Figure(what=f"duration, median of {rounds}", value=statistics.median(times_s), unit="s"),
        Figure(what="file size", value=size_bytes / 1e6, unit="MB"),
        Figure(
            what="peak memory of one node", value=max(memory) / 1e6, unit="MB", note=f"{before / 1e6:.0f} MB before"
        ),
        Figure(what="longest time without an acknowledged write, no backup", value=max(without_s), unit="s"),
        Figure(
            what="longest time without an acknowledged write, during the backup",
            value=max(with_backup_s),
            unit="s",
            at_most=round(max(without_s) + PAUSE_MAX_S, 2),
        ),
    ]
    return Measured(figures=figures, raw=raw)


def _largest(cluster: Cluster) -> int:
    return max(resident_bytes(cluster.pid(name)) for name in cluster.names)


@contextmanager
def _highest_memory(cluster: Cluster) -> Iterator[list[int]]:
    """Collect the memory of the largest node during a `with` block."""
    found, ended = [_largest(cluster)], threading.Event()

    def watch() -> None:
        while not ended.wait(0.1):
            found.append(_largest(cluster))

    thread = threading.Thread(target=watch)
    thread.start()
    try:
        yield found
    finally:
        ended.set()
        thread.join()
