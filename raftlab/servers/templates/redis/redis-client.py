"""The lab's client for Redis: one JSON line in, one line out."""

import json
import socket
import sys

NOT_DONE = ("-READONLY", "-LOADING", "-MASTERDOWN", "-NOREPLICAS")  # try another node
# A replica rejects PERSIST because it is a write command, so only a master serves reads.
GET = """redis.call('PERSIST', KEYS[1])
return redis.call('GET', KEYS[1])"""
CAS = """redis.call('PERSIST', KEYS[1])
if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('SET', KEYS[1], ARGV[2]) return 1 end return 0"""


def execute(node: str, *words: str) -> dict[str, object]:
    """Execute a command."""
    host, port = node.rsplit(":", 1)
    try:
        connection = socket.create_connection((host, int(port)))
    except OSError:
        return {"ok": False, "refused": True}  # nothing was sent
    with connection, connection.makefile("r", newline="\r\n") as answers:
        connection.sendall("".join([f"*{len(words)}\r\n", *(f"${len(word)}\r\n{word}\r\n" for word in words)]).encode())
        line = answers.readline().strip()
        if line.startswith(NOT_DONE) or "-READONLY " in line:  # before Redis 7, a script wraps it in its own error
            return {"ok": False, "error": line}
        if line == "$-1":
            return {"ok": True, "value": None}
        if line.startswith(":"):
            return {"ok": True, "swapped": line == ":1"} if words[0] == "EVAL" else {"ok": True, "value": int(line[1:])}
        if line.startswith("$"):
            return {"ok": True, "value": answers.readline().strip()}
        return {"ok": True} if line == "+OK" else {"error": line}


for request in map(json.loads, sys.stdin):
    key, value = request["key"], str(request.get("value"))
    command = {
        "get": ("EVAL", GET, "1", key),
        "put": ("SET", key, value),
        "cas": ("EVAL", CAS, "1", key, request.get("expected", ""), value),
        "append": ("APPEND", key, value),
        "incr": ("INCRBY", key, value),
    }[request["op"]]
    try:
        answer = execute(request["node"], *command)
    except OSError as error:
        answer = {"error": str(error)}  # outcome unknown
    print(json.dumps(answer), flush=True)
