"""Run an engine in an asyncio event loop, without a thread. Requests from one loop iteration are batched."""

import asyncio
import math
from collections.abc import Callable
from typing import TypeVar

from raft_zmq.client.calls import Call, State
from raft_zmq.client.config import ClientConfig
from raft_zmq.client.engine import Engine
from raft_zmq.client.steps import Steps
from raft_zmq.client.store import Store
from raft_zmq.errors import NotDoneError
from raft_zmq.host import Host
from raft_zmq.transport.poller import Polled, Poller
from raft_zmq.transport.sockets import Socket

_T = TypeVar("_T")


class _LoopPoller(Poller):
    """A poller that also registers its sockets with the event loop."""

    def __init__(self, loop: asyncio.AbstractEventLoop, on_signal: Callable[[], None]) -> None:
        super().__init__()
        self._loop, self._on_signal = loop, on_signal

    def register(self, socket: Polled) -> None:
        super().register(socket)
        self._loop.add_reader(socket.fileno(), self._on_signal)

    def unregister(self, socket: Socket) -> None:
        self._loop.remove_reader(socket.fileno())
        super().unregister(socket)


class _LoopHost(Host):
    def __init__(self, poller: _LoopPoller) -> None:
        self._poller = poller

    def new_poller(self) -> Poller:
        return self._poller


class AsyncEngine:
    """A store whose steps are awaited. It belongs to the running event loop."""

    def __init__(self, config: ClientConfig) -> None:
        self.loop = asyncio.get_running_loop()
        self._engine = Engine(config, _LoopHost(_LoopPoller(self.loop, self._turn)))
        self.store = Store(self._engine)
        self._turn_is_planned = False
        self._timer: asyncio.TimerHandle | None = None
        self._timer_at_s = math.inf
        self._closed = False

    async def run(self, steps: Steps[_T]) -> _T:
        """Execute the steps and return their result. If cancelled, their requests are not retried."""
        step: Call | float = 0.0
        try:
            while True:
                step = next(steps)
                if self._closed:
                    raise NotDoneError("The client was closed.")
                if not isinstance(step, Call):
                    await asyncio.sleep(step)
                elif step.state is not State.ENDED:
                    await self._end_of(step)
        except StopIteration as stop:
            result: _T = stop.value
            return result
        except BaseException:
            if isinstance(step, Call):
                self._engine.abandon(step)
            steps.close()
            raise

    def close(self) -> None:
        """Close the connections, and fail the pending calls."""
        self._closed = True
        if self._timer is not None:
            self._timer.cancel()
        if not self.loop.is_closed():
            self._engine.end_calls()
        self._engine.close()

    def _end_of(self, call: Call) -> "asyncio.Future[None]":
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
        """ZeroMQ's file descriptor is edge-triggered, so turns repeat until there is nothing left to do."""
        if self._closed:
            return
        if self._engine.step():
            self._plan_turn()  # runs after the tasks just woken, so it can send their next requests
        elif self._engine.wake_at_s < self._timer_at_s:
            if self._timer is not None:
                self._timer.cancel()
            self._timer_at_s = self._engine.wake_at_s
            self._timer = self.loop.call_later(self._timer_at_s - self.store.now_s(), self._timed_turn)
