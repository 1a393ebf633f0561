"""The machine, the versions of the software, and what other processes do."""

import os
import platform
import subprocess
import time
from importlib.metadata import version
from pathlib import Path
from typing import Any

import zmq

from tools.benchmark.plan import ROOT


def describe() -> dict[str, Any]:
    lines = Path("/proc/cpuinfo").read_text(encoding="utf-8").splitlines()
    model = next((line.partition(":")[2].strip() for line in lines if line.startswith("model name")), "unknown")
    memory_bytes = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
    return {
        "cores": os.cpu_count(),
        "processor": model,
        "memory_gib": round(memory_bytes / 2**30, 1),
        "kernel": platform.release(),
    }


def versions() -> dict[str, str]:
    return {
        "raft-zmq": version("raft-zmq"),
        "Python": f"{platform.python_version()} (built {platform.python_build()[1]}, {platform.python_compiler()})",
        "pyzmq": zmq.__version__,
        "libzmq": zmq.zmq_version(),
        "msgspec": version("msgspec"),
    }


def commit() -> str:
    """Return the commit, with "+" if files outside docs differ from it, or "" outside a Git checkout."""

    def git(*arguments: str) -> str:
        return subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, text=True, check=False).stdout.strip()

    changed = git("status", "--porcelain", "--", ":/", ":(top,exclude)docs")
    return git("rev-parse", "--short=7", "HEAD") + "+" * bool(changed)


def load_1m() -> float:
    """Return the load average of the last minute."""
    return round(os.getloadavg()[0], 2)


def wait_for_low_load(load_max: float = 0.9, timeout_s: float = 20.0) -> None:
    deadline_s = time.monotonic() + timeout_s
    while load_1m() > load_max and time.monotonic() < deadline_s:
        time.sleep(1.0)


def others_busy() -> float:
    """Return the share of CPU time that other processes use during one second."""
    before_s, before_all_s = _cpu_time()
    time.sleep(1.0)
    after_s, after_all_s = _cpu_time()
    return round((after_s - before_s) / max(1, after_all_s - before_all_s), 3)


def _cpu_time() -> tuple[int, int]:
    """Return the used and the total CPU time of the machine since it started."""
    values = [int(value) for value in Path("/proc/stat").read_text(encoding="utf-8").splitlines()[0].split()[1:9]]
    return sum(values) - values[3] - values[4], sum(values)  # without idle time and waiting for disks
