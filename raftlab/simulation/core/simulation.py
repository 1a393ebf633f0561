"""Simulated time and the event trace."""

import heapq
from collections import Counter
from collections.abc import Callable, Iterator
from typing import Any

from raft_zmq.errors import InvariantError, RaftLabError
from raftlab.simulation.core.trace import Line

Steps = Iterator[float]  # a generator that runs in simulated time and yields how many seconds to wait


class TooSlowError(RaftLabError):
    """A condition was not met before its deadline in simulated time."""


class UndecidedError(InvariantError):
    """The search for a linearization gave up. A seed must be checkable, but this proves nothing about the code."""


class Simulation:
    """Calls functions in the order of their simulated time."""

    def __init__(self) -> None:
        self.now_s = 0.0
        self.trace: list[Line] = []  # its details must be immutable
        self.counts: Counter[str] = Counter()  # faults, events, and the inputs of all servers
        self._queue: list[tuple[float, int, Callable[..., None], tuple[Any, ...]]] = []
        self._sequence = 0

    def at(self, delay_s: float, function: Callable[..., None], *arguments: Any) -> None:
        """Call the function after `delay_s` seconds of simulated time."""
        self._sequence += 1
        heapq.heappush(self._queue, (self.now_s + delay_s, self._sequence, function, arguments))

    def play(self, steps: Steps) -> None:
        """Run a generator that yields how many seconds to wait."""
        for wait_s in steps:
            self.at(wait_s, self.play, steps)
            return

    def run(self, until: Callable[[], Any] | None = None, until_s: float = float("inf"), limit_s: float = 30.0) -> Any:
        """Run until `until()` returns a true value, and return that value. Without `until`, run until `until_s`.

        Raises TooSlowError if the condition is not met within `limit_s` seconds.
        """
        deadline_s = until_s if until is None else self.now_s + limit_s
        while until is None or not (value := until()):
            if not self._queue or self._queue[0][0] > deadline_s:
                self.now_s = max(self.now_s, deadline_s)
                if until is None:
                    return None
                name = getattr(until, "__name__", "the condition")
                raise TooSlowError(
                    f"{name}: expected within {limit_s:g} simulated seconds, timed out at {self.now_s:.3f}"
                )
            self.now_s, _, function, arguments = heapq.heappop(self._queue)
            function(*arguments)
        return value

    def run_for(self, seconds: float) -> None:
        self.run(until_s=self.now_s + seconds)

    def note(self, place: str, what: str, *details: Any) -> None:
        """Add an event to the trace, and count it. `place` is a server, a link, a client or the world."""
        self.trace.append((self.now_s, place, what, details))
        self.counts[what] += 1
