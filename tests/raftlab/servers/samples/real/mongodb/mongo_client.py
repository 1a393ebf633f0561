"""mongo_client.py WRITE_CONCERN READ_CONCERN: one line of JSON in, one line out. It never repeats a request."""

import json
import socket
import struct
import sys

import bson

NOT_PRIMARY = (10107, 13435, 13436)
links = {}


def command(node, document):
    if node not in links:
        host, port = node.split(":")
        links[node] = socket.create_connection((host, int(port))).makefile("rwb")
    link, body = links.pop(node), bytes(5) + bson.encode(document)
    link.write(struct.pack("<4i", 16 + len(body), 1, 0, 2013) + body)
    link.flush()
    if len(head := link.read(16)) < 16:
        raise ConnectionResetError("closed")
    answer = bson.decode(link.read(struct.unpack("<4i", head)[0] - 16)[5:])
    links[node] = link
    return answer


def execute(node, op, key, value=None):
    write, read = sys.argv[1:]
    if op == "put":
        update = {"q": {"_id": key}, "u": {"v": value}, "upsert": True}
        request = {"update": "kv", "updates": [update], "writeConcern": {"w": int(write) if write.isdigit() else write}}
    else:
        request = {"find": "kv", "filter": {"_id": key}, "readConcern": {"level": read}}
    try:
        answer = command(node, request | {"$db": "lab"})
    except ConnectionRefusedError:
        return {"ok": False, "refused": True}
    except OSError as error:
        return {"error": str(error)}
    if not answer["ok"] and answer.get("code") in NOT_PRIMARY:
        return {"ok": False, "error": answer["codeName"]}
    if not answer["ok"] or "writeErrors" in answer or "writeConcernError" in answer:
        return {"error": str(answer.get("writeErrors") or answer.get("writeConcernError") or answer["errmsg"])}
    return (
        {"ok": True, "value": next((document["v"] for document in answer["cursor"]["firstBatch"]), None)}
        if op == "get"
        else {"ok": True}
    )


if __name__ == "__main__":
    for line in sys.stdin:
        print(json.dumps(execute(**json.loads(line))), flush=True)
