"""Workloads for the revisions of keys and writes, and for watches that resume, select one key or return states."""

from itertools import groupby, islice
from random import Random

from raft_zmq import Receipt
from raft_zmq.client.client import RaftClient
from raft_zmq.client.watch import CompactedError
from raft_zmq.errors import InvariantError
from raft_zmq.wire.commands import Change
from raftlab.simulation.nodes import situations
from raftlab.simulation.nodes.model import Model
from raftlab.simulation.nodes.store_workloads import PAUSE_S
from raftlab.simulation.nodes.workloads import SimulatedWorkload

STATES = b"state/"
KEYS = (b"state/a", b"state/a-old", b"state/b")  # the first is a prefix of the second
VALUES = (b"idle", b"running")  # so few that a key often changes back
RECENT_CHANGES = 8  # a watch starts after one of these


class StateChanges(SimulatedWorkload):
    """Clients read keys, change them, and then use the read as the condition of a transaction."""

    clients = 2
    pause_s = PAUSE_S

    def __init__(self, model: Model) -> None:
        self._model = model

    def step(self, client: RaftClient, name: str, rng: Random) -> None:  # noqa: ARG002
        first = self._model.revision
        values = client.get_many(KEYS) if rng.random() < 0.5 else client.get_prefix(STATES)
        self._model.check_read(values, STATES, first)

        key = rng.choice(KEYS)
        for _ in range(rng.choice((0, 0, 1, 2))):
            self._write(client, key, rng.choice((*VALUES, None)))

        put = {key: rng.choice(VALUES) for key in KEYS}
        with Receipt() as receipt:
            has_matched = client.transact(expect=values, put=put, flags={key: (flags := rng.getrandbits(64))})

        before = receipt.revision - 1
        is_unchanged = self._model.keys_at(before, STATES) == self._model.keys_at(values.revision, STATES)
        if has_matched != is_unchanged:
            raise InvariantError(
                f"a transaction at revision {receipt.revision} on a read at {values.revision} returned {has_matched}"
            )
        if has_matched and self._model.written(receipt.revision, key, put[key]).flags != flags:
            raise InvariantError(f"the transaction at revision {receipt.revision} did not set the flags of {key!r}")
        self.reached[situations.CHANGED_BACK] += not has_matched and values == self._model.values_at(before, STATES)

    def check(self, client: RaftClient) -> None:
        first = self._model.revision
        self._model.check_read(client.get_prefix(STATES), STATES, first)

    def _write(self, client: RaftClient, key: bytes, value: bytes | None) -> None:
        if value is not None:
            self._model.written(client.put(key, value) or 0, key, value)
            return

        with Receipt() as receipt:
            has_existed = client.delete(key)
        if has_existed:
            self._model.written(receipt.revision, key, None)


class Subscribers(SimulatedWorkload):
    """Watches the keys of `StateChanges` from a recent change, until it has seen one that is still in the future."""

    clients = 2
    pause_s = PAUSE_S
    only_reads = True

    def __init__(self, model: Model) -> None:
        self._model = model

    def step(self, client: RaftClient, name: str, rng: Random) -> None:  # noqa: ARG002
        while not (changes := self._model.changes_after(0, STATES)):
            client.host.sleep(PAUSE_S)

        handled = rng.choice(changes[-RECENT_CHANGES:])
        first = self._model.revision
        try:
            rng.choice((self._resume, self._take_transactions, self._watch_key, self._follow))(client, handled)
        except CompactedError as error:
            if error.values.revision < first:
                raise InvariantError(f"a watch after revision {first} must start over at an older one") from error

    def check(self, client: RaftClient) -> None:
        """Check nothing, because each step does."""

    def _resume(self, client: RaftClient, handled: Change) -> None:
        def expected() -> list[Change]:
            changes = self._model.changes_after(0, STATES)
            return changes[changes.index(handled) + 1 :]

        self.reached[situations.WITHIN_TRANSACTION] += any(each.revision == handled.revision for each in expected())
        with client.watch(STATES, after=handled) as watch:
            _check(f"a watch after {handled}", list(islice(watch, len(expected()) + 1)), expected())

    def _take_transactions(self, client: RaftClient, handled: Change) -> None:
        def expected() -> list[list[Change]]:
            changes = self._model.changes_after(handled.revision, STATES)
            return [list(group) for _, group in groupby(changes, lambda change: change.revision)]

        with client.watch(STATES, after=handled.revision) as watch:
            _check("a watch of transactions", list(islice(watch.transactions(), len(expected()) + 1)), expected())

    def _watch_key(self, client: RaftClient, handled: Change) -> None:
        def expected() -> list[Change]:
            return [change for change in self._model.changes_after(handled.revision, STATES) if change.key == KEYS[0]]

        with client.watch(key=KEYS[0], after=handled.revision) as watch:
            _check("a watch of one key", list(islice(watch, len(expected()) + 1)), expected())

    def _follow(self, client: RaftClient, _handled: Change) -> None:
        first = self._model.revision
        with client.follow(STATES) as states:
            for values in islice(states, 2):
                self._model.check_read(values, STATES, first)
                first = values.revision + 1


def _check[T](what: str, found: list[T], expected: list[T]) -> None:
    if found != expected[: len(found)]:
        raise InvariantError(f"{what} returned {found} instead of {expected[: len(found)]}")
