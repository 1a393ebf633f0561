"""Add faults and operations to the sample run."""

import msgspec

from raftlab.base.history import Operation
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.times import to_unix_s


def ts(seconds: float) -> str:
    return f"2026-05-04T12:00:{seconds:09.6f}Z"


def add(sample, node, seconds, event, /, **fields):
    sample.logs[node].append({"ts": ts(seconds), "event": event, "node": node, "term": 1, **fields})
    sample.logs[node].sort(key=lambda line: line["ts"])


def inject(sample, node, seconds, kind, peers=(), **fields):
    add(sample, node, seconds, "fault_injected", kind=kind, peers=peers, share=1.0, seconds=0.0, **fields)


def put(client, call_s, return_s):
    call, return_ = (at_s and round(to_unix_s(ts(at_s)) * 1e9) for at_s in (call_s, return_s))
    result = "ok" if return_ else "unknown"
    return Operation(
        client=client, id=call, op="put", key="k", value=str(call), call=call, return_=return_, result=result
    )


def read(sample, folder, *recorded):
    (sample.write(folder) / "faults.jsonl").write_bytes(msgspec.json.Encoder().encode_lines(recorded))
    (folder / "repeat.txt").write_text("make lab")
    return gather(folder)
