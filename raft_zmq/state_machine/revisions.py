"""Why no revision or fencing token is issued twice, even if all disks go back in time.

Each entry has the revision after that of the last one, and a token is the revision at which its claim got the lock. No
node can see that all disks were replaced with older copies, but the wall clock has moved on, and no log grows as fast
as it counts microseconds. So each new leader, each restore and each recovery first skips to the current time.
Nothing else depends on the wall clock.
"""

from typing import Final

REVISIONS_PER_S: Final = 1_000_000  # they stay below 2**53, which JSON can represent, until the year 2255


def floor_at(unix_time_s: float) -> int:
    """A revision that no cluster has reached before this time."""
    return int(unix_time_s * REVISIONS_PER_S)


def time_of(revision: int) -> float:
    """The earliest Unix time at which a cluster can reach this revision."""
    return revision / REVISIONS_PER_S
