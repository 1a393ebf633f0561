"""The log in memory (§5.3), and how much of it is synced."""

from bisect import bisect_right
from collections.abc import Sequence
from operator import attrgetter

from raft_zmq.core.messages import ENTRY_BYTES, Entry


class RaftLog:
    """The entries first_index … last_index. `start_term` is the term of the entry before them.

    `snapshot_index` is the last entry in the newest snapshot. The log may keep some entries before it, for slow
    followers. `stable_index` is the last synced entry. `interface.LogView` describes what a caller may read.

    The caller may keep compacted entries on disk. The log then remembers their terms, back to `oldest_index`.
    """

    def __init__(self, entries: Sequence[Entry], start_term: int, snapshot_index: int, snapshot_term: int) -> None:
        self._entries = list(entries)
        self.first_index = entries[0].index if entries else snapshot_index + 1
        self.last_index = self.first_index + len(entries) - 1
        self.start_term = start_term if entries else snapshot_term
        self.snapshot_index = snapshot_index
        self.snapshot_term = snapshot_term
        self.stable_index = self.last_index
        self._written_index = self.last_index  # last entry included in a Ready; it may not be synced yet
        self._kept_from = 0  # as in `inputs.LogKept`
        self._compacted_terms: dict[int, int] = {}  # the last compacted index of each term, oldest first

    @property
    def last_term(self) -> int:
        return self._entries[-1].term if self._entries else self.start_term

    def term_at(self, index: int) -> int | None:
        position = index - self.first_index
        if 0 <= position < len(self._entries):
            return self._entries[position].term
        if position == -1:
            return self.start_term
        return None

    @property
    def oldest_index(self) -> int:
        """The first entry that is in memory or kept on disk."""
        return min(self._kept_from or self.first_index, self.first_index)

    def keep_from(self, index: int) -> None:
        self._kept_from = index if index >= self.oldest_index else 0

    def kept_term_at(self, index: int) -> int | None:
        """Like `term_at`, but including the entries that are kept on disk."""
        if index >= self.first_index - 1:
            return self.term_at(index)
        return self.compacted_term(index)[0] if index >= self.oldest_index - 1 else None

    def compacted_term(self, index: int) -> tuple[int, int]:
        """The term of an entry that is kept on disk, and the last compacted index of that term."""
        return next((term, last) for term, last in self._compacted_terms.items() if last >= index)

    def entries(self, first: int, last: int) -> list[Entry]:
        """The entries first … last, inclusive; [] if first > last."""
        start = first - self.first_index
        assert start >= 0, f"entry {first} was compacted; the log starts at {self.first_index}"
        return self._entries[start : last - self.first_index + 1]

    def batch(self, first: int, bytes_max: int) -> list[Entry]:
        """Entries starting at `first`, with a total size of at most `bytes_max`, but at least one entry.

        The size includes ENTRY_BYTES for each entry.
        """
        start = first - self.first_index
        total_bytes = 0
        for end in range(start, len(self._entries)):
            total_bytes += len(self._entries[end].data) + ENTRY_BYTES
            if total_bytes > bytes_max and end > start:
                return self._entries[start:end]
        return self._entries[start:]

    def append(self, entries: Sequence[Entry]) -> None:
        assert not entries or entries[0].index == self.last_index + 1
        self._entries.extend(entries)
        self.last_index += len(entries)

    def truncate(self, first: int) -> None:
        """Remove the entries from `first` on. A write in progress no longer marks these indexes as stable (rule 21)."""
        del self._entries[first - self.first_index :]
        self.last_index = self.first_index + len(self._entries) - 1
        self.stable_index = min(self.stable_index, first - 1)
        self._written_index = min(self._written_index, first - 1)

    def reset(self, index: int, term: int) -> None:
        """Drop all entries and restart the log after an installed snapshot (rule 20)."""
        self._entries.clear()
        self.first_index, self.last_index = index + 1, index
        self.start_term = term
        self.snapshot_index, self.snapshot_term = index, term
        self.stable_index = self._written_index = index
        self._kept_from, self._compacted_terms = 0, {}

    def trailing_from(self, index: int, entries_max: int, bytes_max: int) -> int:
        """The first entry to keep, so that at most `entries_max` entries and `bytes_max` bytes remain up to `index`."""
        first = index + 1
        total_bytes = 0
        while first > max(self.first_index, index + 1 - entries_max):
            total_bytes += len(self._entries[first - 1 - self.first_index].data)
            if total_bytes > bytes_max:
                break
            first -= 1
        return first

    def compact(self, index: int, term: int, keep_from: int) -> None:
        """Drop the entries before `keep_from`, after a snapshot up to `index` was written (§7)."""
        self.snapshot_index, self.snapshot_term = index, term
        self.compact_up_to(min(keep_from - 1, index))

    def compact_up_to(self, index: int) -> None:
        """Drop the entries up to `index`, which a snapshot on disk must cover."""
        if index < self.first_index:
            return
        new_start_term = self.term_at(index)
        assert new_start_term is not None
        self._remember_terms(index)
        del self._entries[: index + 1 - self.first_index]
        self.first_index = index + 1
        self.start_term = new_start_term

    def _remember_terms(self, index: int) -> None:
        """Record the terms up to `index`, and forget those that are no longer on disk."""
        terms = {term: last for term, last in self._compacted_terms.items() if last >= self.oldest_index - 1}
        terms[self.start_term] = self.first_index - 1
        position, end = 0, index + 1 - self.first_index
        while position < end:
            term = self._entries[position].term
            position = bisect_right(self._entries, term, position + 1, end, key=attrgetter("term"))
            terms[term] = self.first_index + position - 1
        self._compacted_terms = terms

    def last_index_not_above(self, index: int, term: int) -> tuple[int, int]:
        """The last entry at or before `index` whose term is at most `term`: the logs may match there (§5.3).

        Returns its (index, term), or (0, 0) if there is none in the log.
        """
        index = min(index, self.last_index)
        while (found := self.term_at(index)) is not None:
            if found <= term:
                return index, found
            index -= 1
        return 0, 0

    def up_to_date(self, last_index: int, last_term: int) -> bool:
        """Whether a log with this last entry is at least as up to date as this log (§5.4.1)."""
        return (last_term, last_index) >= (self.last_term, self.last_index)

    def has_to_write(self) -> bool:
        """Whether there are entries that no write has included yet."""
        return self._written_index < self.last_index

    def begin_write(self) -> list[Entry]:
        """Return the entries to write now. Call `end_write` after the sync."""
        entries = self._entries[self._written_index + 1 - self.first_index :]
        self._written_index = self.last_index
        return entries

    def end_write(self) -> None:
        """Mark the written entries as stable, except those that were truncated during the write (rule 21)."""
        self.stable_index = self._written_index
