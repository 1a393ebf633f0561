"""A custom state machine with all four methods and its own encoding: locks with leases.

Run it with `raftctl local up --dir DIR --state-machine lock_service.py:LockService`, and pass encoded operations to
`RaftClient.execute`. For real work, use the built-in locks (docs/python.md).

A lock belongs to its owner until the owner releases it, or until another client takes it after the lease has ended.
Replicas must agree on when that is, so they read no clock: each command carries the time `now_ms` of its client.

The clocks of two clients may differ, so the service never compares them. Another client gets the lock when it has
waited for the length of the lease by its own clock, since its first request after the last renewal. The network may
have delayed that request. An owner therefore renews its lease early, or stops its work some seconds before the end.
"""

from collections.abc import Iterable, Iterator
from typing import Annotated

import msgspec

from raft_zmq.errors import StorageError

Milliseconds = Annotated[int, msgspec.Meta(ge=0)]


class _Operation(msgspec.Struct, frozen=True, array_like=True, tag=True, forbid_unknown_fields=True):
    lock: str
    owner: str
    now_ms: Milliseconds  # of a clock that nobody sets, such as time.monotonic()


class Acquire(_Operation, frozen=True):
    """Take the lock, or renew one's own, for `lease_ms`. Outcome: who holds it now.

    If that is another client, repeat the command: the service measures the wait from the first one to the last one.
    """

    lease_ms: Milliseconds


class Release(_Operation, frozen=True):
    """Give the lock back if it is one's own. Outcome: who holds it now, nil if nobody."""


class _Lease(msgspec.Struct, array_like=True):
    owner: str
    lease_ms: int
    waiting_since_ms: dict[str, int]  # by client that wants the lock, on its own clock


class _OldState(msgspec.Struct, array_like=True):
    """The state in version 0.1.0, in which all clients shared one clock."""

    now_ms: int
    until_ms: dict[str, tuple[str, int]]  # by lock: its owner, and the end of the lease

    def leases(self) -> dict[str, _Lease]:
        """The leases that have not ended, for the time that was left."""
        left = {lock: (owner, until_ms - self.now_ms) for lock, (owner, until_ms) in self.until_ms.items()}
        return {lock: _Lease(owner, lease_ms, {}) for lock, (owner, lease_ms) in left.items() if lease_ms > 0}


class LockService:
    """Operations, queries (the name of a lock) and outcomes (an owner, nil, or [error]) are msgpack."""

    def __init__(self) -> None:
        self._leases: dict[str, _Lease] = {}  # by lock

    def apply(self, operation: bytes) -> bytes:
        """Do an encoded Acquire or Release."""
        return msgspec.msgpack.encode(self._apply(operation))

    def query(self, query: bytes) -> bytes:
        """Who holds the lock of that name."""
        return msgspec.msgpack.encode(self._holder(query.decode(errors="replace")))

    def snapshot(self) -> Iterator[bytes]:
        """One chunk, encoded at once: locks are few."""
        return iter([msgspec.msgpack.encode(self._leases)])

    def restore(self, chunks: Iterable[bytes]) -> None:
        """Take over the state of a snapshot, also of version 0.1.0."""
        try:
            found = msgspec.msgpack.decode(b"".join(chunks), type=dict[str, _Lease] | _OldState)
        except (msgspec.DecodeError, UnicodeDecodeError) as error:
            raise StorageError(f"snapshot of the locks: expected their state, found: {error}. Remove it.") from error
        self._leases = found if isinstance(found, dict) else found.leases()

    def _apply(self, encoded: bytes) -> str | list[str] | None:
        try:
            operation = msgspec.msgpack.decode(encoded, type=Acquire | Release)
        except (msgspec.DecodeError, UnicodeDecodeError) as error:
            return [f"expected an Acquire or a Release, found: {error}"]
        lease = self._leases.get(operation.lock)
        if isinstance(operation, Release):
            if self._holder(operation.lock) == operation.owner:
                del self._leases[operation.lock]
        elif lease is None or lease.owner == operation.owner or _has_waited(lease, operation):
            self._leases[operation.lock] = _Lease(operation.owner, operation.lease_ms, {})
        return self._holder(operation.lock)

    def _holder(self, lock: str) -> str | None:
        lease = self._leases.get(lock)
        return lease.owner if lease else None


def _has_waited(lease: _Lease, wanted: Acquire) -> bool:
    """Whether the client has waited for the length of the lease. If its clock started again, the wait does too."""
    since_ms = min(wanted.now_ms, lease.waiting_since_ms.get(wanted.owner, wanted.now_ms))
    lease.waiting_since_ms[wanted.owner] = since_ms
    return wanted.now_ms - since_ms >= lease.lease_ms
