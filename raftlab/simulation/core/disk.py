"""A simulated disk. Synced data survives a crash; an unsynced write may be kept, lost or torn.

The disk stores records as Python values, not bytes. The tests of raft_zmq.storage check the real files.
"""

import random
import zlib
from collections.abc import Iterable, Sequence

import msgspec

from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry, HardState
from raft_zmq.core.ready import Ready
from raft_zmq.core.stored import Stored
from raft_zmq.errors import StorageError


class CorruptDiskError(StorageError):
    """A synced record or snapshot is corrupt. The server must not start."""


class Snapshot(msgspec.Struct, frozen=True):
    """A snapshot file, encoded by `seal`."""

    index: int
    term: int
    membership: Membership
    data: bytes


def seal(chunks: Iterable[bytes]) -> bytes:
    """Encode a snapshot file: a checksum followed by the state machine's chunks."""
    body = msgspec.msgpack.encode(list(chunks))
    return zlib.crc32(body).to_bytes(4) + body


def unseal(data: bytes) -> list[bytes]:
    """The chunks in a snapshot file. Raises CorruptionError."""
    if zlib.crc32(data[4:]).to_bytes(4) != data[:4]:
        raise CorruptDiskError("the snapshot does not match its checksum")
    return msgspec.msgpack.decode(data[4:], type=list[bytes])


class SyncedLog:
    """The synced entries first_index … last_index, and the term of the entry before them."""

    def __init__(self) -> None:
        self.first_index = 1
        self.start_term = 0
        self.entries: list[Entry] = []

    @property
    def last_index(self) -> int:
        """Index of the last entry; first_index - 1 if there is none."""
        return self.first_index + len(self.entries) - 1

    @property
    def size_bytes(self) -> int:
        return sum(len(entry.data) for entry in self.entries)

    def term_at(self, index: int) -> int | None:
        """The term of an entry; None if it is not in the log."""
        position = index - self.first_index
        if 0 <= position < len(self.entries):
            return self.entries[position].term
        return self.start_term if position == -1 else None

    def has(self, index: int, term: int | None) -> bool:
        """Whether this entry is in the log or covered by the snapshot."""
        return index <= self.last_index and (index < self.first_index or self.term_at(index) == term)

    def put(self, entries: Sequence[Entry]) -> None:
        """Overwrite the log, starting at entries[0].index."""
        assert entries[0].index <= self.last_index + 1, f"gap: {entries[0].index} after {self.last_index}"
        self.entries[max(0, entries[0].index - self.first_index) :] = entries

    def reset(self, index: int, term: int) -> None:
        """Drop all entries and restart the log after a snapshot."""
        self.first_index, self.start_term = index + 1, term
        self.entries = []

    def compact(self, first_index: int) -> None:
        """Drop the entries before first_index."""
        count = min(first_index - self.first_index, len(self.entries))
        if count > 0:
            self.start_term = self.entries[count - 1].term
            del self.entries[:count]
            self.first_index += count


class CoreDisk:
    """The data directory of one incarnation of a server."""

    def __init__(self, incarnation: str) -> None:
        self.incarnation = incarnation
        self.hard_state = HardState()
        self.log = SyncedLog()
        self.snapshot = Snapshot(0, 0, Membership(), b"")  # initially contains only the initial members
        self.full = False
        self.failing_sync = False
        self.flips_next_chunk = False
        self.damage = ""  # why a server cannot start from this disk
        self.outdated = False  # restored from an old copy, which the server may learn from its leader
        self._unsynced: Ready | None = None
        self._received = bytearray()  # an incomplete snapshot from a leader

    # -- writes --------------------------------------------------------------------------------------------------------

    def write(self, record: Ready) -> None:
        """Write the hard state and the entries of a round to the log file, without syncing them."""
        assert self._unsynced is None, "one write at a time"
        self._need_space()
        self._unsynced = record

    def sync(self) -> None:
        """Make the record durable. Raises StorageError if the sync fails."""
        if self.failing_sync:
            raise StorageError("fdatasync failed")
        if self._unsynced is not None:
            self._keep(self._unsynced)
            self._unsynced = None

    def compact(self, first_index: int) -> None:
        """Drop log entries that a durable snapshot covers."""
        assert first_index <= self.snapshot.index + 1, "the snapshot does not cover these entries"
        self.log.compact(first_index)

    def put_snapshot(self, snapshot: Snapshot) -> None:
        """Replace the snapshot atomically."""
        self._need_space()
        self.snapshot = snapshot

    def write_chunk(self, offset: int, data: bytes) -> None:
        """Write a received chunk to a temporary file. The first chunk of a snapshot replaces the previous file."""
        self._need_space()
        self._received[offset:] = data
        if self.flips_next_chunk:
            self._received[-1] ^= 1
            self.flips_next_chunk = False

    def take_received(self) -> bytes:
        """Remove and return the received snapshot file."""
        data, self._received = bytes(self._received), bytearray()
        return data

    def _need_space(self) -> None:
        if self.full:
            raise StorageError("the disk is full")

    def _keep(self, record: Ready) -> None:
        if record.hard_state is not None:
            self.hard_state = record.hard_state
        if record.reset_log_to is not None:
            self.log.reset(*record.reset_log_to)
        if record.entries:
            self.log.put(record.entries)

    # -- crashes and damage --------------------------------------------------------------------------------------------

    def crash(self, rng: random.Random) -> str:
        """Drop unsynced data. Returns the write's fate: "kept_write", "lost_write", "torn_write", or "" if none."""
        record, self._unsynced = self._unsynced, None
        self._received.clear()
        self.failing_sync = False
        if record is None:
            return ""
        fate = rng.choice(["kept_write", "lost_write", "torn_write"])
        if fate == "kept_write":
            self._keep(record)
        return fate

    def load(self) -> Stored:
        """Read the state for a starting server. Raises CorruptionError.

        If the server crashed after installing a snapshot but before resetting its log, the log does not match the
        snapshot and is discarded (Figure 13, step 7).
        """
        if self.damage:
            raise CorruptDiskError(self.damage)
        snapshot = self.snapshot
        if self.log.term_at(snapshot.index) != snapshot.term:
            self.log.reset(snapshot.index, snapshot.term)
        return Stored(
            hard_state=self.hard_state,
            snapshot_index=snapshot.index,
            snapshot_term=snapshot.term,
            snapshot_membership=snapshot.membership,
            entries=tuple(self.log.entries),
            start_term=self.log.start_term,
        )
