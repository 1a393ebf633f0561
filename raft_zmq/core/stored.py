"""The persistent state that a server reads from disk at startup (Figure 2, §7)."""

import msgspec

from raft_zmq.core.membership import Membership, decode
from raft_zmq.core.messages import Entry, EntryKind, HardState


class Stored(msgspec.Struct, frozen=True, kw_only=True):
    """The persistent state. The defaults are those of an empty disk.

    `entries` has no gaps. It may begin before the end of the snapshot, but not after it.
    """

    hard_state: HardState = HardState()
    snapshot_index: int = 0
    snapshot_term: int = 0
    snapshot_membership: Membership = Membership()  # at snapshot_index; empty on a disk without a snapshot
    entries: tuple[Entry, ...] = ()
    start_term: int = 0  # the term of the entry before entries[0]
    applied_index: int = 0  # the caller has already applied the committed entries up to this one

    def memberships(self) -> list[tuple[int, Membership]]:
        """The configuration of the snapshot and the later ones, each with the index of its entry (§6)."""
        later = [entry for entry in self.entries if entry.index > self.snapshot_index]
        changes = [(entry.index, decode(entry.data)) for entry in later if entry.kind is EntryKind.CONFIGURATION]
        return [(self.snapshot_index, self.snapshot_membership), *changes]
