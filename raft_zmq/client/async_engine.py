"""Run an engine in an asyncio event loop, without a thread. Requests from one loop iteration are batched."""

import asyncio
import math
import os
from collections import deque
from collections.abc import Callable, Coroutine
from contextlib import suppress
from functools import partial
from typing import Any
from weakref import WeakSet

from raft_zmq.client.alarms import Alarms
from raft_zmq.client.calls import Call, CallState
from raft_zmq.client.config import ClientConfig
from raft_zmq.client.engine import Engine
from raft_zmq.client.lock import UNRELEASED_MAX, Lock, release, release_command
from raft_zmq.client.outages import RETRY_S, is_outage
from raft_zmq.client.steps import CLOSED, Steps
from raft_zmq.client.store import Store
from raft_zmq.errors import NotDoneError
from raft_zmq.host import REAL_HOST, Host


class AsyncEngine:
    """A store whose steps are awaited. It belongs to the running event loop."""

    def __init__(self, config: ClientConfig, host: Host = REAL_HOST) -> None:
        self.loop = asyncio.get_running_loop()
        self._engine = Engine(config, host, host.new_loop_poller(self.loop, self._turn))
        self.store = Store(self._engine)
        self.alarms = Alarms(self.loop, host.now_s)
        self._new_engine = partial(AsyncEngine, config, host)
        self._for_locks: AsyncEngine | None = None
        self._turn_is_planned = False
        self._timer: asyncio.TimerHandle | None = None
        self._timer_at_s = math.inf
        self._closed = False
        self._unreleased: deque[Lock] = deque()  # because of an outage
        self.is_inherited = False  # by a forked child, which must not touch the sockets or the loop of its parent
        self.tasks: dict[asyncio.Task[None], Callable[[], object]] = {}  # each with the function that stops it
        _engines.add(self)

    def for_locks(self) -> AsyncEngine:
        """Return an engine with connections of its own, so that renewals never wait behind other requests."""
        self._for_locks = self._for_locks or self._new_engine()
        return self._for_locks

    def start(self, work: Coroutine[Any, Any, None], stop: Callable[[], None] | None = None) -> asyncio.Task[None]:
        """Run `work` in a task that is stopped and awaited when the client is closed."""
        task = self.loop.create_task(work)
        self.tasks[task] = stop or task.cancel
        task.add_done_callback(self._forget)
        return task

    def _forget(self, task: asyncio.Task[None]) -> None:
        del self.tasks[task]
        if not task.cancelled():
            task.exception()  # asyncio would log an error that its caller no longer waits for

    async def run[T](self, steps: Steps[T]) -> T:
        """Execute the steps and return their result. If cancelled, their requests are not retried."""
        step: Call | float = 0.0
        try:
            while True:
                step = next(steps)
                if self._closed:
                    raise NotDoneError(CLOSED)
                if not isinstance(step, Call):
                    await asyncio.sleep(step)
                elif step.state is not CallState.ENDED:
                    await self._end_of(step)
        except StopIteration as stop:
            result: T = stop.value
            return result
        except BaseException:
            if isinstance(step, Call):
                self._engine.abandon(step)
            steps.close()
            self._plan_turn()  # for the writes that have waited behind this one
            raise

    def start_step(self, step: Call | float, on_end: Callable[..., None]) -> None:
        """Send a call or start a pause, without waiting for its end."""
        if self._closed:
            raise NotDoneError(CLOSED)
        if isinstance(step, Call):
            step.on_end = on_end
            self._plan_turn()
        else:
            self.loop.call_later(step, on_end)

    async def release(self, lock: Lock, timeout_s: float, wait_s: float | None = None) -> None:
        """Release a lock. After `wait_s` (default: `timeout_s`) of an outage, keep trying in the background."""
        with suppress(NotDoneError):  # the engine was closed
            if await self.run(release(lock, self.store, timeout_s if wait_s is None else wait_s)):
                self._release_after_outage(lock, timeout_s)

    async def close_sessions(self, timeout_s: float) -> None:
        """End this engine's session and that of its registrations, if the cluster responds in time."""
        until_s = self.store.now_s() + timeout_s
        for engine in filter(None, (self, self._for_locks)):
            await engine.run(engine.store.close_session(until_s - self.store.now_s()))

    def _release_after_outage(self, lock: Lock, timeout_s: float) -> None:
        """Repeat the releases, one at a time, until they get through or the engine is closed."""
        if len(self._unreleased) < UNRELEASED_MAX:
            self._unreleased.append(lock)
            if len(self._unreleased) == 1:
                self._release_oldest(timeout_s)

    def _release_oldest(self, timeout_s: float) -> None:
        """Send the oldest pending lock release, retry it during an outage, and then continue with the next one.

        This uses callbacks, because a task could outlive its loop.
        """

        def go_on(call: Call) -> None:
            if self._closed:
                return
            if is_outage(call.error):
                self.loop.call_later(RETRY_S, self._release_oldest, timeout_s)
            else:
                self._unreleased.popleft()
                self._release_oldest(timeout_s)

        if self._unreleased and not self._closed:
            self._engine.write(release_command(self._unreleased[0]), timeout_s, go_on)
            self._plan_turn()

    def close(self) -> None:
        """Close the connections, and fail the pending calls."""
        self._closed = True
        if self._timer is not None:
            self._timer.cancel()
        if not self.loop.is_closed():
            self._engine.end_calls()
        self._engine.close()
        if self._for_locks is not None:
            self._for_locks.close()

    def disown(self) -> None:
        """In a forked child, leave the sockets and the loop to the parent."""
        self.is_inherited = self._closed = True

    def close_when_idle(self) -> None:
        """Close after the background tasks, which may still be releasing locks."""
        if self.tasks:
            next(iter(self.tasks)).add_done_callback(lambda _: self.close_when_idle())
        else:
            self.close()

    def _end_of(self, call: Call) -> asyncio.Future[None]:
        ended: asyncio.Future[None] = self.loop.create_future()
        call.on_end = lambda _: None if ended.done() else ended.set_result(None)
        self._plan_turn()
        return ended

    def _plan_turn(self) -> None:
        if not self._turn_is_planned:
            self._turn_is_planned = True
            self.loop.call_soon(self._planned_turn)

    def _planned_turn(self) -> None:
        self._turn_is_planned = False
        self._turn()

    def _timed_turn(self) -> None:
        self._timer_at_s = math.inf
        self._turn()

    def _turn(self) -> None:
        """Let the engine send and receive without blocking, and schedule its next turn.

        ZeroMQ's file descriptor is edge-triggered, so turns repeat until there is nothing left to do.
        """
        if self._closed:
            return
        if self._engine.step():
            self._plan_turn()  # runs after the tasks just woken, so it can send their next requests
        elif self._engine.wake_at_s < self._timer_at_s:
            if self._timer is not None:
                self._timer.cancel()
            self._timer_at_s = self._engine.wake_at_s
            self._timer = self.loop.call_later(self._timer_at_s - self.store.now_s(), self._timed_turn)


def _disown_engines() -> None:
    for engine in _engines:
        engine.disown()


_engines: WeakSet[AsyncEngine] = WeakSet()
os.register_at_fork(after_in_child=_disown_engines)
