"""Limit the writes that are in the log but not applied yet, because every later request has to wait for them.

The cost of a write is unknown until it is applied. Like a TCP window, the limit therefore starts small, grows while it
is used, and shrinks again after a pause.
"""

from typing import Final

QUEUED_S: Final = 0.1  # time to apply a full window
WRITES_MIN: Final = 2  # so that a bulk write and a small one can share a proposal
FIRST_WRITES: Final = 32
GROWTH: Final = 8  # per round trip
UNUSED_S: Final = 1.0


class WriteWindow:
    """`writes_max` is the current limit."""

    def __init__(self) -> None:
        self.writes_max = self._grown = FIRST_WRITES
        self._affordable = float("inf")
        self._used_s = 0.0

    def applied(self, in_log: int, entry_s: float, now_s: float) -> None:
        """`in_log` writes were waiting when some of them were applied, at `entry_s` each."""
        if GROWTH * in_log >= self._grown:
            self._grown, self._used_s = GROWTH * in_log, now_s
        self._affordable = max(WRITES_MIN, QUEUED_S / entry_s) if entry_s else float("inf")
        self.writes_max = int(min(self._grown, self._affordable))

    def expire(self, now_s: float) -> None:
        """Halve the part of the window that has not been needed. Call this several times per second."""
        if now_s > self._used_s + UNUSED_S:
            self._grown = max(FIRST_WRITES, self._grown // 2)
            self.writes_max = int(min(self._grown, self._affordable))
