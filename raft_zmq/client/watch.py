"""The position of a watch, which requests the changes after it from whichever node is the leader."""

from raft_zmq.client.checks import size_of
from raft_zmq.client.outages import pause_or_raise
from raft_zmq.client.steps import Steps
from raft_zmq.client.store import Store, Values
from raft_zmq.errors import RaftLabError, RejectedError
from raft_zmq.wire.commands import KEY_BYTES_MAX, Change

WAIT_S = 5.0  # of one long poll, and so the time in which a watcher notices a leader that hangs


class CompactedError(RaftLabError):
    """A watch cannot continue without a gap. `values` is the current state of its prefix, with the revision."""

    def __init__(self, after: int, values: Values) -> None:
        super().__init__(
            f"The cluster no longer has the changes after revision {after}. Continue from the current values, at "
            f"revision {values.revision}."
        )
        self.values = values


class WatchCursor:
    """`revision` is that up to which all changes were returned; None before the start of a watch from now on."""

    def __init__(self, prefix: bytes, after: int | None) -> None:
        size_of("prefix", prefix, KEY_BYTES_MAX)
        if not (after is None or (isinstance(after, int) and 0 <= after < 1 << 63)):
            raise RejectedError("invalid", f"after: expected a revision, found {after!r}")
        self._prefix = prefix
        self.revision = after
        self._bootstrap_id: str | None = None  # it changes with a restore or a recovery, which may undo changes

    def start(self, store: Store, timeout_s: float) -> Steps[None]:
        """Fix the revision of a watch from now on."""
        if self.revision is None:
            found = yield from store.changes(self._prefix, None, 0.0, timeout_s)
            self.revision, self._bootstrap_id = found.revision, found.bootstrap_id

    def next_changes(self, store: Store, timeout_s: float) -> Steps[list[Change]]:
        """Return the next changes, or none after a while. Raises CompactedError."""
        try:
            found = yield from store.changes(self._prefix, self.revision, WAIT_S, timeout_s)
            if found.compacted or self._bootstrap_id not in (None, found.bootstrap_id):
                raise CompactedError(self.revision or 0, (yield from store.get_prefix(self._prefix, timeout_s)))
        except RaftLabError as error:
            yield from pause_or_raise(error, f"The watch of {self._prefix!r}")
            return []
        self.revision, self._bootstrap_id = found.revision, found.bootstrap_id
        return found.changes
