"""The locks, registrations and watches of the asyncio client. threads.py is the blocking counterpart.

Their requests outlive the task that waits for them. Cancelling it therefore loses neither a change nor the release of a
lock.
"""

import asyncio
from collections import deque
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import AbstractAsyncContextManager, AsyncContextDecorator, contextmanager, suppress
from typing import Any, Self

from raft_zmq.client import lock as locking
from raft_zmq.client.async_engine import AsyncEngine
from raft_zmq.client.blocks import OpenBlocks
from raft_zmq.client.calls import Call
from raft_zmq.client.checks import check_seconds
from raft_zmq.client.interruption import Interruption
from raft_zmq.client.lock import Lock
from raft_zmq.client.registration import Registrar, Registration
from raft_zmq.client.steps import CLOSED, Steps
from raft_zmq.client.store import Store
from raft_zmq.client.threads import Scope
from raft_zmq.client.watch import NO_CHANGE, Cursor, take_transaction
from raft_zmq.errors import LockLostError, NotDoneError
from raft_zmq.wire.commands import Change


class AsyncClaim:
    """Acquires, renews and releases a lock for the current task, the owner.

    The owner calls `acquire`, runs its block in `hold`, and calls `aclose`. Meanwhile, a background task (`_work`) goes
    through these states:

        ACQUIRING --granted--> RENEWING --lock lost--> INTERRUPTED
            |                     |                        |
            | stopped or          | stopped or             | stopped, or the
            | failed              | failed                 | block has exited
            |                     v                        |
            +---------------> RELEASING <------------------+

    - "Stopped" means that `aclose`, the client's `close` or other code has cancelled the background task.
    - INTERRUPTED raises LockLostError in the block, and waits for the block to exit.
    - RELEASING (`_end`) gives a running block LEAVE_S to exit, and then releases the claim.

    There is one exception. If the owner and the background task are cancelled together, as when `asyncio.run` ends, the
    block still needs its lock while it cleans up. But it may also wait for all cancelled tasks. The cancelled task
    therefore ends without a release, and starts a successor that continues in RENEWING.
    """

    def __init__(self, scope: Scope, engine: AsyncEngine, timeout_s: float, lock: Lock, wait_s: float) -> None:
        scope.check_open()
        self._scope = scope
        self._engine = engine
        self._claims = engine.for_locks()
        self._timeout_s = timeout_s
        self._lock = lock

        self._owner = asyncio.current_task()
        self._block: Interruption | None = None
        self._is_stopped = False
        self._acquired = engine.loop.create_future()
        self._left = asyncio.Event()  # there is no block to wait for
        self._task = engine.start(self._work(wait_s), self._stop)

    async def acquire(self) -> None:
        await asyncio.wait([self._acquired, self._task], return_when=asyncio.FIRST_COMPLETED)
        self._scope.check_open()
        if self._task.done():
            self._task.result()

    @contextmanager
    def hold(self) -> Iterator[None]:
        """Run the block while the lock is held. If the lock is lost, interrupt the block and raise LockLostError.

        This is not an asynchronous generator: `asyncio.run` would close it at the same time as its caller, which is
        one.
        """
        if self._lock.held:  # the process may have been paused since
            with Interruption() as self._block:
                yield
        if not (self._lock.held or self._engine.is_inherited):
            raise LockLostError(self._lock.name)

    async def aclose(self) -> None:
        self._lock.lose()
        if not (self._engine.is_inherited or self._engine.loop.is_closed()):
            self._left.set()
            self._cancel()
            if not self._scope.closed:  # otherwise, the client's `close` waits
                await asyncio.wait([self._task])

    def _stop(self) -> None:
        self._lock.lose()
        self._cancel()
        if self._owner is asyncio.current_task():
            self._left.set()

    def _cancel(self) -> None:
        if not self._is_stopped:
            self._is_stopped = True
            self._engine.loop.call_soon(self._task.cancel)  # a task that has not started would skip the release

    def _interrupt(self) -> None:
        if self._block is not None and not self._left.is_set():
            self._block.interrupt(LockLostError(self._lock.name))

    async def _work(self, wait_s: float) -> None:
        try:
            if not self._acquired.done():
                await self._claims.run(locking.acquire(self._lock, self._claims.store, wait_s, self._timeout_s))
                self._acquired.set_result(None)
            await self._keep_renewing()
            self._interrupt()
            await self._left.wait()
        except GeneratorExit:  # the loop was abandoned, so nothing can be awaited
            raise
        except BaseException as error:
            if isinstance(error, asyncio.CancelledError) and self._is_cleaning_up():
                # All tasks were cancelled. This one must end, because the block itself may be waiting for them.
                self._task = self._engine.start(self._work(wait_s), self._stop)
            else:
                await self._end()
            raise
        await self._end()

    def _is_cleaning_up(self) -> bool:
        return not self._is_stopped and self._block is not None and self._block.is_cancelled

    async def _keep_renewing(self) -> None:
        """Renew the lock for as long as it is held.

        If the process was paused, a timer interrupts the block before any task resumes.
        """
        while self._lock.held:
            self._engine.alarms.add(self._interrupt, self._lock.expires_in_s)
            try:
                await self._claims.run(locking.renew(self._lock, self._claims.store))
            finally:
                self._engine.alarms.cancel(self._interrupt)

    async def _end(self) -> None:
        self._is_stopped = True
        self._lock.lose()
        try:
            await self._release()
        except asyncio.CancelledError:  # `asyncio.run` cancels every task once, and then waits for it
            await self._release()
            raise

    async def _release(self) -> None:
        if self._block is not None and not self._engine.is_inherited:
            if not self._block.is_cancelled:  # a second cancellation would abort its cleanup
                self._interrupt()
            with suppress(TimeoutError):
                async with asyncio.timeout(locking.LEAVE_S):
                    await self._left.wait()
            self._interrupt()

        store = self._engine.store
        until_s = store.now_s() + self._timeout_s
        with suppress(NotDoneError):  # the engine was closed
            if not self._scope.closed:  # the next holder must see the writes that were started under the lock
                wait_s = min(self._lock.expires_in_s, self._timeout_s / 2)
                await self._engine.run(store.wait_for_earlier_writes(store.now_s() + wait_s))
        await self._claims.release(self._lock, self._timeout_s, until_s - store.now_s())


class AsyncLockBlock(AbstractAsyncContextManager[Lock], AsyncContextDecorator):
    """Acquires the lock once for each `async with` block, or each call of the function that it decorates."""

    def __init__(self, hold: Callable[[], AbstractAsyncContextManager[Lock]]) -> None:
        self._hold = hold
        self._blocks: OpenBlocks[AbstractAsyncContextManager[Lock]] = OpenBlocks()

    async def __aenter__(self) -> Lock:
        block = self._hold()
        lock = await block.__aenter__()
        self._blocks.add(asyncio.current_task(), block)
        return lock

    async def __aexit__(self, *error: Any) -> bool | None:
        task = None
        with suppress(RuntimeError):  # an abandoned coroutine is closed outside its loop
            task = asyncio.current_task()
        return await self._blocks.take(task).__aexit__(*error)


class AsyncRegistration(AbstractAsyncContextManager[Registration]):
    """Keeps a registration in a background task, for the duration of one `async with` block."""

    def __init__(self, engine: Callable[[], AsyncEngine], timeout_s: float, registrar: Registrar) -> None:
        self._open_engine = engine
        self._timeout_s = timeout_s
        self._registrar = registrar

    async def __aenter__(self) -> Registration:
        self._engine = self._open_engine()
        self._is_stopped = False
        started = self._engine.loop.create_future()
        self._task = self._engine.start(self._work(started), self._stop)
        try:
            await asyncio.wait([started, self._task], return_when=asyncio.FIRST_COMPLETED)
        except BaseException:
            self._stop()
            raise

        if self._task.cancelled():
            raise NotDoneError(CLOSED)
        if self._task.done():
            self._task.result()
        return self._registrar.registration

    async def __aexit__(self, *_: object) -> None:
        if not (self._engine.is_inherited or self._engine.loop.is_closed()):
            self._stop()
            await asyncio.wait([self._task])

    def _stop(self) -> None:
        if not self._is_stopped:  # a second cancellation would abort the release
            self._is_stopped = True
            self._registrar.give_up()
            self._task.cancel()

    async def _work(self, started: asyncio.Future[None]) -> None:
        claims = self._engine.for_locks()
        try:
            await claims.run(self._registrar.start(claims.store))
            started.set_result(None)
            await claims.run(self._registrar.keep(claims.store))
        except asyncio.CancelledError, Exception:  # not GeneratorExit, after which nothing can be awaited
            self._is_stopped = True
            self._registrar.give_up()
            await claims.release(self._registrar.claim, self._timeout_s)
            raise


class _Poll:
    """The steps of one long poll. Any task may advance them, and a request stays in flight if that task is cancelled.

    A background task for each poll would triple the client's time per change.
    """

    def __init__(self, engine: AsyncEngine, steps: Steps[None]) -> None:
        self.engine = engine
        self.has_ended = False
        self._steps = steps
        self._step: Call | float | None = None  # while it runs
        self._step_ended = asyncio.Event()

    async def advance(self) -> None:
        """Start the next step unless one is running, and wait for its end. Raises the error of the steps."""
        if self._step is None:
            if (step := next(self._steps, None)) is None:
                self.has_ended = True
                return
            self.engine.start_step(step, self._end_step)
            self._step = step
            self._step_ended.clear()
        await self._step_ended.wait()

    def cancel(self) -> None:
        if isinstance(self._step, Call):
            self.engine.store.engine.abandon(self._step)
        self._end_step()

    def _end_step(self, _call: Call | None = None) -> None:
        self._step = None
        self._step_ended.set()


class AsyncWatch[T = Change](AsyncIterator[T], AbstractAsyncContextManager["AsyncWatch[T]"]):
    """The changes from `watch`, or the states from `follow`. They start at `async with`, or at the first iteration."""

    def __init__(self, scope: Scope, engine: Callable[[], AsyncEngine], timeout_s: float, cursor: Cursor[T]) -> None:
        self._scope = scope
        self._engine = engine
        self._timeout_s = timeout_s
        self._cursor = cursor
        self._changes: deque[T] = deque()
        self._poll: _Poll | None = None
        self._closed = False

    async def __aenter__(self) -> Self:
        while not self._cursor.has_started and not self._closed:
            self._scope.check_open()
            await self._current_poll().advance()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def __anext__(self) -> T:
        while not self._closed:
            self._scope.check_open()
            if self._changes:
                return self._changes.popleft()
            await self._current_poll().advance()
        raise StopAsyncIteration

    async def next(self, timeout_s: float | None = None) -> T:
        """Return the next change. After a TimeoutError or a cancellation, the watch continues where it was."""
        try:
            async with asyncio.timeout(None if timeout_s is None else check_seconds("timeout_s", timeout_s)):
                return await anext(self)
        except TimeoutError:
            raise TimeoutError(NO_CHANGE.format(timeout_s)) from None

    def transactions(self: AsyncWatch[Change]) -> AsyncIterator[list[Change]]:
        """Iterate over the changes of one revision at a time, so that each transaction arrives whole."""
        return _Transactions(self, self._changes)

    async def close(self) -> None:
        """End the iteration, including in a task that is waiting for a change."""
        self._closed = True
        if self._poll is not None:
            self._poll.cancel()

    aclose = close  # for `contextlib.aclosing`

    def _current_poll(self) -> _Poll:
        engine = self._engine()
        if self._poll is None or self._poll.has_ended or self._poll.engine is not engine:
            self._poll = _Poll(engine, self._fetch(engine.store))
        return self._poll

    def _fetch(self, store: Store) -> Steps[None]:
        if not self._cursor.has_started:
            yield from self._cursor.start(store, self._timeout_s)
        else:
            self._changes += yield from self._cursor.next_changes(store, self._timeout_s)


class _Transactions(AsyncIterator[list[Change]]):
    """The changes of a watch, by revision. Unlike a generator, it continues after a cancellation."""

    def __init__(self, watch: AsyncWatch[Change], received: deque[Change]) -> None:
        self._watch = watch
        self._received = received

    async def __anext__(self) -> list[Change]:
        return take_transaction(await anext(self._watch), self._received)
