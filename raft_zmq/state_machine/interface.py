"""The interface of a replicated service: four functions and three rules.

1. The service is deterministic. The same operations in the same order must produce the same outcomes and the same state
   in every process. Do not use a clock, random numbers, `hash()` of bytes or strings, or set iteration order.
2. `apply` must not raise on bad client input, and should instead return an outcome that describes the error. An
   exception stops every node, unless the `on_apply_error` setting is `continue`.
3. A new instance ignores what an earlier one left in files. `restore` and the log rebuild the state (§7).

Nodes run `KeyValueStore` unless the `state_machine` setting names another class; see examples/counter.py. A service
need not detect retries, because `Replica` passes each client command to it only once.
"""

from collections.abc import Iterable, Iterator
from typing import Protocol


class StateMachine(Protocol):
    """The state machine of Figure 1. All functions run on one thread, except the iteration over a snapshot."""

    def apply(self, operation: bytes) -> bytes:
        """Execute an operation and return its outcome.

        Both are bytes in the service's own encoding (the key-value store: `wire.commands.Operation` and `Outcome`).
        Every node stores an outcome until the client acknowledges it, up to 1,024 per client. Keep outcomes below 16
        KiB.
        """

    def query(self, query: bytes) -> bytes:
        """Return the result of a read from the current state, without changing it (§8)."""

    def snapshot(self) -> Iterator[bytes]:
        """Return the current state as an iterator over chunks of about 64 KiB.

        The call itself must be fast. Another thread iterates while `apply` changes the state, and the chunks must not
        contain those changes. A generator function is run to its end at once, so it suits only a small state.
        """

    def restore(self, chunks: Iterable[bytes]) -> None:
        """Replace the state with a snapshot, given its chunks in order.

        Free the old state first, because both may not fit in memory. Raises StorageError for invalid chunks, which
        stops the node.
        """
