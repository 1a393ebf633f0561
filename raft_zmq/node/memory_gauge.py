"""Measure the process's memory usage, and read its limit from cgroups(7)."""

import contextlib
import ctypes
import os
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Final

CONTROL_GROUPS: Final = Path("/sys/fs/cgroup")
_NO_LIMIT_BYTES: Final = 1 << 60  # cgroup v1 reports "no limit" as a number near 2**63
_OWN_GROUPS: Final = Path("/proc/self/cgroup")
_OWN_PAGES: Final = Path("/proc/self/statm")


class MemoryGauge:
    """Measures this process's memory. `limits` are the files to read the limit from (default: its cgroups')."""

    def __init__(self, limits: Sequence[Path] | None = None) -> None:
        self._limits = limit_files() if limits is None else limits

    def limit_bytes(self) -> int:
        """The lowest limit, 0 if there is none."""
        found: list[int] = []
        for file in self._limits:
            with contextlib.suppress(OSError):  # the group was deleted after the process moved to another one
                if (text := file.read_text(encoding="utf-8").strip()).isdecimal():
                    found.append(int(text))
        lowest = min(found, default=0)
        return lowest if lowest < _NO_LIMIT_BYTES else 0

    def used_bytes(self) -> int:
        """Return resident memory, excluding file-backed pages, which the kernel can reclaim."""
        _, resident, shared, *_ = _OWN_PAGES.read_text(encoding="utf-8").split()
        return (int(resident) - int(shared)) * os.sysconf("SC_PAGE_SIZE")

    def allocated_blocks(self) -> int:
        """The number of memory blocks that Python uses. Counting takes a few milliseconds."""
        return sys.getallocatedblocks()

    def return_freed(self) -> None:
        """Return freed memory to the kernel, where the C library can (glibc)."""
        trim = getattr(ctypes.CDLL(None), "malloc_trim", None)
        if trim is not None:
            trim(0)


def limit_files(root: Path = CONTROL_GROUPS, own_groups: Path = _OWN_GROUPS) -> list[Path]:
    """Return the memory limit files of this process's cgroup and its ancestors.

    A container may see its own group as the root, whatever its path is outside.
    """
    try:
        lines = own_groups.read_text(encoding="utf-8").splitlines()
    except OSError:  # only Linux has control groups
        return []
    files: list[Path] = []
    for line in lines:
        _, controllers, path = line.split(":", 2)
        if controllers == "":
            top = root
            names = ["memory.max", "memory.high"]  # above the latter, the kernel throttles the process until it stalls
        elif "memory" in controllers.split(","):
            top = root / "memory"
            names = ["memory.limit_in_bytes"]
        else:
            continue
        group = top / path.lstrip("/")
        groups = [place for place in (group, *group.parents) if place.is_relative_to(top)]
        files += [place / name for place in groups for name in names]
    return [file for file in files if file.exists()]
