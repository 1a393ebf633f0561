"""Lesson 8: write the service on top of Raft. Each server passes its committed entries to its own instance, in order.

A client retries a request that times out, so the same request can appear in the log twice.
"""

from typing import Protocol

import msgspec


class Request(msgspec.Struct, frozen=True):
    """A client command. `number` is the client's sequence number, which stays the same on a retry."""

    client: str
    number: int
    op: str  # put: set the key's value; append: add to the end of it
    key: str
    value: str


class Node(Protocol):
    """The node methods that your class can call."""

    def answer(self, read: int, value: str) -> None:
        """Respond to a read."""


class Service(Protocol):
    """The interface that your class implements."""

    def __init__(self, node: Node, snapshot: str = "") -> None:
        """Start empty, or restore the state from a snapshot."""

    def apply(self, index: int, request: Request) -> str:
        """Execute a committed entry. Return the response for its client, which is the key's new value."""

    def read(self, read: int, key: str, read_index: int) -> None:
        """Handle a read. Call node.answer once the entries up to `read_index` have been applied (§8)."""

    def snapshot(self) -> str:
        """Return all the state that another server needs to resume from here (§7)."""
