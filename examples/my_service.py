"""A service on top of Raft: a store that executes each request once (lesson 8 in docs/learn/write-your-own.md)."""

import json

from raftlab.service_lesson import Node, Request


class MyService:
    """One server's state. It depends only on the log, so it is the same on every server."""

    def __init__(self, node: Node, snapshot: str = "") -> None:
        self.node = node
        self.applied = 0
        self.values: dict[str, str] = {}
        self.last: dict[str, tuple[int, str]] = {}  # by client: the number of its last request, and the response
        self.reads: list[tuple[int, str, int]] = []  # pending: number, key, read_index
        if snapshot:
            self.applied, self.values, self.last = json.loads(snapshot)

    def apply(self, index: int, request: Request) -> str:
        """Execute a committed entry, unless it is a duplicate of an earlier one (§8)."""
        self.applied = index
        number, response = self.last.get(request.client, (0, ""))
        if request.number > number:
            before = self.values.get(request.key, "") if request.op == "append" else ""
            response = self.values[request.key] = before + request.value
            self.last[request.client] = (request.number, response)
        self.answer_reads()
        return response

    def read(self, read: int, key: str, read_index: int) -> None:
        """A read must see every write acknowledged before it began, so it may have to wait (§8)."""
        self.reads.append((read, key, read_index))
        self.answer_reads()

    def answer_reads(self) -> None:
        """Respond to the reads whose read_index has been applied."""
        waiting = []
        for read, key, read_index in self.reads:
            if read_index <= self.applied:
                self.node.answer(read, self.values.get(key, ""))
            else:
                waiting.append((read, key, read_index))
        self.reads = waiting

    def snapshot(self) -> str:
        """Include each client's last request, because it may be retried after the snapshot (§7)."""
        return json.dumps([self.applied, self.values, self.last])
