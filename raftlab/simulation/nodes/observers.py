"""Clients that only read, and compare each response with the model."""

from random import Random

from raft_zmq.client.client import RaftClient
from raft_zmq.client.steps import run
from raft_zmq.client.store import Store
from raft_zmq.client.watch import CompactedError, WatchCursor
from raft_zmq.errors import InvariantError
from raftlab.base import rules
from raftlab.simulation.core.violated import violated
from raftlab.simulation.nodes import situations
from raftlab.simulation.nodes.model import Model
from raftlab.simulation.nodes.workloads import SimulatedWorkload

SMALL = b"random/"  # the keys of RandomOperations
FAR_BYTES = 1 << 20
_STALL_SHARE = 0.15  # of the steps
_NEW_WATCH_SHARE = 0.25  # of the other steps
_PREFIX_READ_SHARE = 0.5  # of the reads; the others are scans


class Observer(SimulatedWorkload):
    """Watches a prefix, sometimes from far behind, and reads ranges of keys."""

    clients = 1
    pause_s = 0.3
    only_reads = True

    def __init__(self, model: Model, prefix: bytes) -> None:
        self._model = model
        self._prefix = self._watched = prefix
        self._cursor = WatchCursor(prefix, 0)

    def step(self, client: RaftClient, name: str, rng: Random) -> None:  # noqa: ARG002
        if rng.random() < _STALL_SHARE:
            client.host.sleep(rng.uniform(0, 2))
        elif rng.random() < _NEW_WATCH_SHARE:  # it starts in the past
            self._watched = rng.choice((self._prefix, SMALL, SMALL + b"t0", SMALL + b"n"))
            self._cursor = WatchCursor(self._watched, rng.choice(self._model.states).revision)
        self._follow(client)

        first = self._model.revision
        if rng.random() < _PREFIX_READ_SHARE:
            self._model.check_read(client.get_prefix(SMALL), SMALL, first)
        else:
            self._scan(client, rng, first)

    def check(self, client: RaftClient) -> None:
        """Watch from far behind once more, now that the history is long."""
        for revision in (0, self._model.states[self._model.index // 2].revision):
            self._watched = self._prefix
            self._cursor = WatchCursor(self._prefix, revision)
            self._follow(client)

    def _scan(self, client: RaftClient, rng: Random, first: int) -> None:
        """Scan a random range, and check that the result matches the model at revision `first` or a later one."""
        after = SMALL + rng.choice((b"", b"n0", b"t0", b"t"))
        limit = rng.randint(1, 4)
        pairs = client.scan(SMALL, limit=limit, after=after)

        for revision in (state.revision for state in self._model.states if state.revision >= first):
            values = self._model.values_at(revision, SMALL)
            expected = sorted((key, value) for key, value in values.items() if key > after)
            if pairs == expected[:limit]:
                return
        raise violated(
            rules.READ_IS_FRESH, f"a scan of {limit} keys after {after!r} returned {pairs}, which is stale or wrong"
        )

    def _follow(self, client: RaftClient) -> None:
        after = self._cursor.revision or 0
        first = self._model.revision
        try:
            changes = run(client.engine, self._cursor.next_changes(Store(client.engine), self.timeout_s))
        except CompactedError as error:
            self._model.check_read(error.values, self._watched, first)
            self._cursor = WatchCursor(self._watched, error.values.revision)
            return

        until = self._cursor.revision or 0
        later = self._model.changes_after(after, self._watched)
        if until < after or changes != [change for change in later if change.revision <= until]:
            revisions = sorted({change.revision for change in changes})
            raise InvariantError(f"a watch from revision {after} to {until} has wrong changes, at {revisions}")

        backlog_bytes = sum(len(change.value or b"") for change in later if change.revision <= first)
        self.reached[situations.WATCH_BEHIND] += bool(changes) and backlog_bytes > FAR_BYTES
