"""Processes and threads in simulated time.

Each thread is a greenlet that runs until it blocks, at which point the scheduler resumes the thread that is due next.
Blocking code therefore runs unchanged, in an order that depends only on the seed.
"""

import math
from collections.abc import Callable
from typing import Any

from greenlet import GreenletExit, getcurrent, greenlet

from raftlab.simulation.core.simulation import Simulation


class Scheduler(Simulation):
    """Runs the threads of all processes. The code that created it may wait like a thread."""

    def __init__(self) -> None:
        super().__init__()
        self.main = getcurrent()
        self.failure: Exception | None = None  # an uncaught exception from a thread

    def run(self, until: Callable[[], Any] | None = None, until_s: float = math.inf, limit_s: float = 30.0) -> Any:
        """Run the simulation like `Simulation.run`, and raise the error of any thread that fails.

        Every later call raises that error again, since a waiting client may have caught it.
        """
        if self.failure is not None:
            raise self.failure
        try:
            return super().run(until, until_s, limit_s)
        except Exception as error:
            self.failure = error
            raise

    def fail(self, error: Exception) -> None:
        """End the run with this error. A thread that raised it itself might catch it and continue."""
        self.at(0.0, _raise, error)


def _raise(error: Exception) -> None:
    raise error


class Wakeup:
    """A handle that wakes the current thread from one wait."""

    __slots__ = ("done", "thread")

    def __init__(self) -> None:
        self.thread = getcurrent()
        self.done = False


class Process:
    """Threads that are paused and killed together."""

    def __init__(self, scheduler: Scheduler) -> None:
        self.scheduler = scheduler
        self.alive = True
        self.paused = False
        self.threads: dict[greenlet, Callable[[], object]] = {}  # each with its function
        self._due: list[Wakeup] = []  # during a pause

    def start_thread(self, work: Callable[[], object], delay_s: float = 0.0) -> None:
        def run() -> None:
            try:
                work()
            finally:
                self.threads.pop(wakeup.thread, None)

        wakeup = Wakeup()
        wakeup.thread = greenlet(run, self.scheduler.main)
        self.threads[wakeup.thread] = work
        self.wake(wakeup, delay_s)

    def wake(self, wakeup: Wakeup, delay_s: float = 0.0) -> None:
        self.scheduler.at(delay_s, self._continue, wakeup)

    def wait(self, wakeup: Wakeup, timeout_s: float) -> None:
        """Block the current thread until `wake` or the timeout."""
        self.check_alive()
        if timeout_s < math.inf:
            self.wake(wakeup, timeout_s)
        if wakeup.thread is self.scheduler.main:
            self.scheduler.run(until=lambda: wakeup.done, limit_s=math.inf)
        else:
            try:
                self.scheduler.main.switch()
            finally:
                wakeup.done = True  # an exception such as Ctrl-C also ends the wait

    def sleep(self, seconds: float) -> None:
        self.wait(Wakeup(), seconds)

    def check_alive(self) -> None:
        """Terminate the current thread if its process was killed, so that `finally` blocks have no outside effect."""
        if not self.alive:
            raise GreenletExit

    def resume(self) -> None:
        self.paused = False
        while self._due:
            self.wake(self._due.pop(0))

    def kill(self) -> None:
        """Terminate all threads. If the current thread is one of them, it exits at its next `check_alive`."""
        self.alive = False
        current = getcurrent()
        for thread in [thread for thread in self.threads if thread is not current]:
            thread.parent = current
            thread.throw()
        self.threads.clear()

    def _continue(self, wakeup: Wakeup) -> None:
        if wakeup.done or not self.alive:
            return
        if self.paused:
            self._due.append(wakeup)
            return
        wakeup.done = True
        if wakeup.thread is not self.scheduler.main:
            wakeup.thread.switch()
