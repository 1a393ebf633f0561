"""A custom state machine with all four methods and its own encoding: locks with leases.

Run it with `raftctl local up --dir DIR --state-machine lock_service.py:LockService`, and pass encoded operations to
`RaftClient.execute`. In production, use the built-in locks (docs/build-on-it/python.md).

A lock belongs to its owner until the owner releases it or another client takes it after the lease expires. Replicas
must agree on when that happens, so they never read a clock. Instead, each command carries its client's time in
`now_ms`.

Client clocks may be skewed, so the service never compares them. A waiting client gets the lock once a full lease period
has passed on its own clock since its first request after the last renewal. Because the network may have delayed that
request, an owner should renew early or stop working a few seconds before its lease expires.
"""

from collections.abc import Iterable, Iterator
from typing import Annotated

import msgspec

from raft_zmq.errors import StorageError

Milliseconds = Annotated[int, msgspec.Meta(ge=0)]


class _Operation(msgspec.Struct, frozen=True, array_like=True, tag=True, forbid_unknown_fields=True):
    lock: str
    owner: str
    now_ms: Milliseconds  # from a monotonic clock, such as time.monotonic()


class Acquire(_Operation, frozen=True):
    """Acquire or renew the lock for `lease_ms`. Returns the current holder.

    If another client holds the lock, retry. The service measures the wait from the first attempt to the latest.
    """

    lease_ms: Milliseconds


class Release(_Operation, frozen=True):
    """Release the lock if the caller holds it. Returns the current holder, or nil."""


class _Lease(msgspec.Struct, array_like=True):
    owner: str
    lease_ms: int
    waiting_since_ms: dict[str, int]  # by waiting client, on its own clock


class _OldState(msgspec.Struct, array_like=True):
    """The state in version 0.1.0, in which all clients shared one clock."""

    now_ms: int
    until_ms: dict[str, tuple[str, int]]  # by lock: its owner and the lease's expiry time

    def leases(self) -> dict[str, _Lease]:
        """The unexpired leases, each with its remaining time."""
        left = {lock: (owner, until_ms - self.now_ms) for lock, (owner, until_ms) in self.until_ms.items()}
        return {lock: _Lease(owner, lease_ms, {}) for lock, (owner, lease_ms) in left.items() if lease_ms > 0}


class LockService:
    """Operations, queries (the name of a lock) and results (an owner, nil or [error]) use msgpack."""

    def __init__(self) -> None:
        self._leases: dict[str, _Lease] = {}  # by lock

    def apply(self, operation: bytes) -> bytes:
        """Apply an encoded Acquire or Release."""
        return msgspec.msgpack.encode(self._apply(operation))

    def query(self, query: bytes) -> bytes:
        """Return the holder of the named lock."""
        return msgspec.msgpack.encode(self._holder(query.decode(errors="replace")))

    def snapshot(self) -> Iterator[bytes]:
        """Encode everything as a single chunk, since there are few locks."""
        return iter([msgspec.msgpack.encode(self._leases)])

    def restore(self, chunks: Iterable[bytes]) -> None:
        """Restore the state from a snapshot, including one written by version 0.1.0."""
        try:
            found = msgspec.msgpack.decode(b"".join(chunks), type=dict[str, _Lease] | _OldState)
        except (msgspec.DecodeError, UnicodeDecodeError) as error:
            raise StorageError(f"The lock service's snapshot is invalid: {error}. Remove it.") from error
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
    """Whether the client has waited a full lease period. If its clock was reset, the wait starts over."""
    since_ms = min(wanted.now_ms, lease.waiting_since_ms.get(wanted.owner, wanted.now_ms))
    lease.waiting_since_ms[wanted.owner] = since_ms
    return wanted.now_ms - since_ms >= lease.lease_ms
