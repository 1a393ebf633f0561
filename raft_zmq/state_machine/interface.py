"""The interface of a replicated service: four functions and three rules.

1. The service is deterministic. The same operations in the same order give the same outcomes and the same state in
   every process. Do not use a clock, random numbers, `hash()` of bytes or text, or the order of a set.
2. `apply` does not raise because of bytes from a client, but returns an outcome that describes the error. An exception
   stops every node, unless the setting `on_apply_error` is `continue`.
3. The state is in memory only. After a restart, `restore` and the log after the snapshot rebuild it (§7).

Nodes run `KeyValueStore` unless the setting `state_machine` names another class; see examples/counter.py. A service
need not detect retries, because `Replica` passes each command of a client session to it only once.
"""

from collections.abc import Iterable, Iterator
from typing import Protocol


class StateMachine(Protocol):
    """The state machine of Figure 1. All functions run on one thread, except the iteration over a snapshot."""

    def apply(self, operation: bytes) -> bytes:
        """Execute an operation and return its outcome.

        Both are bytes in the service's own encoding (the key-value store: `wire.commands.Operation` and `Outcome`).
        Every node stores an outcome until the client acknowledges it, up to 1,024 for each client. Keep outcomes below
        16 KiB.
        """

    def query(self, query: bytes) -> bytes:
        """Return the result of a read from the current state, without changing it (§8)."""

    def snapshot(self) -> Iterator[bytes]:
        """Return the state at this call as an iterator over chunks of about 64 KiB.

        The call itself must be fast. Another thread iterates while `apply` changes the state, and the chunks must not
        contain those changes.
        """

    def restore(self, chunks: Iterable[bytes]) -> None:
        """Replace the state with that of a snapshot, given its chunks in order.

        Free the old state first, as the memory may be too small for both. Raises StorageError for invalid chunks, which
        stops the node.
        """
