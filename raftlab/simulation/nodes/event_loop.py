"""An asyncio event loop in simulated time, which runs in one thread of a simulated process."""

import asyncio
import math
import sys
from collections.abc import Callable, Coroutine
from contextlib import suppress
from typing import Any

from raftlab.simulation.nodes import zeromq
from raftlab.simulation.nodes.processes import Process, Wakeup


class EventLoop(asyncio.BaseEventLoop):
    """The standard loop with the process's clock. It is its own selector, and waits like any simulated thread."""

    def __init__(self, process: Process, now_s: Callable[[], float]) -> None:
        super().__init__()
        self._process = process
        self._now_s = now_s
        self._selector = self
        self._wakeup = Wakeup()
        self._outer_hooks = sys.get_asyncgen_hooks()

    def run[T](self, main: Coroutine[Any, Any, T]) -> T:
        """Like `asyncio.run`, which would also install a signal handler."""
        try:
            return self.run_until_complete(main)
        finally:
            self._end_tasks()

    def time(self) -> float:
        return self._now_s()

    def call_exception_handler(self, context: dict[str, Any]) -> None:
        """Fail the run if a callback raises an exception, which asyncio would only log."""
        if "handle" in context and isinstance(error := context.get("exception"), Exception):
            raise error
        super().call_exception_handler(context)

    def select(self, timeout_s: float | None) -> None:
        """Wait in simulated time until the loop is woken or the timeout expires.

        All simulated threads share one real thread, so the others must not see this loop as running.
        """
        hooks = sys.get_asyncgen_hooks()
        sys.set_asyncgen_hooks(*self._outer_hooks)
        asyncio._set_running_loop(None)  # noqa: SLF001

        self._wakeup = Wakeup()
        try:
            self._process.wait(self._wakeup, math.inf if timeout_s is None else max(timeout_s, zeromq.POLL_S))
        finally:
            asyncio._set_running_loop(self)  # noqa: SLF001
            sys.set_asyncgen_hooks(*hooks)

    def _process_events(self, _events: None) -> None:
        """Do nothing, because sockets schedule their own callbacks."""

    def _write_to_self(self) -> None:
        self._process.wake(self._wakeup)

    def _end_tasks(self) -> None:
        tasks = sorted(asyncio.all_tasks(self), key=lambda task: (len(task.get_name()), task.get_name()))  # by age
        if tasks and self._process.alive:
            for task in tasks:
                task.cancel()
            self.run_until_complete(asyncio.wait(tasks))

        self.set_exception_handler(lambda *_: None)  # a killed process leaves pending tasks
        self.close()
        for task in tasks:
            with suppress(RuntimeError):
                if coroutine := task.get_coro():
                    coroutine.close()


class SimulatedLoopPoller(zeromq.SimulatedPoller):
    """Calls `on_signal` in the running loop when a message arrives, and never blocks."""

    def __init__(self, process: Process, loop: asyncio.AbstractEventLoop, on_signal: Callable[[], None]) -> None:
        super().__init__(process)
        self._loop = loop
        self._on_signal = on_signal

    def wake(self) -> None:
        if not self._loop.is_closed():
            self._loop.call_soon_threadsafe(self._on_signal)

    def _wait(self, timeout_ms: float | None) -> None:
        assert timeout_ms == 0
