"""Recent changes to the key-value store, for watches.

Every node records them as it applies entries, so a watch can resume at a new leader. Snapshots include the newest.
"""

from bisect import bisect_left
from collections import deque
from collections.abc import Iterable, Iterator
from itertools import takewhile
from typing import NamedTuple

import msgspec

from raft_zmq.wire.commands import StampedChange

HISTORY_BYTES = 16 << 20
LIMIT_RATIO = 32  # the history uses at most 1/LIMIT_RATIO of the memory limit
CHANGE_BYTES = 200  # overhead per change, excluding its key and value
GAPS_MAX = 100  # one for each leader
SCANS_PER_SORT = 4  # sorting the changes by key takes about as long as scanning them this many times


class RecentChanges(msgspec.Struct, frozen=True, array_like=True):
    """The part of a history that a snapshot stores: all changes after the revision `since`."""

    since: int
    changes: list[StampedChange]
    gaps: list[tuple[int, int]] = []  # see `History.has_reached`


class ExactKey(NamedTuple):
    """A watched key, as opposed to a watched prefix."""

    key: bytes


type Topic = bytes | ExactKey  # what a watcher watches


class Feed:
    """All changes of one topic after the revision `since`."""

    __slots__ = ("changes", "since")

    def __init__(self, since: int, changes: Iterable[StampedChange]) -> None:
        self.since = since
        self.changes = deque(changes)

    def after(self, revision: int) -> list[StampedChange]:
        """The changes after a revision, oldest first. The cost does not depend on the number of older ones."""
        return list(_newest_first(self.changes, revision))[::-1]


class _KeyIndex:
    """Finds changes by prefix. It has those that the history had at `revision`."""

    def __init__(self, changes: Iterable[StampedChange] = ()) -> None:
        self._changes = list(changes)
        keys = [change.key for change in self._changes]
        self._sorted_positions = sorted(range(len(keys)), key=keys.__getitem__)
        self._sorted_keys = [keys[position] for position in self._sorted_positions]
        self.revision = self._changes[-1].revision if self._changes else 0

    def find(self, prefix: bytes, after: int) -> list[StampedChange]:
        """The changes under a prefix after a revision, oldest first."""
        first = end = bisect_left(self._sorted_keys, prefix)
        while end < len(self._sorted_keys) and self._sorted_keys[end].startswith(prefix):
            end += 1
        changes = (self._changes[position] for position in sorted(self._sorted_positions[first:end]))
        return [change for change in changes if change.revision > after]


class History:
    """The newest changes up to `bytes_max`, indexed by the topics that clients watch.

    `revision` is that of the last applied entry. `changed` holds the watched topics with new changes; its reader
    clears it.
    """

    def __init__(self) -> None:
        self.revision = 0
        self.bytes_max = HISTORY_BYTES
        self.changed: set[Topic] = set()
        self.recorded_bytes = 0  # in total, including dropped changes
        self._since = 0
        self._gaps: list[tuple[int, int]] = []  # the revisions on both sides of skipped ones
        self._changes: deque[StampedChange] = deque()
        self._sizes: deque[int] = deque()  # so that dropping a change need not read its cold memory
        self._size_bytes = 0
        self._feeds: dict[Topic, Feed] = {}
        self._lengths: set[int] = set()  # of the watched prefixes
        self._index = _KeyIndex()
        self._scanned = 0  # changes, since the index was built

    def skip_to(self, revision: int) -> None:
        """Give the current entry this revision, unless it has a higher one."""
        if revision <= self.revision:
            return
        self._gaps.append((self.revision - 1, revision))
        self.revision = revision
        if len(self._gaps) > GAPS_MAX:  # a watch from the oldest term has to start over
            self._gaps[:2] = [(self._gaps[0][0], self._gaps[1][1])]

    def has_reached(self, revision: int) -> bool:
        """Whether the store has had this revision. A watcher with a skipped one has seen changes that were lost."""
        for before, after in reversed(self._gaps):
            if revision > before:
                return after <= revision <= self.revision
        return revision <= self.revision

    def record(self, change: StampedChange) -> None:
        """Add a change of the current revision, and drop the oldest ones that no longer fit."""
        changes = self._changes
        changes.append(change)
        self._sizes.append(size_bytes := change_bytes(change))
        self.recorded_bytes += size_bytes
        if self._feeds:
            for topic, feed in self._feeds_of(change.key):
                feed.changes.append(change)
                self.changed.add(topic)

        kept_bytes = self._size_bytes + size_bytes
        while kept_bytes > self.bytes_max and (revision := changes[0].revision) < change.revision:
            oldest = changes.popleft()
            kept_bytes -= self._sizes.popleft()
            self._since = revision
            if self._feeds:
                self._drop_from_feeds(oldest)
        self._size_bytes = kept_bytes

    def feed(self, topic: Topic, after: int) -> Feed:
        """Return the feed of a topic. It has all changes after `after`, unless its `since` is higher."""
        feed = self._feeds.get(topic)
        if feed is None:
            feed = self._feeds[topic] = Feed(self.revision, ())
            self._lengths.update(_prefix_lengths([topic]))
        if self._since <= after < feed.since:
            if isinstance(topic, ExactKey):
                changes = deque(change for change in self._find(topic.key, after) if change.key == topic.key)
            else:
                changes = deque(self._find(topic, after))
            feed.since, feed.changes = after, changes
        return feed

    def _find(self, prefix: bytes, after: int) -> list[StampedChange]:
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

    def keep_feeds(self, topics: set[Topic]) -> None:
        """Remove the feeds of all other topics, and the index, which holds on to dropped changes."""
        self._index, self._scanned = _KeyIndex(), 0
        self._feeds = {topic: feed for topic, feed in self._feeds.items() if topic in topics}
        self._lengths = _prefix_lengths(self._feeds)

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
        return RecentChanges(since, list(_newest_first(self._changes, since))[::-1], self._gaps.copy())

    def restart(self, revision: int, recent: RecentChanges | None = None) -> None:
        """Replace the history with the `recent` changes of a snapshot at `revision`. Without them, it starts empty."""
        recent = recent or RecentChanges(since=revision, changes=[])
        self.revision = revision
        self._since = recent.since
        self._gaps = recent.gaps.copy()
        self._changes = deque(recent.changes)
        self._sizes = deque(map(change_bytes, recent.changes))
        self._size_bytes = sum(self._sizes)

        self._invalidate_feeds()

    def _invalidate_feeds(self) -> None:
        """Mark every watched topic as changed and drop its feed, so that its watches read the new history."""
        self.changed.update(self._feeds)
        self.keep_feeds(set())

    def _drop_from_feeds(self, change: StampedChange) -> None:
        for _, feed in self._feeds_of(change.key):
            if feed.changes and feed.changes[0] is change:
                feed.changes.popleft()
                feed.since = change.revision

    def _feeds_of(self, key: bytes) -> list[tuple[Topic, Feed]]:
        topics: list[Topic] = [key[:length] for length in self._lengths if length <= len(key)]
        topics.append(ExactKey(key))
        return [(topic, self._feeds[topic]) for topic in topics if topic in self._feeds]


def _prefix_lengths(topics: Iterable[Topic]) -> set[int]:
    return {len(topic) for topic in topics if not isinstance(topic, ExactKey)}


def change_bytes(change: StampedChange) -> int:
    return CHANGE_BYTES + len(change.key) + len(change.value or b"") + len(change.lock)


def _newest_first(changes: deque[StampedChange], after: int) -> Iterator[StampedChange]:
    return takewhile(lambda change: change.revision > after, reversed(changes))
