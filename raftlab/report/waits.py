"""How long clients waited during a part of the run."""

from collections import Counter
from collections.abc import Iterator, Sequence

from raftlab.checker.words import counted
from raftlab.history import PROBE, Operation
from raftlab.report.latency import duration

_Request = tuple[Operation, float | None]  # with its wait


def waits_s(operations: Sequence[Operation]) -> list[float | None]:
    """For each operation, the time until it or a later one of its client succeeded; None if none did.

    The operations are in call order. A client that retries after a timeout is still waiting.
    """
    served_ns: dict[str | int, int] = {}
    waits = []
    for operation in reversed(operations):
        if operation.result == "ok" and operation.return_ is not None:
            served_ns[operation.client] = operation.return_
        until_ns = served_ns.get(operation.client)
        waits.append(None if until_ns is None else (until_ns - operation.call) / 1e9)
    return waits[::-1]


def idle_s_around(elected_s: float, requests: Sequence[_Request]) -> float:
    """How long no client was waiting before the first request that outlasted this election; 0 without such a request.

    The requests are in call order, and `elected_s` is on their clock.
    """
    served_s = None
    for operation, wait_s in requests:
        if wait_s is None or is_probe(operation):
            continue

        call_s = operation.call / 1e9
        if call_s + wait_s > elected_s:
            return 0.0 if served_s is None else max(0.0, call_s - served_s)
        served_s = max(served_s or 0.0, call_s + wait_s)
    return 0.0


def describe_waits(requests: Sequence[_Request], idle_s: float) -> list[str]:
    """Sentences about these requests. `idle_s` is how much of an outage they may have missed."""
    probes = [operation for operation, _ in requests if is_probe(operation)]
    waits = [wait_s for operation, wait_s in requests if not is_probe(operation)]
    served = [wait_s for wait_s in waits if wait_s is not None]

    sentences = []
    if served:
        sentences.append(f"Waited up to {duration(max(served))} ({counted(len(served), 'request')}).")
    if served and idle_s > max(served):
        idle = f"Clients sent nothing for {duration(idle_s)} before or during the election"
        sentences.append(f"{idle}, so the outage may have been longer.")
    if unserved := len(waits) - len(served):
        sentences.append(f"{counted(unserved, 'request')} never succeeded.")
    sentences += _describe_probes(probes)
    return sentences or ["No requests began."]


def is_probe(operation: Operation) -> bool:
    return str(operation.client).startswith(PROBE)


def _describe_probes(probes: Sequence[Operation]) -> Iterator[str]:
    succeeded = Counter(probe.client for probe in probes if probe.result == "ok")
    for client, count in Counter(probe.client for probe in probes).items():
        node = str(client).removeprefix(PROBE)
        yield f"{succeeded[client]} of {counted(count, 'direct request')} to {node} succeeded."
