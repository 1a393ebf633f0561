"""The lab's client for maelstrom-bridge.py: one line of JSON in, one line out.

The lab uses strings, but lin-kv nodes may expect integers. A key becomes its hash. A value becomes its offset in the
file VALUES, which all clients of a run share, and which also decodes the numbers in the nodes' logs.
"""

import hashlib
import json
import socket
import sys
from pathlib import Path
from typing import Any

VALUES = Path("maelstrom-values.txt")
KEY_BYTES = 6  # JavaScript's numbers are exact up to 53 bits
KEY_DOES_NOT_EXIST, PRECONDITION_FAILED = 20, 22
DEFINITE = {1, 10, 11, 12, 14, 20, 21, 22, 30}  # Maelstrom's error codes for an operation that did not happen

Body = dict[str, Any]


def to_number(value: str) -> int:
    """The offset at which the value's first line ends."""
    line = f"\n{value}\n".encode()
    if line not in read_values():
        with VALUES.open("ab") as file:
            file.write(line)
    return read_values().index(line) + len(line)


def read_values() -> bytes:
    return VALUES.read_bytes() if VALUES.exists() else b""


def to_value(number: object) -> str | None:
    """The value that ends at this offset. A number that no client wrote is returned unchanged."""
    if number is None:
        return None
    before = read_values()[:number] if isinstance(number, int) else b""
    value = before.removesuffix(b"\n").rpartition(b"\n")[2]
    return value.decode() if value and len(before) == number and before.endswith(b"\n") else json.dumps(number)


def to_body(request: Body) -> Body:
    key = int.from_bytes(hashlib.sha256(request["key"].encode()).digest()[:KEY_BYTES], "big")
    if request["op"] == "put":
        return {"type": "write", "key": key, "value": to_number(request["value"])}
    if request["op"] == "cas":
        return {"type": "cas", "key": key, "from": to_number(request["expected"]), "to": to_number(request["value"])}
    return {"type": "read", "key": key}


def to_result(request: Body, response: Body) -> Body:
    """Convert a Maelstrom response to a result for the lab.

    A result without "ok" means that the operation may have happened.
    """
    kind = request["type"]
    is_ok = response.get("type") == f"{kind}_ok"
    code = response.get("code") if response.get("type") == "error" else None
    if kind == "read" and (is_ok or code == KEY_DOES_NOT_EXIST):
        return {"ok": True, "value": to_value(response.get("value")) if is_ok else None}
    if kind == "cas" and (is_ok or code in (KEY_DOES_NOT_EXIST, PRECONDITION_FAILED)):
        return {"ok": True, "swapped": is_ok}
    if is_ok:
        return {"ok": True}
    return {"ok": False, "error": response} if code in DEFINITE else {"error": response}


def execute(node: str, request: Body) -> Body:
    host, _, port = node.rpartition(":")
    try:
        connection = socket.create_connection((host, int(port)))
    except OSError:
        return {"ok": False, "refused": True}
    try:
        with connection, connection.makefile("rb") as responses:
            connection.sendall(json.dumps(request).encode() + b"\n")
            line = responses.readline()
    except OSError as error:
        return {"error": str(error)}
    return to_result(request, json.loads(line)) if line.endswith(b"\n") else {"error": "no response"}


if __name__ == "__main__":
    for operation in map(json.loads, sys.stdin):
        print(json.dumps(execute(operation["node"], to_body(operation))), flush=True)
