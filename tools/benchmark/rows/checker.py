"""Checker: time and memory of `raftlab verify` on a million operations.

Sixteen clients put and get 100 keys, and the history is linearizable. porcupine checks the same file.
"""

import os
import subprocess
import sys
import time

from tools.benchmark.features.feature import NotInstalledError
from tools.benchmark.features.raftlab import built_porcupine, history_file, linearizability
from tools.benchmark.figures import Figure, Measured
from tools.benchmark.plan import Plan

# Linux charges a new process with the peak memory of its parent, so a small process starts the command.
PEAK_KIB = """
import resource, subprocess, sys
subprocess.run(sys.argv[1:])
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)
"""


def measure(plan: Plan) -> Measured:
    file = history_file(plan.choose(1_000_000, 10_000), keys=100, is_stale=False)
    figures, _ = _run("raftlab", ["raftlab", "verify", file.parent])
    assert linearizability(file.parent) == "pass"
    try:
        theirs, output = _run("porcupine", [built_porcupine(), file])
    except NotInstalledError as error:
        return Measured(figures=figures, raw={}, doubts=[f"no comparison, because {error}"])
    assert b"true" in output
    return Measured(figures=figures + theirs, raw={})


def _run(name: str, command: list[str | os.PathLike[str]]) -> tuple[list[Figure], bytes]:
    """Return the time and the peak memory of a command, and its output."""
    start_s = time.perf_counter()
    done = subprocess.run([sys.executable, "-ISc", PEAK_KIB, *command], capture_output=True, check=True)
    seconds, peak_kib = time.perf_counter() - start_s, int(done.stdout.split()[-1])
    return [
        Figure(what=f"{name}: time", value=seconds, unit="s"),
        Figure(what=f"{name}: peak memory", value=peak_kib * 1024 / 1e6, unit="MB"),
    ], done.stdout
