"""My service on top of Raft. Test it with `raftlab grade`.

Request(client, number, op, key, value): `op` is put or append. A retry can put the same request in the log twice.
"""

from raftlab.service_lesson import Node, Request


class MyService:
    """A key-value store. Each server runs its own instance and applies the same entries."""

    def __init__(self, node: Node, snapshot: str = "") -> None:
        self.node = node  # answer(read, value)
        self.values: dict[str, str] = {}

    def apply(self, index: int, request: Request) -> str:
        """Execute the committed entry `index`. Return the key's new value, which is sent to the client."""
        return ""

    def read(self, read: int, key: str, read_index: int) -> None:
        """Call node.answer(read, value) once the entries up to read_index have been applied (section 8)."""

    def snapshot(self) -> str:
        """Return a string with all the state that another server needs to resume from here (section 7)."""
        return ""
