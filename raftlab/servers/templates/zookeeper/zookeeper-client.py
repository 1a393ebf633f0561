"""The lab's client for ZooKeeper, with no dependencies: one JSON line in, one line out.

Each key is a znode under the root. Reads start with `sync`, as the documentation recommends for up-to-date data.
"""

import json
import socket
import struct
import sys

CREATE, GET, SET, SYNC = 1, 4, 5, 9
NO_NODE, NODE_EXISTS = -101, -110
TIMEOUT_MS = 4000


def text(value: str) -> bytes:
    """Encode a length-prefixed string."""
    return struct.pack(">i", len(value.encode())) + value.encode()


OPEN_ACL = struct.pack(">ii", 1, 31) + text("world") + text("anyone")  # the ACL for new znodes


class Session:
    """A connection to one server."""

    def __init__(self, node: str) -> None:
        host, port = node.rsplit(":", 1)
        self._socket = socket.create_connection((host, int(port)))
        self._send(struct.pack(">iqiqi16x", 0, 0, TIMEOUT_MS, 0, 16))
        self._receive()

    def _send(self, message: bytes) -> None:
        self._socket.sendall(struct.pack(">i", len(message)) + message)

    def _receive(self) -> bytes:
        (length,) = struct.unpack(">i", self._read(4))
        return self._read(length)

    def _read(self, length: int) -> bytes:
        data = self._socket.recv(length, socket.MSG_WAITALL)
        if len(data) < length:
            raise OSError("the server closed the connection")
        return data

    def request(self, kind: int, body: bytes) -> tuple[int, bytes]:
        """Return the error code and the content of the response."""
        self._send(struct.pack(">ii", 1, kind) + body)
        response = self._receive()
        return struct.unpack(">i", response[12:16])[0], response[16:]


def execute(session: Session, op: str, path: str, value: str) -> dict[str, object]:
    """Execute an operation, and return the result line for the lab."""
    if op == "put":
        change = text(path) + text(value) + struct.pack(">i", -1)
        error, _ = session.request(SET, change)
        if error == NO_NODE:
            error, _ = session.request(CREATE, text(path) + text(value) + OPEN_ACL + struct.pack(">i", 0))
            if error == NODE_EXISTS:
                error, _ = session.request(SET, change)
        return {"error": error} if error else {"ok": True}
    session.request(SYNC, text(path))
    error, data = session.request(GET, text(path) + b"\0")
    if error:
        return {"ok": True, "value": None} if error == NO_NODE else {"error": error}
    return {"ok": True, "value": data[4 : 4 + struct.unpack(">i", data[:4])[0]].decode()}


sessions: dict[str, Session] = {}
for request in map(json.loads, sys.stdin):
    node = request["node"]
    try:
        session = sessions.get(node) or Session(node)
    except OSError:
        answer: dict[str, object] = {"ok": False, "refused": True}  # without a session, nothing was sent
    else:
        sessions[node] = session
        try:
            answer = execute(session, request["op"], f"/{request['key']}", request.get("value", ""))
        except (OSError, struct.error) as problem:
            del sessions[node]
            answer = {"error": str(problem)}  # outcome unknown
    print(json.dumps(answer), flush=True)
