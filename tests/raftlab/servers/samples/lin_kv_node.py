"""A Maelstrom node in which n1 has all data. The others forward requests, and n1 responds to the client directly."""

import json
import sys

values = {}


def execute(body):
    kind, key = body["type"], body["key"]
    assert all(isinstance(body[field], int) for field in {"key", "value", "from", "to"} & body.keys())
    if kind != "write" and key not in values:
        return {"type": "error", "code": 20}
    if kind == "read":
        return {"type": "read_ok", "value": values[key]}
    if kind == "cas" and values[key] != body["from"]:
        return {"type": "error", "code": 22}
    values[key] = body["to" if kind == "cas" else "value"]
    return {"type": f"{kind}_ok"}


def main():
    for message in map(json.loads, sys.stdin):
        body, me = message["body"], message["dest"]
        if body["type"] == "init" or me == "n1":
            response = {"type": "init_ok"} if body["type"] == "init" else execute(body)
            sent = {"src": me, "dest": message["src"], "body": response | {"in_reply_to": body["msg_id"]}}
        else:
            sent = message | {"dest": "n1"}
        print(json.dumps(sent), flush=True)


if __name__ == "__main__":
    main()
