"""Closed-loop benchmark: N clients, each with one pending request, over one connection, in one thread.

This models the load of a single application. `client.connections` models separate clients.

The latency of a request is the time from its submission to its response. It includes retries and leader changes.

Only successful requests have a latency. A closed loop sends nothing new while it waits, so an unavailable cluster
produces few latencies or none. The result therefore includes the number of errors of each kind.
"""

import math
import os
import random
import time
from collections import Counter
from collections.abc import Callable
from functools import partial
from typing import Any

import msgspec

from raft_zmq.client.engine import Engine
from raft_zmq.errors import NotDoneError, OperationError, OutcomeUnknownError, RaftLabError, RejectedError
from raft_zmq.wire.commands import Get, Outcome, Put
from raftlab.clusters.workload.loop import ClientRequests, Loop, Steps, is_permanent, output_of_call

# Kinds of errors. A rejected request has the kind that the node gave it.
NO_RESPONSE, UNKNOWN = "no_answer", "unknown"
READ_SHARE = {"write": 0.0, "read": 1.0, "mixed": 0.5}
KINDS = {NotDoneError: NO_RESPONSE, OutcomeUnknownError: UNKNOWN, OperationError: "operation_failed"}


class Load(msgspec.Struct, frozen=True, kw_only=True):
    """Parameters of a benchmark; `op` is write, read or mixed (half reads, half writes)."""

    op: str
    clients: int
    size: int
    seconds: float
    warmup_s: float
    timeout_s: float
    connections: int = 1


def _requests(engine: Engine, load: Load, number: int, latencies_s: list[float], errors: Counter[str]) -> Steps[None]:
    """Write or read this client's key in a loop.

    The first request is a write, so that reads find a value of that size.
    """
    key = f"bench/{number}".encode()
    put = Put(key, os.urandom(load.size))
    rng = random.Random(number)
    requests = ClientRequests(engine, load.timeout_s)
    read = partial(engine.read, msgspec.msgpack.encode(Get(key)), load.timeout_s)
    expected = msgspec.msgpack.encode(Outcome(put.value))
    now_s = engine.host.now_s
    has_value = False
    while True:
        reads = has_value and rng.random() < READ_SHARE[load.op]
        started_s = now_s()
        try:
            if not reads:
                yield from requests.execute(put)
            elif (call := (yield read)).body != expected and output_of_call(call) is None:  # comparing is cheap
                raise RejectedError("nothing_read", "")
        except RaftLabError as error:
            if is_permanent(error):
                raise
            errors[error.kind if isinstance(error, RejectedError) else KINDS[type(error)]] += 1
            continue
        if has_value or load.op != "read":  # a read benchmark does not count its initial write
            latencies_s.append(now_s() - started_s)
        has_value = True


def run(engine: Engine, load: Load) -> dict[str, Any]:
    latencies_s: list[float] = []
    errors: Counter[str] = Counter()
    loop = Loop(engine, [_requests(engine, load, number, latencies_s, errors) for number in range(load.clients)])
    return measure(loop.run, load, latencies_s, errors, engine.host.now_s)


def measure(
    run_for: Callable[[float], None],
    load: Load,
    latencies_s: list[float],
    errors: Counter[str],
    now_s: Callable[[], float] = time.monotonic,
) -> dict[str, Any]:
    """Warm up, run the load, and summarize what it added to `latencies_s` and `errors`."""
    run_for(load.warmup_s)
    latencies_s.clear()
    errors.clear()
    started_s, used_s = now_s(), time.process_time()
    run_for(load.seconds)
    elapsed_s, used_s = now_s() - started_s, time.process_time() - used_s
    return result(load, latencies_s, errors, elapsed_s, used_s)


def result(
    load: Load, latencies_s: list[float], errors: Counter[str], elapsed_s: float, used_s: float
) -> dict[str, Any]:
    """Return the fields that `--json` prints.

    `errors` counts requests that definitely had no effect, including requests to open a session. `used_s` is the CPU
    time used by this process, which is unavailable to nodes on the same machine.
    """
    ordered = sorted(latencies_s)
    unknown = errors.pop(UNKNOWN, 0)

    def percentile_ms(share: float) -> float:
        return round(ordered[math.ceil(share * len(ordered)) - 1] * 1000, 3) if ordered else 0.0

    return {
        "op": load.op,
        "clients": load.clients,
        "size": load.size,
        "seconds": round(elapsed_s, 3),
        "ops": len(ordered),
        "ops_per_s": round(len(ordered) / elapsed_s, 1),
        "p50_ms": percentile_ms(0.5),
        "p90_ms": percentile_ms(0.9),
        "p99_ms": percentile_ms(0.99),
        "p999_ms": percentile_ms(0.999),
        "max_ms": percentile_ms(1.0),
        "errors": errors.total(),
        "unknown": unknown,
        "errors_by_kind": dict(errors),
        "connections": load.connections,
        "client_cores": round(used_s / elapsed_s, 3),
    }
