"""Recent changes to the key-value store, for watches.

Every node records them as it applies entries, so a watch can resume at a new leader. Snapshots include the newest.
"""

from bisect import bisect_left
from collections import deque
from collections.abc import Iterable, Iterator
from itertools import takewhile

import msgspec

from raft_zmq.wire.commands import Change

HISTORY_BYTES = 16 << 20
LIMIT_RATIO = 32  # the history uses at most 1/LIMIT_RATIO of the memory limit
CHANGE_BYTES = 200  # overhead per change, excluding its key and value
SCANS_PER_SORT = 4  # sorting the changes by key takes about as long as scanning them this many times


class RecentChanges(msgspec.Struct, frozen=True, array_like=True):
    """The part of a history that a snapshot stores: all changes after the revision `since`."""

    since: int
    changes: list[Change]


class Feed:
    """All changes under one prefix after the revision `since`."""

    __slots__ = ("changes", "since")

    def __init__(self, since: int, changes: Iterable[Change]) -> None:
        self.since = since
        self.changes = deque(changes)

    def after(self, revision: int) -> list[Change]:
        """The changes after a revision, oldest first. The cost does not depend on the number of older ones."""
        return list(_newest_first(self.changes, revision))[::-1]


class _KeyIndex:
    """Finds changes by prefix. It has those that the history had at `revision`."""

    def __init__(self, changes: Iterable[Change] = ()) -> None:
        self._changes = list(changes)
        keys = [change.key for change in self._changes]
        self._sorted_positions = sorted(range(len(keys)), key=keys.__getitem__)
        self._sorted_keys = [keys[position] for position in self._sorted_positions]
        self.revision = self._changes[-1].revision if self._changes else 0

    def find(self, prefix: bytes, after: int) -> list[Change]:
        """The changes under a prefix after a revision, oldest first."""
        first = end = bisect_left(self._sorted_keys, prefix)
        while end < len(self._sorted_keys) and self._sorted_keys[end].startswith(prefix):
            end += 1
        changes = (self._changes[position] for position in sorted(self._sorted_positions[first:end]))
        return [change for change in changes if change.revision > after]


class History:
    """The newest changes up to `bytes_max`, indexed by the prefixes that clients watch.

    `revision` is the index of the last applied entry. `changed` holds the watched prefixes with new changes; its reader
    clears it.
    """

    def __init__(self) -> None:
        self.revision = 0
        self.bytes_max = HISTORY_BYTES
        self.changed: set[bytes] = set()
        self.recorded_bytes = 0  # in total, including dropped changes
        self._since = 0
        self._changes: deque[Change] = deque()
        self._size_bytes = 0
        self._feeds: dict[bytes, Feed] = {}
        self._lengths: set[int] = set()  # of the watched prefixes
        self._index = _KeyIndex()
        self._scanned = 0  # changes, since the index was built

    def record(self, key: bytes, value: bytes | None) -> None:
        """Add a change of the current revision. The value of a deleted key is None."""
        change = Change(self.revision, key, value)
        self._changes.append(change)
        size_bytes = CHANGE_BYTES + len(key) + len(value or b"")
        self._size_bytes += size_bytes
        self.recorded_bytes += size_bytes
        if self._feeds:
            for prefix, feed in self._feeds_of(key):
                feed.changes.append(change)
                self.changed.add(prefix)
        while self._size_bytes > self.bytes_max and self._changes[0].revision < self.revision:
            self._drop_oldest()

    def feed(self, prefix: bytes, after: int) -> Feed:
        """Return the feed of a prefix. It has all changes after `after`, unless its `since` is higher."""
        feed = self._feeds.get(prefix)
        if feed is None:
            feed = self._feeds[prefix] = Feed(self.revision, ())
            self._lengths.add(len(prefix))
        if self._since <= after < feed.since:
            feed.since, feed.changes = after, deque(self._find(prefix, after))
        return feed

    def _find(self, prefix: bytes, after: int) -> list[Change]:
        """Search the history for the changes under a prefix after a revision.

        After a failover, thousands of prefixes need that at once. An index that is always current would slow every
        write, so one is built only once the scans have cost as much as building it.
        """
        if self._scanned > SCANS_PER_SORT * len(self._changes):
            self._index, self._scanned = _KeyIndex(self._changes), 0

        indexed = self._index.find(prefix, after) if after < self._index.revision else []
        newer = list(_newest_first(self._changes, max(after, self._index.revision)))
        self._scanned += len(newer)
        return indexed + [change for change in reversed(newer) if change.key.startswith(prefix)]

    def keep_feeds(self, prefixes: set[bytes]) -> None:
        """Remove the feeds of all other prefixes, and the index, which holds on to dropped changes."""
        self._index, self._scanned = _KeyIndex(), 0
        self._feeds = {prefix: feed for prefix, feed in self._feeds.items() if prefix in prefixes}
        self._lengths = set(map(len, self._feeds))

    def fit_into(self, memory_limit_bytes: int) -> None:
        """Set the history's maximum size according to the node's memory limit (0: none).

        It keeps less under a small limit, because the changes hold on to deleted values.
        """
        self.bytes_max = min(HISTORY_BYTES, memory_limit_bytes // LIMIT_RATIO or HISTORY_BYTES)

    def newest(self, bytes_max: int) -> RecentChanges:
        """Return the newest whole revisions that fit."""
        since = self._since
        for change in reversed(self._changes):
            bytes_max -= change_bytes(change)
            if bytes_max < 0:
                since = change.revision
                break
        return RecentChanges(since, list(_newest_first(self._changes, since))[::-1])

    def restart(self, revision: int, recent: RecentChanges | None = None) -> None:
        """Replace the history with the `recent` changes of a snapshot at `revision`. Without them, it starts empty."""
        recent = recent or RecentChanges(since=revision, changes=[])
        self.revision = revision
        self._since = recent.since
        self._changes = deque(recent.changes)
        self._size_bytes = sum(map(change_bytes, recent.changes))

        self._invalidate_feeds()

    def _invalidate_feeds(self) -> None:
        """Mark every watched prefix as changed and drop its feed, so that its watches read the new history."""
        self.changed.update(self._feeds)
        self.keep_feeds(set())

    def _drop_oldest(self) -> None:
        change = self._changes.popleft()
        self._size_bytes -= change_bytes(change)
        self._since = change.revision
        if self._feeds:
            for _, feed in self._feeds_of(change.key):
                if feed.changes and feed.changes[0] is change:
                    feed.changes.popleft()
                    feed.since = change.revision

    def _feeds_of(self, key: bytes) -> list[tuple[bytes, Feed]]:
        feeds = self._feeds
        return [
            (prefix, feeds[prefix])
            for length in self._lengths
            if length <= len(key) and (prefix := key[:length]) in feeds
        ]


def change_bytes(change: Change) -> int:
    return CHANGE_BYTES + len(change.key) + len(change.value or b"")


def _newest_first(changes: deque[Change], after: int) -> Iterator[Change]:
    return takewhile(lambda change: change.revision > after, reversed(changes))
