"""Client operations as evidence for an experiment's situations."""

from itertools import count

from raftlab.base.history import Operation

NODES = ("n1", "n2", "n3")
_numbers = count(1)


def operation(op, node, at_s, key="k", result="ok", took_s=0.01, **fields):
    number, call = next(_numbers), int(at_s * 1e9)
    end = None if result == "unknown" else call + int(took_s * 1e9)
    value = f"v{number}" if op != "get" else None
    given = {"client": "c", "value": value} | fields
    return Operation(id=number, op=op, key=key, call=call, return_=end, result=result, node=node, **given)


def put(node, at_s, **fields):
    return operation("put", node, at_s, **fields)


def get(node, at_s, **fields):
    return operation("get", node, at_s, **fields)
