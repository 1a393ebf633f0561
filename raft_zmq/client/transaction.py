"""Turn the arguments of `transact` into an operation."""

from collections.abc import Iterable, Mapping
from typing import NamedTuple, Protocol

from raft_zmq.client.checks import size_of
from raft_zmq.client.values import Values, read_revisions
from raft_zmq.wire import commands
from raft_zmq.wire.commands import Match

type Expected = Mapping[bytes, bytes | Match | None]


class HeldLock(Protocol):
    """The part of `lock.Lock` that a transaction uses."""

    name: bytes
    token: int

    @property
    def held(self) -> bool: ...

    def lose(self) -> None: ...


class Transaction(NamedTuple):
    """The arguments of `RaftClient.transact`."""

    require: Iterable[HeldLock]
    expect: Expected
    put: Mapping[bytes, bytes]
    delete: Iterable[bytes]
    flags: Mapping[bytes, int]
    attach: Mapping[bytes, HeldLock]
    detach: Iterable[bytes]

    def locks(self) -> list[HeldLock]:
        """Return the locks that must be held. Of two with one name, the older one comes first, because it is lost."""
        named = {id(lock): acquired(lock) for lock in (*self.require, *self.attach.values())}
        return sorted(named.values(), key=lambda lock: lock.token)

    def operation(self, locks: Iterable[HeldLock]) -> commands.Transaction:
        """Return the oldest kind of operation that can express it, so that it works until an upgrade is finalized."""
        for value in self.put.values():
            size_of("value", value, commands.VALUE_BYTES_MAX)  # None would delete the key
        tokens = tuple((lock.name, lock.token) for lock in locks)
        writes = (*self.put.items(), *((key, None) for key in self.delete))
        transaction = commands.Transact(tokens, self._values(), writes)

        prefixes = tuple(sorted(self.expect.prefixes)) if isinstance(self.expect, Values) else ()
        matches, owners = self._matches(), self._owners()
        if matches or owners or self.flags:
            return commands.ExtendedTransact(prefixes, transaction, matches, tuple(self.flags.items()), owners)
        return commands.TransactOnPrefixes(prefixes, transaction) if prefixes else transaction

    def _values(self) -> tuple[tuple[bytes, bytes | None], ...]:
        expect = self.expect
        absent = expect.absent.difference(expect) if isinstance(expect, Values) else ()
        values = ((key, value) for key, value in expect.items() if not isinstance(value, Match))
        return (*values, *((key, None) for key in sorted(absent)))

    def _matches(self) -> tuple[tuple[bytes, Match], ...]:
        expect = self.expect
        read = read_revisions(expect) if isinstance(expect, Values) else {}
        asked = ((key, match) for key, match in expect.items() if isinstance(match, Match))
        return (*asked, *((key, Match(modified=revision)) for key, revision in read.items()))

    def _owners(self) -> tuple[tuple[bytes, bytes | None], ...]:
        return (*((key, lock.name) for key, lock in self.attach.items()), *((key, None) for key in self.detach))


def acquired(lock: HeldLock) -> HeldLock:
    """Return the lock, or raise TypeError if it is not the result of a `with` statement.

    The object that `client.lock` returns can be entered many times, so it has no fencing token of its own.
    """
    if not hasattr(lock, "token"):
        raise TypeError(
            f"Expected the lock that a `with` statement returns, found {type(lock).__name__}. "
            "Write `with client.lock(name) as lock:`, and pass that `lock`."
        )
    return lock


def is_lost(lock: HeldLock) -> bool:
    """Whether the lock is known to be lost. An object without `is_lost` counts as lost unless it is `held`.

    A `Lock` can be valid without being `held`, in a child process. A caller's own class need not know that.
    """
    return getattr(lock, "is_lost", not lock.held)
