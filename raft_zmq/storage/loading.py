"""Rebuild the state machine while the log is read, so that a restart needs no more memory than running did.

A snapshot can hold data that later entries delete. Loading it beside the whole log would therefore need more memory
than the node ever used. Applying each entry as soon as a record shows that it is committed repeats the node's history.
"""

from collections.abc import Iterable, Sequence
from typing import Protocol

from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry
from raft_zmq.storage.replay import Replay
from raft_zmq.storage.snapshot_file import SnapshotMeta


class Loadable(Protocol):
    """What storage needs of a `state_machine.replica.Replica`."""

    last_applied: int
    last_applied_term: int

    def restore(self, chunks: Iterable[bytes], membership: Membership) -> None: ...

    def apply(self, entries: Sequence[Entry]) -> object: ...


def apply_committed(replica: Loadable, snapshot: SnapshotMeta, replay: Replay) -> None:
    """Apply the committed entries that follow the replica's state, and free those that the snapshot covers."""
    replay.forget_up_to(snapshot.index)
    applied = replica.last_applied
    # The log does not match a snapshot whose installation a crash interrupted (rule 20).
    if replay.hard_state.commit_index > applied and replay.term_at(applied) == replica.last_applied_term:
        replica.apply(
            replay.entries[applied - replay.start_index : replay.hard_state.commit_index - replay.start_index]
        )
