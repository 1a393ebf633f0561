"""The locks and registrations of the blocking client. async_locks.py is the counterpart for asyncio."""

import atexit
import inspect
import threading
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from functools import wraps
from typing import Any

from raft_zmq.client import lock as locking
from raft_zmq.client.blocks import OpenBlocks
from raft_zmq.client.jobs import Borrow, Job, Scope, close_scopes, running_jobs
from raft_zmq.client.lock import Lock
from raft_zmq.client.outages import RETRY_S
from raft_zmq.client.registration import Registrar, Registration
from raft_zmq.client.steps import run
from raft_zmq.client.store import Store
from raft_zmq.errors import LockLostError, NotDoneError
from raft_zmq.host import REAL_HOST


class _Claimant(Job):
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
            if self in running_jobs and not self.scope.closed:  # otherwise, `close` waits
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
            self._until_stopped(store, self._registrar.start(store))
            self.ready.set()
            with suppress(NotDoneError):
                self._until_stopped(store, self._registrar.keep(store))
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
        lock = self._lock
        try:
            self._until_stopped(store, locking.acquire(lock, store, self._wait_s, self._timeout_s))
            self.ready.set()
            with suppress(NotDoneError):
                while lock.held:
                    self._until_stopped(store, locking.renew(lock, store))
            self.stopped.wait()
            self._left.wait(locking.LEAVE_S)
        finally:
            self._release(lock, store)


class _Releases(Job):
    """Repeats the releases that failed in an outage, until they get through or the client is closed."""

    def start(self) -> None:
        """Start the thread, unless this client already has one that repeats releases.

        One thread is enough, however many locks a program gives up during the outage.
        """
        if not any(isinstance(job, _Releases) and job.scope is self.scope for job in running_jobs.copy()):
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
                while self._until_stopped(store, locking.release(lock, store, self._timeout_s)):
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


@atexit.register
def _release_locks() -> None:
    """Release the locks that are still claimed when the program exits.

    Daemon threads never leave their blocks. The errors that this raises in them are not failures of the program.
    """
    report = threading.excepthook
    threading.excepthook = lambda ended: None if ended.exc_type in (LockLostError, NotDoneError) else report(ended)
    close_scopes(
        {job.scope for job in running_jobs.copy() if isinstance(job, _Claimant) and job.scope.host is REAL_HOST}
    )
