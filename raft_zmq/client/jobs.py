"""The background threads of the blocking client, and the scope that stops them when the client is closed.

The requests of locks, registrations and watches run in these threads, and the caller only waits. A timeout, Ctrl-C or a
signal handler that closes the client therefore never interrupts a request halfway.
"""

import os
from collections import deque
from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager, closing, nullcontext
from math import inf

from raft_zmq.client.calls import Call, CallState
from raft_zmq.client.lock import Lock
from raft_zmq.client.steps import CLOSED, Steps
from raft_zmq.client.store import Store
from raft_zmq.errors import NotDoneError
from raft_zmq.host import Host
from raft_zmq.mailbox import Mailbox

CHECK_S = 0.1  # how often a thread that cannot be woken looks for the reason

Borrow = Callable[[], AbstractContextManager[Store]]


class Scope:
    """Everything that a client has started since it was last closed."""

    def __init__(self, host: Host) -> None:
        self.host = host
        self.closed = False
        self.unreleased: deque[Lock] = deque()  # because of an outage
        self.poll_thread: Job | None = None  # see polls.py

    def check_open(self) -> None:
        if self.closed:
            raise NotDoneError(CLOSED)

    def close(self) -> None:
        close_scopes([self])


class Job:
    """A thread with its own store. It belongs to the process that started it."""

    def __init__(self, scope: Scope, borrow: Borrow, timeout_s: float) -> None:
        self.scope, self._borrow, self._timeout_s = scope, borrow, timeout_s
        self.stopped = scope.host.new_latch()
        self.ready = scope.host.new_latch()  # the caller may continue
        self.done = scope.host.new_latch()
        self.error: Exception | None = None
        self._process_id = os.getpid()
        self._worker_id: int | None = None
        self._mailbox: Mailbox | None = None  # to end the thread's wait for a response

    @property
    def is_inherited(self) -> bool:
        return self._process_id != os.getpid()

    def start(self) -> None:
        self.scope.check_open()
        self.scope.host.start_thread("raft client", self._run)

    def stop(self) -> None:
        self.stopped.set()
        self._wake()

    def _wake(self) -> None:
        if self._mailbox is not None:
            self._mailbox.wake()

    def join(self) -> None:
        """Wait for the end, unless a finalizer or signal handler calls this in the job's own thread."""
        if self._worker_id != self.scope.host.thread_id():
            self.done.wait()

    def _run(self) -> None:
        self._worker_id = self.scope.host.thread_id()
        running_jobs[self] = None  # before the check, so that a concurrent `close` cannot miss this job
        try:
            self.scope.check_open()
            with self._open_mailbox(), self._borrow() as store:
                self._work(store)
        except Exception as error:  # noqa: BLE001  # the caller raises it
            self.error = error
        finally:
            running_jobs.pop(self, None)
            self.ready.set()
            self.done.set()

    def _open_mailbox(self) -> AbstractContextManager[object]:
        try:
            self._mailbox = Mailbox(self.scope.host.socket_pair())
        except OSError:  # too many open files, although the store's connections may work
            return nullcontext()
        return closing(self._mailbox)

    def _work(self, store: Store) -> None:
        raise NotImplementedError

    def _until_stopped[T](self, store: Store, steps: Steps[T]) -> T:
        """Execute the steps, and return their result. Once the job is stopped, abandon them and raise NotDoneError."""
        try:
            while not self.stopped.is_set:
                step = next(steps)
                if isinstance(step, Call):
                    self._await_call(store, step)
                else:
                    self.stopped.wait(step)
        except StopIteration as stop:
            result: T = stop.value
            return result
        finally:
            steps.close()
        raise NotDoneError(CLOSED)

    def _await_call(self, store: Store, call: Call) -> None:
        store.engine.has_ended(call, 0.0)
        while call.state is not CallState.ENDED and not self.stopped.is_set:
            self._turn(store, inf)
        store.engine.abandon(call)

    def _turn(self, store: Store, timeout_s: float) -> None:
        """Run a turn of the engine, which `_wake` ends. Check for its reason afterward."""
        if self._mailbox is None:
            store.engine.turn(min(timeout_s, CHECK_S))
            return
        with store.engine.woken_by(self._mailbox.socket):
            store.engine.turn(timeout_s)
        self._mailbox.run_waiting()


def close_scopes(scopes: Iterable[Scope]) -> None:
    jobs = []
    for scope in scopes:
        scope.closed = True
        jobs += [job for job in running_jobs.copy() if job.scope is scope]
    for job in jobs:
        job.stop()
    for job in jobs:
        job.join()


running_jobs: dict[Job, None] = {}  # running in this process, in order
os.register_at_fork(after_in_child=running_jobs.clear)
