"""Presents a student's log to the node and the simulator, and tracks how much of it is on disk."""

from collections.abc import Iterable

from raft_zmq.core.membership import Membership, decode
from raft_zmq.core.messages import Entry as CoreEntry
from raft_zmq.core.messages import EntryKind
from raftlab.learning import Configuration, Entry, LearnerRaft


class StudentLog:
    """Reads `raft.log`, which the class may change at any time, and compares it with the state at the last save."""

    may_save_late = True  # tells the simulator that a write need not include the latest changes

    def __init__(self, raft: LearnerRaft, stored: list[Entry], snapshot_index: int) -> None:
        self._raft = raft
        self._saved = stored  # stored[0] is the sentinel, as in raft.log
        self._write_from = len(stored)  # position of the first saved entry that is not on disk yet
        self._stable_index = stored[-1].index
        self.snapshot_index = snapshot_index
        self.memberships = _memberships(stored)  # (index of the entry, membership), the newest last; never empty

    @property
    def first_index(self) -> int:
        """The first entry that the log still holds."""
        return self._raft.log[0].index + 1

    @property
    def last_index(self) -> int:
        """The index of the last entry, or of the sentinel if the log is empty."""
        return self._raft.log[-1].index

    @property
    def last_term(self) -> int:
        """The term of the last entry."""
        return self._raft.log[-1].term

    @property
    def stable_index(self) -> int:
        """The last entry known to be synced, as of the latest `advance`."""
        return min(self._stable_index, self.saved_index)

    @property
    def saved_index(self) -> int:
        """The last entry that has not changed since the last save, whose sync may still be pending."""
        log, saved = self._raft.log, self._saved
        index = min(log[-1].index, saved[-1].index)
        while index > log[0].index and _term_at(log, index) != _term_at(saved, index):
            index -= 1
        return index

    def term_at(self, index: int) -> int | None:
        """The term of an entry, or of the sentinel. None if the log does not contain it."""
        return _term_at(self._raft.log, index)

    def entries(self, first: int, last: int) -> list[CoreEntry]:
        """The entries from `first` to `last`, inclusive."""
        log = self._raft.log
        return [to_core(entry) for entry in log[first - log[0].index : last - log[0].index + 1]]

    # -- the disk ------------------------------------------------------------------------------------------------------

    def save(self) -> list[Entry]:
        """Save the changes since the last call. Returns the entries that were removed."""
        log, saved = self._raft.log, self._saved
        compacted = log[0].index - saved[0].index
        if compacted > 0:
            saved[: compacted + 1] = log[:1]
            self._write_from = max(0, self._write_from - compacted)
        equal = common_length(saved, log)
        if equal == len(saved) == len(log):
            return []

        removed = saved[equal:]
        saved[equal:] = log[equal:]
        # After a pure truncation, rewriting the last remaining entry discards the rest. That entry stays durable.
        self._write_from = min(self._write_from, equal, len(log) - 1)

        kept = max(1, equal)  # the sentinel always remains
        last_kept_index = log[kept - 1].index
        self._stable_index = min(self._stable_index, last_kept_index)
        while self.memberships[-1][0] > last_kept_index:
            self.memberships.pop()
        self.memberships += _memberships(log[kept:])
        return removed

    def has_unsaved_deletion(self) -> bool:
        """Whether the class has removed or replaced entries since the last save."""
        last = self._saved[-1]
        return last.index >= self.first_index and self.term_at(last.index) != last.term

    def has_to_write(self) -> bool:
        """Whether there are saved entries that are not on disk yet."""
        return self._write_from < len(self._saved)

    def pending_reset(self) -> tuple[int, int] | None:
        """The sentinel's index and term, if the stored log must be dropped because no entry is left to rewrite."""
        if self.has_to_write() and len(self._saved) == 1:
            return self._saved[0].index, self._saved[0].term
        return None

    def begin_write(self) -> list[CoreEntry]:
        """The entries to write now. They overwrite the stored log from the first entry's index on."""
        entries = [to_core(entry) for entry in self._saved[max(1, self._write_from) :]]
        self._write_from = len(self._saved)
        return entries

    def end_write(self) -> None:
        """Record that the entries from `begin_write` have been synced."""
        self._stable_index = self._saved[-1].index


def to_core(entry: Entry) -> CoreEntry:
    """The entry as the node stores and sends it."""
    command = entry.command
    if isinstance(command, Configuration):
        return CoreEntry(entry.index, entry.term, EntryKind.CONFIGURATION, command.data)
    return CoreEntry(entry.index, entry.term, EntryKind.COMMAND if command else EntryKind.NOOP, command)


def to_student(entry: CoreEntry) -> Entry:
    """The entry as a student's class sees it."""
    if entry.kind == EntryKind.CONFIGURATION:
        return Entry(entry.index, entry.term, Configuration(decode(entry.data).node_ids(), entry.data))
    return Entry(entry.index, entry.term, entry.data)


def _term_at(log: list[Entry], index: int) -> int | None:
    position = index - log[0].index
    return log[position].term if 0 <= position < len(log) else None


def _memberships(entries: Iterable[Entry]) -> list[tuple[int, Membership]]:
    return [(each.index, decode(each.command.data)) for each in entries if isinstance(each.command, Configuration)]


def common_length(one: list[Entry], other: list[Entry]) -> int:
    """The length of the common prefix of two logs."""
    length = min(len(one), len(other))
    if one[:length] == other[:length]:
        return length
    return next(position for position in range(length) if one[position] != other[position])
