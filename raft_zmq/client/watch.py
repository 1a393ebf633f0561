"""A watch's position, from which it requests further changes from the current leader.

A watch is a series of long polls, so resuming is an ordinary retry, and a slow watcher costs the node nothing. A pushed
stream would need a queue and flow control for each watcher, and its own handling of failover and forwarding.
"""

from raft_zmq.client.checks import size_of
from raft_zmq.client.outages import pause_or_raise
from raft_zmq.client.steps import Steps
from raft_zmq.client.store import Store, Values
from raft_zmq.errors import RaftLabError, RejectedError
from raft_zmq.wire.commands import KEY_BYTES_MAX, Change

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


class WatchCursor:
    """The position of a watch, from which it requests the next changes.

    All changes up to `revision` have been returned. It is None until a watch without `after` has started.
    """

    def __init__(self, prefix: bytes, after: int | None) -> None:
        size_of("prefix", prefix, KEY_BYTES_MAX)
        if not (after is None or (isinstance(after, int) and 0 <= after < 1 << 63)):
            raise RejectedError("invalid", f"after: expected a revision, found {after!r}")
        self._prefix = prefix
        self.revision = after
        self._bootstrap_id: str | None = None  # changes after a restore or recovery, which may undo writes

    def start(self, store: Store, timeout_s: float) -> Steps[None]:
        """Pin a watch without `after` to the current revision."""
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
            yield from pause_or_raise(error, f"the watch on {self._prefix!r}")
            return []
        self.revision, self._bootstrap_id = found.revision, found.bootstrap_id
        return found.changes
