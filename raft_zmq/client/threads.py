"""The locks, registrations and watches of the blocking client. tasks.py is the counterpart for asyncio.

Their requests run in background threads, and the caller only waits. A timeout, Ctrl-C or a signal handler that closes
the client therefore never interrupts a request halfway.
"""

import atexit
import copy
import inspect
import os
import threading
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from functools import wraps
from math import inf
from typing import Any

from raft_zmq.client import lock as locking
from raft_zmq.client.blocks import OpenBlocks
from raft_zmq.client.checks import check_seconds
from raft_zmq.client.lock import Lock
from raft_zmq.client.outages import RETRY_S
from raft_zmq.client.registration import Registrar, Registration
from raft_zmq.client.steps import CLOSED, run, run_until
from raft_zmq.client.store import Store
from raft_zmq.client.watch import NO_CHANGE, Cursor, take_transaction
from raft_zmq.errors import LockLostError, NotDoneError
from raft_zmq.host import REAL_HOST, Host
from raft_zmq.wire.commands import Change

Borrow = Callable[[], AbstractContextManager[Store]]


class Scope:
    """Everything that a client has started since it was last closed."""

    def __init__(self, host: Host) -> None:
        self.host = host
        self.closed = False
        self.unreleased: deque[Lock] = deque()  # because of an outage

    def check_open(self) -> None:
        if self.closed:
            raise NotDoneError(CLOSED)

    def close(self) -> None:
        _close([self])


class _Job:
    """A thread with its own store. It belongs to the process that started it."""

    def __init__(self, scope: Scope, borrow: Borrow, timeout_s: float) -> None:
        self.scope, self._borrow, self._timeout_s = scope, borrow, timeout_s
        self.stopped = scope.host.new_latch()
        self.ready = scope.host.new_latch()  # the caller may continue
        self.done = scope.host.new_latch()
        self.error: Exception | None = None
        self._process_id = os.getpid()
        self._worker_id: int | None = None

    @property
    def is_inherited(self) -> bool:
        return self._process_id != os.getpid()

    def start(self) -> None:
        self.scope.check_open()
        self.scope.host.start_thread("raft client", self._run)

    def stop(self) -> None:
        self.stopped.set()

    def join(self) -> None:
        """Wait for the end, unless a finalizer or signal handler calls this in the job's own thread."""
        if self._worker_id != self.scope.host.thread_id():
            self.done.wait()

    def _run(self) -> None:
        self._worker_id = self.scope.host.thread_id()
        _jobs[self] = None  # before the check, so that a concurrent `close` cannot miss this job
        try:
            self.scope.check_open()
            with self._borrow() as store:
                self._work(store)
        except Exception as error:  # noqa: BLE001  # the caller raises it
            self.error = error
        finally:
            _jobs.pop(self, None)
            self.ready.set()
            self.done.set()

    def _work(self, store: Store) -> None:
        raise NotImplementedError


class _Claimant(_Job):
    """A job that claims a lock and releases it over one connection, so that no renewal can overtake the release."""

    @contextmanager
    def _running(self) -> Iterator[None]:
        """Run the job for the duration of a block, which starts once the job is ready."""
        try:
            self.start()
            self.ready.wait()
            self.scope.check_open()
            if self.error is not None:
                raise self.error
            yield
        finally:
            try:
                self._leave()
            except BaseException:  # such as Ctrl-C, after which the thread would renew the lock forever
                self._leave()
                raise
            if self in _jobs and not self.scope.closed:  # otherwise, `close` waits
                self.join()

    def _leave(self) -> None:
        self.stop()

    def _release(self, lock: Lock, store: Store) -> None:
        release_lock(lock, store, self.scope, self._borrow, self._timeout_s)


def release_lock(lock: Lock, store: Store, scope: Scope, borrow: Borrow, timeout_s: float) -> None:
    """Release a lock. In an outage, keep trying in the background."""
    must_repeat = run(store.engine, locking.release(lock, store, timeout_s))
    if must_repeat and len(scope.unreleased) < locking.UNRELEASED_MAX:
        scope.unreleased.append(lock)
        with suppress(NotDoneError, RuntimeError):  # the client is closed, or the interpreter is exiting
            _Releases(scope, borrow, timeout_s).start()


class RegistrationKeeper(_Claimant):
    """Keeps a registration."""

    def __init__(self, scope: Scope, borrow: Borrow, timeout_s: float, registrar: Registrar) -> None:
        super().__init__(scope, borrow, timeout_s)
        self._registrar = registrar

    @contextmanager
    def keep(self) -> Iterator[Registration]:
        with self._running():
            yield self._registrar.registration

    def _work(self, store: Store) -> None:
        try:
            run_until(self.stopped, store.engine, self._registrar.start(store))
            self.ready.set()
            with suppress(NotDoneError):
                run_until(self.stopped, store.engine, self._registrar.keep(store))
        finally:
            self._registrar.give_up()
            self._release(self._registrar.claim, store)


class LockKeeper(_Claimant):
    """Acquires, renews and releases a lock."""

    def __init__(self, scope: Scope, borrow: Borrow, timeout_s: float, lock: Lock, wait_s: float) -> None:
        super().__init__(scope, borrow, timeout_s)
        self._lock, self._wait_s = lock, wait_s
        self._thread_id = scope.host.thread_id()
        self._left = scope.host.new_latch()  # there is no block to wait for

    @contextmanager
    def hold(self) -> Iterator[Lock]:
        with self._running():
            yield self._lock
            if not (self._lock.held or self.is_inherited):
                raise LockLostError(self._lock.name) from self.error

    def _leave(self) -> None:
        self.stop()
        self._left.set()

    def stop(self) -> None:
        self._lock.lose()
        super().stop()
        if self._thread_id == self.scope.host.thread_id():
            self._left.set()

    def _work(self, store: Store) -> None:
        lock, engine = self._lock, store.engine
        try:
            run_until(self.stopped, engine, locking.acquire(lock, store, self._wait_s, self._timeout_s))
            self.ready.set()
            with suppress(NotDoneError):
                while lock.held:
                    run_until(self.stopped, engine, locking.renew(lock, store))
            self.stopped.wait()
            self._left.wait(locking.LEAVE_S)
        finally:
            self._release(lock, store)


class _Releases(_Job):
    """Repeats the releases that failed in an outage, until they get through or the client is closed."""

    def start(self) -> None:
        """Start the thread, unless this client already has one that repeats releases.

        One thread is enough, however many locks a program gives up during the outage.
        """
        if not any(isinstance(job, _Releases) and job.scope is self.scope for job in _jobs.copy()):
            super().start()

    def _run(self) -> None:
        super()._run()
        if self.scope.unreleased and self.error is None:  # added while this thread was ending
            with suppress(NotDoneError, RuntimeError):
                _Releases(self.scope, self._borrow, self._timeout_s).start()

    def _work(self, store: Store) -> None:
        with suppress(IndexError):  # none is left
            while True:
                lock = self.scope.unreleased.popleft()
                while run_until(self.stopped, store.engine, locking.release(lock, store, self._timeout_s)):
                    self.stopped.wait(RETRY_S)


class LockBlock(AbstractContextManager[Lock]):
    """Acquires the lock once for each `with` block, or each call of the function that it decorates."""

    def __init__(
        self, hold: Callable[[], AbstractContextManager[Lock]], thread_id: Callable[[], int] = threading.get_ident
    ) -> None:
        self._hold = hold
        self._thread_id = thread_id
        self._blocks: OpenBlocks[AbstractContextManager[Lock]] = OpenBlocks()

    def __enter__(self) -> Lock:
        block = self._hold()
        lock = block.__enter__()
        self._blocks.add(self._thread_id(), block)
        return lock

    def __exit__(self, *error: Any) -> None:
        self._blocks.take(self._thread_id()).__exit__(*error)

    def __call__[**P, T](self, function: Callable[P, T]) -> Callable[P, T]:
        deferring = (inspect.iscoroutinefunction, inspect.isgeneratorfunction, inspect.isasyncgenfunction)
        if any(is_kind(function) for is_kind in deferring):
            raise TypeError(
                f"RaftClient.lock cannot decorate {function!r}: a coroutine or generator would run after the lock is "
                "released. Acquire the lock inside the function, with AsyncClient if the function is asynchronous."
            )

        @wraps(function)
        def locked(*arguments: P.args, **options: P.kwargs) -> T:
            with self._hold():
                return function(*arguments, **options)

        return locked


class _Poll[T](_Job):
    """One request for changes. It advances a copy of the cursor, so that a forked child can repeat it."""

    def __init__(self, scope: Scope, borrow: Borrow, timeout_s: float, cursor: Cursor[T]) -> None:
        super().__init__(scope, borrow, timeout_s)
        self.cursor = copy.copy(cursor)
        self.changes: deque[T] = deque()

    def _work(self, store: Store) -> None:
        steps = self.cursor.next_changes(store, self._timeout_s)
        self.changes += run_until(self.stopped, store.engine, steps)


class Watch[T = Change](Iterator[T], AbstractContextManager["Watch[T]"]):
    """The changes from `watch`, or the states from `follow`. One thread at a time may read them; any may close it."""

    def __init__(self, scope: Scope, borrow: Borrow, timeout_s: float, cursor: Cursor[T]) -> None:
        self._scope, self._borrow, self._timeout_s, self._cursor = scope, borrow, timeout_s, cursor
        self._changes: deque[T] = deque()
        self._poll: _Poll[T] | None = None
        self._closed = False

    def __exit__(self, *_: object) -> None:
        self.close()

    def __next__(self) -> T:
        return self.next()

    def next(self, timeout_s: float | None = None) -> T:
        """Return the next change. After a TimeoutError, the watch continues where it was."""
        now_s = self._scope.host.now_s
        deadline_s = inf if timeout_s is None else now_s() + check_seconds("timeout_s", timeout_s)
        while not self._closed:
            self._scope.check_open()
            if self._changes:
                return self._changes.popleft()
            poll = self._pending_poll()
            if not poll.done.wait(deadline_s - now_s()):
                raise TimeoutError(NO_CHANGE.format(timeout_s))
            if poll.is_inherited:  # a green thread has waited across a fork
                continue
            self._poll, self._cursor, self._changes = None, poll.cursor, poll.changes
            if poll.error is not None and not self._closed:
                raise poll.error
        raise StopIteration

    def transactions(self: Watch[Change]) -> Iterator[list[Change]]:
        """Iterate over the changes of one revision at a time, so that each transaction arrives whole."""
        return map(lambda first: take_transaction(first, self._changes), self)  # noqa: C417  # it outlasts an error

    def close(self) -> None:
        """End the iteration, including in a thread that is waiting for a change."""
        self._closed = True
        if poll := self._poll:
            poll.stop()

    def _pending_poll(self) -> _Poll[T]:
        if self._poll is None or self._poll.is_inherited:
            poll = _Poll(self._scope, self._borrow, self._timeout_s, self._cursor)
            poll.start()
            self._poll = poll
            if self._closed:  # by another thread, which did not see this poll yet
                poll.stop()
        return self._poll


def received(watch: Watch) -> deque[Change]:
    """Take the changes that `next` would return without another request."""
    changes, watch._changes = watch._changes, deque()  # noqa: SLF001  # of this module's own class
    return changes


def _close(scopes: Iterable[Scope]) -> None:
    jobs = []
    for scope in scopes:
        scope.closed = True
        jobs += [job for job in _jobs.copy() if job.scope is scope]
    for job in jobs:
        job.stop()
    for job in jobs:
        job.join()


@atexit.register
def _release_locks() -> None:
    """Release the locks that are still claimed when the program exits.

    Daemon threads never leave their blocks. The errors that this raises in them are not failures of the program.
    """
    report = threading.excepthook
    threading.excepthook = lambda ended: None if ended.exc_type in (LockLostError, NotDoneError) else report(ended)
    _close({job.scope for job in _jobs.copy() if isinstance(job, _Claimant) and job.scope.host is REAL_HOST})


_jobs: dict[_Job, None] = {}  # running in this process, in order
os.register_at_fork(after_in_child=_jobs.clear)
