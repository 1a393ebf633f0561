"""The thread that sends the long polls of all watches of a blocking client, over one connection.

A thread and a connection for each poll would cost the client and the node several times as much as the poll itself.
"""

from collections import deque
from collections.abc import Callable
from math import inf
from typing import Any

from raft_zmq.client.calls import Call
from raft_zmq.client.jobs import Borrow, Job, Scope
from raft_zmq.client.steps import Steps
from raft_zmq.client.store import Store

IDLE_S = 0.1  # without a poll, the thread ends after this long


class Poll[T = Any]:
    """Steps that the thread runs. A poll that is `done` without a result or an error was dropped."""

    def __init__(self, thread: PollThread, steps_on: Callable[[Store], Steps[T]]) -> None:
        self.thread = thread
        self.steps_on = steps_on
        self.done = thread.scope.host.new_latch()
        self.result: T | None = None
        self.error: Exception | None = None
        self.call: Call | None = None  # the latest one

    def drop(self) -> None:
        """Stop waiting for the response. Any thread or signal handler may call this."""
        self.done.set()
        self.thread.hand_over(self)


class PollThread(Job):
    """Runs any number of polls at the same time. It takes no lock, which a fork or a signal could leave held."""

    def __init__(self, scope: Scope, borrow: Borrow, timeout_s: float) -> None:
        super().__init__(scope, borrow, timeout_s)
        self.has_ended = False
        self._handed_over: deque[Poll] = deque()  # new or dropped
        self._running: dict[Poll, Steps[object]] = {}
        self._paused_until_s: dict[Poll, float] = {}

    def start(self) -> None:
        try:
            self.scope.poll_thread = self  # first, so that other threads do not start one too
            super().start()
        except BaseException:
            self._end()
            raise

    def hand_over(self, poll: Poll) -> None:
        self._handed_over.append(poll)
        self._wake()
        if self.has_ended:  # checked last, so that either this thread or the ending one sees the poll
            self._finish(poll)

    def _run(self) -> None:
        super()._run()
        self._end()

    def _end(self) -> None:
        self.has_ended = True
        if self.scope.poll_thread is self:
            self.scope.poll_thread = None
        for poll in (*self._running.copy(), *self._handed_over.copy()):
            self._finish(poll)

    def _finish(self, poll: Poll) -> None:
        poll.error = poll.error or self.error
        poll.done.set()

    def _work(self, store: Store) -> None:
        try:
            self._run_until_idle(store)
        finally:
            for poll in self._running:
                _abandon_call(store, poll)

    def _run_until_idle(self, store: Store) -> None:
        store.engine.turn(0)  # connections may have dropped while the store was idle
        idle_at_s = store.now_s() + IDLE_S
        while not self.stopped.is_set and (self._running or self._handed_over or store.now_s() < idle_at_s):
            self._advance_due(store)
            if self._running:
                self._turn(store, min(self._paused_until_s.values(), default=inf) - store.now_s())
                idle_at_s = store.now_s() + IDLE_S
            else:
                self._turn(store, idle_at_s - store.now_s())

    def _advance_due(self, store: Store) -> None:
        while self._handed_over:
            poll = self._handed_over.popleft()
            self._running.setdefault(poll, poll.steps_on(store))
            self._advance(store, poll)
        for poll in [poll for poll, until_s in self._paused_until_s.items() if until_s <= store.now_s()]:
            self._advance(store, poll)

    def _advance(self, store: Store, poll: Poll) -> None:
        """Begin the poll's next step, or forget the poll if it is done."""
        self._paused_until_s.pop(poll, None)
        step = None if poll.done.is_set else _next_step(poll, self._running[poll])
        if step is None:
            _abandon_call(store, poll)
            self._running.pop(poll).close()
            poll.done.set()
        elif isinstance(step, Call):
            poll.call, step.on_end = step, lambda _: self._advance(store, poll)
        else:
            self._paused_until_s[poll] = store.now_s() + step


def start_poll[T](scope: Scope, borrow: Borrow, timeout_s: float, steps_on: Callable[[Store], Steps[T]]) -> Poll[T]:
    """Run the steps in the scope's thread, which starts if necessary."""
    thread = scope.poll_thread
    if not isinstance(thread, PollThread) or thread.has_ended or thread.is_inherited:
        thread = PollThread(scope, borrow, timeout_s)
        thread.start()
    poll = Poll(thread, steps_on)
    thread.hand_over(poll)
    return poll


def _next_step[T](poll: Poll[T], steps: Steps[T]) -> Call | float | None:
    """Return the next step, or record the outcome if there is none."""
    try:
        return next(steps)
    except StopIteration as end:
        poll.result = end.value
    except Exception as error:  # noqa: BLE001  # the watch raises it
        poll.error = error
    return None


def _abandon_call(store: Store, poll: Poll) -> None:
    if poll.call is not None:
        poll.call.on_end = None  # it refers to the poll, and the cycle would keep the response in memory
        store.engine.abandon(poll.call)
