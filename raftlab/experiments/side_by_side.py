"""Run experiments in parallel, each with its own process and cluster."""

import os
import shlex
import subprocess
import sys

import msgspec

from raftlab.experiments.summary import Row

JOBS_MAX = 4  # the clusters share one disk


def possible_jobs(cores: int) -> int:
    """How many experiments fit on the idle cores if each needs `cores`. A starved server would miss deadlines."""
    available = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    return max(1, min(JOBS_MAX, round(available - os.getloadavg()[0]) // cores)) if cores else 1


def run_apart(name: str, command: str) -> tuple[Row, str]:
    """Run one experiment in a `raftlab` subprocess. Returns its result and output."""
    words = [sys.executable, "-P", "-m", "raftlab.cli", *shlex.split(command)[1:], "--json"]
    done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    try:
        found = msgspec.json.decode(done.stdout)
    except msgspec.DecodeError:
        return Row(name, "inconclusive", f"The lab exited with code {done.returncode}."), done.stderr
    rows = [Row(**row) for row in found["experiments"]]
    return rows[0] if rows else Row(name, "inconclusive", found["error"]), done.stderr
