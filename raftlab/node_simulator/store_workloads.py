"""Workloads for locks, transactions and watches."""

import logging
from itertools import groupby
from random import Random

from raft_zmq.client import lock as locking
from raft_zmq.client.client import RaftClient
from raft_zmq.client.lock import Lock
from raft_zmq.client.steps import run
from raft_zmq.client.store import Store, Values
from raft_zmq.client.watch import CompactedError, WatchCursor
from raft_zmq.errors import InvariantError, LockBusyError
from raft_zmq.state_machine.kv import PAGE_PAIRS_MAX
from raft_zmq.wire.commands import Change, Transact
from raftlab.node_simulator.workloads import Workload

LOCK = b"job"
TTL_S = 1.0

BANK = b"bank/"
ACCOUNTS = (b"bank/a", b"bank/b", b"bank/y", b"bank/z")
SEQUENCE = b"bank/transfers"  # number of transfers
BALANCE = 100
# Keys between the accounts, so that reading the whole bank takes two pages.
PADDING = {b"bank/m%d" % number: b"" for number in range(PAGE_PAIRS_MAX)}

logging.getLogger("raft_zmq.client").addHandler(logging.NullHandler())  # outages are expected here


class LockHolders(Workload):
    """Clients contend for a lock and write under it. Some stall just before writing, and some never release it."""

    def __init__(self) -> None:
        self._newest: Lock | None = None

    def step(self, client: RaftClient, name: str, rng: Random) -> None:  # noqa: ARG002
        store, lock = Store(client.engine), Lock(LOCK, TTL_S, client.host)
        try:
            run(store.engine, locking.acquire(lock, store, TTL_S, self.timeout_s))
            self._acquired(lock)
            for _ in range(rng.choice((0, 0, 1, 3))):
                run(store.engine, locking.renew(lock, store))
            if rng.random() < 0.3:
                client.host.sleep(rng.uniform(0, 2 * TTL_S))
            self._write(client, lock)
        except LockBusyError:
            pass
        if rng.random() < 0.9:
            run(store.engine, locking.release(lock, store, self.timeout_s))

    def check(self, client: RaftClient) -> None:
        store, lock = Store(client.engine), Lock(LOCK, TTL_S, client.host)
        try:
            run(store.engine, locking.acquire(lock, store, 5 * TTL_S, self.timeout_s))
        except LockBusyError as error:
            raise InvariantError("an abandoned lock does not expire") from error
        self._acquired(lock)

    def _acquired(self, lock: Lock) -> None:
        before, self._newest = self._newest, lock
        if before is not None and before.held:
            raise InvariantError(f"two clients hold the lock, with tokens {before.token} and {lock.token}")
        if before is not None and before.token >= lock.token:
            raise InvariantError(f"fencing token {lock.token} was issued after {before.token}")

    def _write(self, client: RaftClient, lock: Lock) -> None:
        """Bypass the client-side check, like a process that stalls right after passing it."""
        has_passed_on = self._newest is not lock
        output = client.write(Transact(((LOCK, lock.token),), (), ((b"job/token", b"%d" % lock.token),)))
        if output is True and has_passed_on:
            raise InvariantError(f"a write with token {lock.token} was applied after the lock changed hands")


class Transfers(Workload):
    """Clients move money between accounts and count the transfers. Every read must show the same total."""

    pause_s = 0.1

    def step(self, client: RaftClient, name: str, rng: Random) -> None:  # noqa: ARG002
        values = client.get_prefix(BANK) if rng.random() < 0.2 else client.get_many([*ACCOUNTS, SEQUENCE])
        if SEQUENCE not in values:
            client.transact(put=PADDING)
            client.transact(expect={SEQUENCE: None}, put={SEQUENCE: b"0", **dict.fromkeys(ACCOUNTS, b"%d" % BALANCE)})
            return
        _check_total(values, "a read")
        source, target = rng.sample(ACCOUNTS, 2)
        amount = rng.randint(1, 9)
        added = {source: -amount, target: amount, SEQUENCE: 1}
        client.transact(
            expect={key: values[key] for key in added},
            put={key: b"%d" % (int(values[key]) + number) for key, number in added.items()},
        )

    def check(self, client: RaftClient) -> None:
        _check_total(client.get_prefix(BANK), "the last read")


class Watchers(Workload):
    """Clients mirror the accounts of `Transfers`. Some are so slow that nodes compact changes they still need."""

    clients = 2

    def __init__(self) -> None:
        self._copies: dict[str, tuple[WatchCursor, Values]] = {}

    def step(self, client: RaftClient, name: str, rng: Random) -> None:
        if name in self._copies:
            self._follow(client, name)
        elif SEQUENCE in (values := client.get_prefix(BANK)):
            self._copies[name] = WatchCursor(BANK, values.revision), values
        if rng.random() < 0.1:
            client.host.sleep(rng.uniform(0, 1.5))

    def check(self, client: RaftClient) -> None:
        final = client.get_prefix(BANK)
        for name in self._copies:
            while (self._copies[name][0].revision or 0) < final.revision:
                self._follow(client, name)
            if self._copies[name][1] != final:
                raise InvariantError("a watcher has missed the last changes")

    def _follow(self, client: RaftClient, name: str) -> None:
        cursor, values = self._copies[name]
        try:
            changes = run(client.engine, cursor.next_changes(Store(client.engine), self.timeout_s))
        except CompactedError as error:
            self._copies[name] = WatchCursor(BANK, error.values.revision), error.values
            return
        for revision, group in groupby(changes, lambda change: change.revision):
            _apply_transfer(values, revision, list(group))


def _apply_transfer(values: Values, revision: int, changes: list[Change]) -> None:
    if revision <= values.revision:
        raise InvariantError(f"a watcher got revision {revision} after revision {values.revision}")
    before = int(values[SEQUENCE])
    values.update({change.key: change.value or b"" for change in changes})
    values.revision = revision
    if changes[0].key not in PADDING and int(values[SEQUENCE]) != before + 1:
        raise InvariantError(f"a watcher got transfer {int(values[SEQUENCE])} after transfer {before}")
    _check_total(values, "a watcher's copy")


def _check_total(values: Values, where: str) -> None:
    total = sum(int(values.get(account, 0)) for account in ACCOUNTS)
    if total != BALANCE * len(ACCOUNTS):
        raise InvariantError(f"{where} shows a partial transaction: a total of {total} at revision {values.revision}")
