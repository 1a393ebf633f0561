"""The lab's client for a NATS JetStream key-value bucket, with no dependencies: one JSON line in, one line out.

The bucket's leader executes all operations, regardless of which server receives them.
"""

import base64
import json
import socket
import sys
import uuid
from typing import Any

BUCKET = {
    "name": "KV_lab",
    "subjects": ["$KV.lab.>"],
    "num_replicas": 3,
    "max_msgs_per_subject": 1,
    "allow_rollup_hdrs": True,
    "deny_delete": True,
    "discard": "new",
}
NO_KEY, NO_BUCKET = 10037, 10059


def ask(node: str, subject: str, message: str, limit_s: float | None = None) -> dict[str, Any] | None:
    """Return the response to a request; None if it definitely was not executed."""
    host, port = node.rsplit(":", 1)
    with socket.create_connection((host, int(port)), limit_s) as connection, connection.makefile("rb") as lines:
        options = json.dumps({"verbose": False, "headers": True, "no_responders": True})
        # With a shared subject, every connection in the cluster would get the response
        inbox = f"_INBOX.{uuid.uuid4().hex}"
        begin = f"CONNECT {options}\r\nSUB {inbox} 1\r\nPUB {subject} {inbox} {len(message.encode())}\r\n"
        connection.sendall(f"{begin}{message}\r\n".encode())
        while words := lines.readline().split():
            if words[0] == b"MSG":
                answer: dict[str, Any] = json.loads(lines.read(int(words[-1])))
                return answer
            if words[0] == b"HMSG":  # a "no responders" header
                return None
            if words[0] == b"PING":
                connection.sendall(b"PONG\r\n")
    raise OSError("the server closed the connection")


def put(node: str, subject: str, value: str) -> dict[str, object]:
    """Write, and create the bucket if there is none."""
    answer = ask(node, subject, value)
    if answer is None:  # a newly started cluster does not respond to this until it has a leader
        created = ask(node, f"$JS.API.STREAM.CREATE.{BUCKET['name']}", json.dumps(BUCKET), limit_s=1.0)
        answer = ask(node, subject, value)
        if answer is None:
            return {"ok": False, "error": created and created.get("error")}
    return {"ok": True} if "seq" in answer else answer


def get(node: str, subject: str) -> dict[str, object]:
    """Read the last value."""
    answer = ask(node, f"$JS.API.STREAM.MSG.GET.{BUCKET['name']}", json.dumps({"last_by_subj": subject}))
    code = answer.get("error", {}).get("err_code") if answer else NO_BUCKET
    if answer is None or code == NO_BUCKET:
        return {"ok": False}
    if "message" in answer:
        return {"ok": True, "value": base64.b64decode(answer["message"]["data"]).decode()}
    return {"ok": True, "value": None} if code == NO_KEY else answer


for request in map(json.loads, sys.stdin):
    place = request["node"], f"$KV.lab.{request['key']}"
    try:
        result = put(*place, request["value"]) if request["op"] == "put" else get(*place)
    except ConnectionRefusedError:
        result = {"ok": False, "refused": True}  # nothing was sent
    except (OSError, ValueError) as error:
        result = {"error": str(error)}  # outcome unknown
    print(json.dumps(result), flush=True)
