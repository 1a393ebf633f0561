"""A watch's position, from which it requests further changes from the current leader.

A watch is a series of long polls, so resuming is an ordinary retry, and a slow watcher costs the node nothing. A pushed
stream would need a queue and flow control for each watcher, and its own handling of failover and forwarding.
"""

import copy
from collections import deque
from itertools import compress, count
from typing import Protocol

from raft_zmq.client.checks import check_key, size_of
from raft_zmq.client.outages import pause_or_raise
from raft_zmq.client.steps import Steps
from raft_zmq.client.store import Store
from raft_zmq.client.values import Values, ValuesBuilder
from raft_zmq.errors import RaftLabError, RejectedError
from raft_zmq.wire.commands import KEY_BYTES_MAX, Change, StampedChange

WAIT_S = 5.0  # per long poll, and thus how long a watcher takes to notice a hung leader
NO_CHANGE = "No change arrived within {:g} s."


class CompactedError(RaftLabError):
    """A watch cannot continue without a gap. `values` is the current state of its prefix, with the revision."""

    def __init__(self, after: int, values: Values) -> None:
        super().__init__(
            f"The changes after revision {after} are no longer available. Resume from the current values, at "
            f"revision {values.revision}."
        )
        self.values = values


class Cursor[T](Protocol):
    """The position of a watch. A shallow copy of it advances on its own."""

    @property
    def has_started(self) -> bool: ...

    def start(self, store: Store, timeout_s: float) -> Steps[None]: ...

    def next_changes(self, store: Store, timeout_s: float) -> Steps[list[T]]: ...


class WatchCursor:
    """The position of a watch, from which it requests the next changes.

    All changes up to `revision` have been returned. It is None until a watch without `after` has started.
    """

    def __init__(self, prefix: bytes, after: int | Change | None, key: bytes | None = None) -> None:
        if size_of("prefix", prefix, KEY_BYTES_MAX) and key is not None:
            raise RejectedError("invalid", "key: expected either a prefix or a key, found both")
        if key is not None:
            check_key(key)
        self._prefix, self._is_exact = bytes(prefix if key is None else key), key is not None

        self._handled = after if isinstance(after, Change) else None  # its transaction may have further changes
        revision = after.revision - 1 if isinstance(after, Change) else after
        if not (revision is None or (isinstance(revision, int) and 0 <= revision < 1 << 63)):
            raise RejectedError("invalid", f"after: expected a revision or a change, found {after!r}")
        self.revision = revision
        self._bootstrap_id: str | None = None  # changes after a restore or recovery, which may undo writes

    @property
    def has_started(self) -> bool:
        return self.revision is not None

    def start(self, store: Store, timeout_s: float) -> Steps[None]:
        """Pin a watch without `after` to the current revision."""
        if self.revision is None:
            found = yield from store.changes(Change, self._prefix, None, 0.0, timeout_s)
            self.revision, self._bootstrap_id = found.revision, found.bootstrap_id

    def next_changes(self, store: Store, timeout_s: float) -> Steps[list[Change]]:
        """Return the next changes, or none after a while. Raises CompactedError."""
        try:
            changes = yield from self.poll(Change, store, timeout_s)
        except RaftLabError as error:
            yield from pause_or_raise(error, f"the watch on {self._prefix!r}")
            return []

        if changes and (handled := self._handled):
            self._handled = None
            seen = ((change.revision, change.key) == (handled.revision, handled.key) for change in changes)
            return changes[next(compress(count(1), seen), 0) :]
        return changes

    def poll[C: Change](self, kind: type[C], store: Store, timeout_s: float) -> Steps[list[C]]:
        """Like `next_changes`, but raise the errors of an outage too."""
        prefix, is_exact = self._prefix, self._is_exact
        found = None
        if self._handled and self._bootstrap_id is None:  # its revision may be lost, although the one before is not
            found = yield from store.changes(kind, prefix, self._handled.revision, 0.0, timeout_s, is_exact=is_exact)
        if not (found and found.compacted):
            found = yield from store.changes(kind, prefix, self.revision, WAIT_S, timeout_s, is_exact=is_exact)
        if found.compacted or self._bootstrap_id not in (None, found.bootstrap_id):
            raise CompactedError(self.revision or 0, (yield from self.read(store, timeout_s)))

        self.revision, self._bootstrap_id = found.revision, found.bootstrap_id
        return [change for change in found.changes if change.key == prefix] if is_exact else found.changes

    def read(self, store: Store, timeout_s: float) -> Steps[Values]:
        """Read the watched keys."""
        if self._is_exact:
            return store.get_many([self._prefix], timeout_s)
        return store.get_prefix(self._prefix, timeout_s)


class FollowCursor:
    """The position of a watch that returns states instead of changes, so a gap does not end it."""

    has_started = True

    def __init__(self, prefix: bytes, key: bytes | None) -> None:
        self._prefix, self._key = prefix, key
        self._changes = WatchCursor(prefix, None, key)
        self._values: Values | None = None

    def start(self, store: Store, timeout_s: float) -> Steps[None]:  # noqa: ARG002
        yield from ()

    def next_changes(self, store: Store, timeout_s: float) -> Steps[list[Values]]:
        """Return the first state, or a newer one, or none after a while."""
        try:
            values = yield from self._next_state(store, timeout_s)
        except CompactedError as error:
            values = self._start_over(error.values)
        except RaftLabError as error:
            yield from pause_or_raise(error, f"the watch on {self._key or self._prefix!r}")
            return []

        if values is None:
            return []
        self._values = values
        return [values.copy()]  # the caller may change it

    def _next_state(self, store: Store, timeout_s: float) -> Steps[Values | None]:
        if self._values is None:
            return self._start_over((yield from self._changes.read(store, timeout_s)))

        self._changes = cursor = copy.copy(self._changes)
        changes = yield from cursor.poll(StampedChange, store, timeout_s)
        if not changes:
            return None
        builder = ValuesBuilder(self._values.copy())
        builder.apply(changes)
        values = builder.finish(cursor.revision or 0)
        values.absent = frozenset([self._key] if self._key else []).difference(values)
        return values

    def _start_over(self, values: Values) -> Values:
        self._changes = WatchCursor(self._prefix, values.revision, self._key)
        return values


def take_transaction(first: Change, later: deque[Change]) -> list[Change]:
    """Return a change with the others of its revision. A response never ends within one."""
    changes = [first]
    while later and later[0].revision == first.revision:
        changes.append(later.popleft())
    return changes
