"""Measure stalls of this process by how much a short sleep overshoots. On a busy machine, they delay the whole lab."""

import threading
import time
import weakref

PAUSE_S = 0.02


class Lateness:
    """Measures stalls continuously, either in a thread or from a loop that calls `note` after each pause."""

    def __init__(self, in_thread: bool = True) -> None:
        self._slowest_s, self._noted_s = 0.0, time.monotonic()
        self._lock = threading.Lock()
        if in_thread:
            threading.Thread(target=_measure, args=[weakref.ref(self)], daemon=True).start()

    def note(self) -> None:
        """Record that the process is running now."""
        with self._lock:
            before_s, self._noted_s = self._noted_s, time.monotonic()
            self._slowest_s = max(self._slowest_s, self._noted_s - before_s - PAUSE_S)

    def take(self) -> float:
        """The longest stall since the last call, in seconds."""
        self.note()  # after a stall, this call can run before the measuring thread wakes up
        slowest_s, self._slowest_s = self._slowest_s, 0.0
        return slowest_s


def _measure(reference: weakref.ref[Lateness]) -> None:
    """Measure until nobody else refers to the object."""
    while lateness := reference():
        lateness.note()
        del lateness
        time.sleep(PAUSE_S)
