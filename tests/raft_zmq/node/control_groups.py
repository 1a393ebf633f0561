"""Control groups with a memory limit, for tests of nodes that run into it."""

import contextlib
import itertools
import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.waiting import wait_until

OWN_GROUPS = Path("/proc/self/cgroup")
ROOT = Path("/sys/fs/cgroup")
_numbers = itertools.count()


class MemoryLimit:
    """A control group of its own, in either version of them."""

    def __init__(self, limit_bytes: int) -> None:
        version_1 = (ROOT / "memory").is_dir()
        self._top = ROOT / "memory" if version_1 else ROOT
        self.group = self._top / f"raft-test-{os.getpid()}-{next(_numbers)}"
        self._file = self.group / ("memory.limit_in_bytes" if version_1 else "memory.max")
        self.group.mkdir()
        self.set(limit_bytes)

    def set(self, limit_bytes: int) -> None:
        self._file.write_text(str(limit_bytes))

    def command(self, *command: str) -> list[str]:
        """The command, to be run inside."""
        return ["sh", "-c", f'echo $$ >{self.group}/cgroup.procs && exec "$@"', "sh", *command]

    @contextlib.contextmanager
    def around(self) -> Iterator[None]:
        """Start processes inside, by whatever function."""
        own = next(
            path.lstrip("/")
            for _, controllers, path in (
                line.split(":", 2) for line in OWN_GROUPS.read_text(encoding="utf-8").splitlines()
            )
            if controllers in (self._top.name, "")
        )
        (self.group / "cgroup.procs").write_text(str(os.getpid()))
        yield
        (self._top / own / "cgroup.procs").write_text(str(os.getpid()))

    def remove(self) -> None:
        remove_group(self.group)


def remove_group(group: Path) -> None:
    """Remove a control group. The kernel keeps it busy for a moment after its last process has ended."""

    def removed() -> bool:
        with contextlib.suppress(OSError):
            group.rmdir()
        return not group.exists()

    wait_until(removed, f"the end of {group}")


@pytest.fixture
def memory_limits() -> Iterator[list[MemoryLimit]]:
    """Two groups with 128 MiB each. Name it before what starts processes in them, which end before the groups go."""
    limits = [MemoryLimit(128 << 20) for _ in range(2)]
    yield limits
    for limit in limits:
        limit.remove()
