"""A feature with its baseline, and the clock that times both."""

import contextlib
import resource
import shutil
import time
from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from tests.support.waiting import wait_until
from tools.benchmark.figures import Times

if TYPE_CHECKING:
    from tools.benchmark.features.stores import Stores

IDLE_CORES_MAX = 0.25
IDLE_S = 0.02


class NotInstalledError(Exception):
    """A side of a comparison needs a program that this machine lacks."""


class Side(NamedTuple):
    name: str
    measure: Callable[[Stores, int], Times]  # for a size


class Feature(NamedTuple):
    ours: Side
    baseline: Side
    sizes: Sequence[int]
    unit: str  # what a size counts


def tenfold(usual: int) -> tuple[int, int]:
    return usual, 10 * usual


def require(*programs: str) -> None:
    for name in programs:
        if not shutil.which(name):
            raise NotInstalledError(f"{name} is not on PATH")


@contextlib.contextmanager
def timed(servers: Sequence[int] = ()) -> Iterator[Times]:
    """Time a `with` block. Its CPU time is that of this process, of the children that end in it, and of the servers."""
    if servers:  # followers may still be applying the preparation
        wait_until(lambda: _are_idle(servers), "idle servers")

    times = Times(wall_s=-time.perf_counter(), cpu_s=-_client_cpu_s() - cpu_s(servers))
    yield times
    times.wall_s += time.perf_counter()
    times.cpu_s += _client_cpu_s() + cpu_s(servers)


def _are_idle(servers: Sequence[int]) -> bool:
    before_s = cpu_s(servers)
    time.sleep(IDLE_S)
    return cpu_s(servers) - before_s < IDLE_CORES_MAX * IDLE_S


def _client_cpu_s() -> float:
    children = resource.getrusage(resource.RUSAGE_CHILDREN)
    return time.process_time() + children.ru_utime + children.ru_stime


def cpu_s(pids: Sequence[int]) -> float:
    """Read the clocks of clock_getcpuclockid(3), because /proc counts in steps of 10 ms."""
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)
