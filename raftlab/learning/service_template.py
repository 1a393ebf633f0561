"""My service above Raft. Test it with `raftlab grade`.

Request(client, number, op, key, value): `op` is put or append. The log can hold a request twice, with the same number.
"""

from raftlab.service_lesson import Node, Request


class MyService:
    """A key-value store. Every server has one, and applies the same entries."""

    def __init__(self, node: Node, snapshot: str = "") -> None:
        self.node = node  # answer(read, value)
        self.values: dict[str, str] = {}

    def apply(self, index: int, request: Request) -> str:
        """Execute the committed entry `index`. Returns the new value of the key for the client."""
        return ""

    def read(self, read: int, key: str, read_index: int) -> None:
        """Call node.answer(read, value) when the entries up to read_index are applied (§8)."""

    def snapshot(self) -> str:
        """Return all that another server needs to continue from here, as text (§7)."""
        return ""
