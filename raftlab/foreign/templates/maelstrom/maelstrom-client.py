"""The lab's client for maelstrom-bridge.py: one line of JSON in, one line out.

The lab uses strings, but lin-kv nodes may expect integers. A key becomes its hash. A value becomes its offset in the
file VALUES, which all clients of a run share, and which also decodes the numbers in the nodes' logs.
"""

import hashlib
import json
import os
import socket
import sys
from typing import Any

VALUES = "maelstrom-values.txt"
KEY_BYTES = 6  # JavaScript's numbers are exact up to 53 bits
KEY_DOES_NOT_EXIST = 20
DEFINITE = {1, 10, 11, 12, 14, 20, 21, 22, 30}  # Maelstrom's error codes for an operation that did not happen

Body = dict[str, Any]


def to_number(value: str) -> int:
    line = f"{value}\n".encode()
    with open(VALUES, "ab", buffering=0) as file:  # noqa: PTH123 - pathlib takes long to import
        file.write(line)
        return os.lseek(file.fileno(), 0, os.SEEK_CUR)


def to_value(number: object) -> str | None:
    """The value that ends at this offset. A number that no client wrote stays visible as it is."""
    if number is None:
        return None
    with open(VALUES, "a+b") as file:  # noqa: PTH123
        if isinstance(number, int) and 0 < number <= file.tell():
            file.seek(max(0, number - 256))
            before = file.read(number - file.tell())
            if before.endswith(b"\n"):
                return before.splitlines()[-1].decode()
    return json.dumps(number)


def to_body(request: Body) -> Body:
    key = int.from_bytes(hashlib.sha256(request["key"].encode()).digest()[:KEY_BYTES], "big")
    if request["op"] == "put":
        return {"type": "write", "key": key, "value": to_number(request["value"])}
    return {"type": "read", "key": key}


def to_result(request: Body, response: Body) -> Body:
    """A result without "ok" means that the operation may have happened."""
    if response.get("type") == f"{request['type']}_ok":
        return {"ok": True, "value": to_value(response.get("value"))} if request["type"] == "read" else {"ok": True}
    code = response.get("code") if response.get("type") == "error" else None
    if code == KEY_DOES_NOT_EXIST and request["type"] == "read":
        return {"ok": True, "value": None}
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
