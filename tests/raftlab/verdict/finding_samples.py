"""Recorded operations and faults, from which the checker derives findings."""

from raftlab.base.history import Operation
from raftlab.verdict.facts import Fault
from raftlab.verdict.words import utc

NODES = ("n1", "n2", "n3")
BEGIN_S = 1_900_000_000


def put(node, key, at, took=0.01, result="ok", value=""):
    return operation("put", node, key, at, took, result, value=value or f"{key}@{at}")


def get(node, key, at, output):
    return operation("get", node, key, at, 0.01, "ok", output=output)


def operation(op, node, key, at, took, result, **more):
    call = int((BEGIN_S + at) * 1e9)
    return Operation(
        client=f"{op}-{node}-{key}",
        id=str(at),
        op=op,
        key=key,
        call=call,
        return_=None if result == "unknown" else call + int(took * 1e9),
        result=result,
        node=node,
        **more,
    )


def fault(action, nodes, begin, end, target="leader"):
    return Fault(utc(BEGIN_S + begin), action, target, nodes, "both" * (action == "partition"), utc(BEGIN_S + end))
