"""The watches of the blocking client. async_watch.py is the counterpart for asyncio."""

import copy
from collections import deque
from collections.abc import Iterator
from contextlib import AbstractContextManager
from functools import partial
from math import inf

from raft_zmq.client.checks import check_seconds
from raft_zmq.client.jobs import Borrow, Scope
from raft_zmq.client.polls import Poll, start_poll
from raft_zmq.client.steps import Steps
from raft_zmq.client.store import Store
from raft_zmq.client.watch import NO_CHANGE, Cursor, take_transaction
from raft_zmq.wire.commands import Change

type _Fetched[T] = tuple[Cursor[T], list[T]]


def _fetch[T](cursor: Cursor[T], timeout_s: float, store: Store) -> Steps[_Fetched[T]]:
    """Start the cursor, or request its next changes. This advances a copy, so that a dropped poll can be repeated."""
    cursor = copy.copy(cursor)
    if cursor.has_started:
        return cursor, (yield from cursor.next_changes(store, timeout_s))
    yield from cursor.start(store, timeout_s)
    return cursor, []


class Watch[T = Change](Iterator[T], AbstractContextManager["Watch[T]"]):
    """The changes from `watch`, or the states from `follow`. One thread at a time may read them; any may close it."""

    def __init__(self, scope: Scope, borrow: Borrow, timeout_s: float, cursor: Cursor[T]) -> None:
        self._scope, self._borrow, self._timeout_s, self._cursor = scope, borrow, timeout_s, cursor
        self._changes: deque[T] = deque()
        self._poll: Poll[_Fetched[T]] | None = None
        self._closed = False
        while not self._cursor.has_started:
            scope.check_open()
            self._await_poll(inf)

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
            if not self._await_poll(deadline_s - now_s()):
                raise TimeoutError(NO_CHANGE.format(timeout_s))
        raise StopIteration

    def transactions(self: Watch[Change]) -> Iterator[list[Change]]:
        """Iterate over the changes of one revision at a time, so that each transaction arrives whole."""
        return map(lambda first: take_transaction(first, self._changes), self)  # noqa: C417  # it outlasts an error

    def close(self) -> None:
        """End the iteration, including in a thread that is waiting for a change."""
        self._closed = True
        if poll := self._poll:
            poll.drop()

    def _await_poll(self, timeout_s: float) -> bool:
        """Wait for the pending poll or a new one, and take its outcome. Returns whether it has ended in time."""
        poll = self._pending_poll()
        if not poll.done.wait(timeout_s):
            return False
        if poll.thread.is_inherited:  # a green thread has waited across a fork
            return True

        cursor, changes = poll.result or (self._cursor, ())
        self._poll, self._cursor, self._changes = None, cursor, deque(changes)
        if poll.error is not None and not self._closed:
            raise poll.error
        return True

    def _pending_poll(self) -> Poll[_Fetched[T]]:
        if self._poll is None or self._poll.thread.is_inherited:
            fetch = partial(_fetch, self._cursor, self._timeout_s)
            self._poll = poll = start_poll(self._scope, self._borrow, self._timeout_s, fetch)
            if self._closed:  # by another thread, which did not see this poll yet
                poll.drop()
        return self._poll


def received(watch: Watch) -> deque[Change]:
    """Take the changes that `next` would return without another request."""
    changes, watch._changes = watch._changes, deque()  # noqa: SLF001  # of this module's own class
    return changes
