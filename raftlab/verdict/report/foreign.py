"""The timeline of a system under test. Its nodes log no events, so their states come from faults and client results."""

import re
from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Sequence
from itertools import pairwise
from math import inf
from typing import Any

from raftlab.base.actions import action_named
from raftlab.verdict.facts import Fault, Run
from raftlab.verdict.reading.gather import read_output
from raftlab.verdict.report.states import NodeState
from raftlab.verdict.times import to_unix_s

LEADS_S = 1.0  # a leader acknowledges writes at least this often
BEFORE_S, AFTER_S = 2.0, 1.0  # window shown around faults and violations
LINES_MAX = 200  # per node and window

# How servers word the steps of an election, the most telling first. "Leader" alone also occurs in errors of requests.
_ELECTION_TOPICS = [
    re.compile(rf"(?<![a-z])(?:{words})", re.IGNORECASE)
    for words in (
        r"(bec[ao]m\w+|entering|am|now)[ _](the )?(leader|primary|master)|won\b(?!')|promot|soy (el )?l[ií]der",
        r"step\w*[ _]down|demot|lost leadership",
        r"candida[tc]|elections?\b(?! ?=)|failover|elecci[oó]n",
        r"elected|new[ _](leader|primary|master)|nuevo l[ií]der",
        r"(msg|request)?(pre)?vot(e[ds]?|ing|os?)\b",
    )
]


def election_topic(text: str) -> int | None:
    """The rank of the step of an election that a printed line seems to be about."""
    return next((rank for rank, words in enumerate(_ELECTION_TOPICS) if words.search(text)), None)


def leads(run: Run) -> str:
    """The term for a node that acknowledges writes."""
    return "primary" if run.primary else "leader"


def states_of(run: Run, node: str, begin_s: float) -> list[NodeState]:
    """Return a node's states over time: running, down or acknowledging writes.

    If all nodes acknowledge writes, the leader is unknown.
    """
    roles = [(0.0, "running")]
    ends = (fault for fault in run.faults if node in fault.nodes and action_named(fault.action).ends_process)
    spans = [
        (to_unix_s(fault.ts) - begin_s, to_unix_s(fault.end_ts) - begin_s if fault.end_ts else inf) for fault in ends
    ]
    for down_s, up_s in spans:
        roles += [(down_s, "down"), (up_s, "running")] if up_s < inf else [(down_s, "down")]
    if len(_acknowledging(run, _first_fault_s(run.faults))) == 1:
        for at, is_leader in _writing(run, node, begin_s):
            if is_leader or not any(down_s <= at < up_s for down_s, up_s in spans):  # a deleted pod lingers briefly
                roles.append((at, leads(run) if is_leader else "running"))
    return [NodeState(at=max(0.0, at), role=role) for at, role in sorted(roles)]


def moments_of(fault: Fault) -> list[float]:
    """Unix times that cover a fault's whole duration, since a pod can exit or a failover can occur at any point."""
    ends = [to_unix_s(ts) for ts in (fault.ts, fault.end_ts) if ts]
    return [*ends, *range(int(ends[0]), int(ends[-1]), int(BEFORE_S + AFTER_S))]


def output_of(run: Run, moments_s: Sequence[float]) -> Iterator[dict[str, Any]]:
    """The lines that the nodes printed around these Unix times. Other lines do not displace those about elections."""
    for path in run.outputs.values():
        lines = sorted(read_output(path), key=_printed_s)
        shown: set[int] = set()
        for at_s in moments_s:
            first = bisect_left(lines, at_s - BEFORE_S, key=_printed_s)
            window = range(first, bisect_right(lines, at_s + AFTER_S, key=_printed_s))
            elections = [number for number in window if election_topic(lines[number]["text"]) is not None]
            shown.update(window[-LINES_MAX:], elections[:LINES_MAX])
        yield from (lines[number] for number in sorted(shown))


def _printed_s(line: dict[str, Any]) -> float:
    return to_unix_s(line["ts"])


def near(lines: Iterable[dict[str, Any]], at_s: float, most: int) -> list[dict[str, Any]]:
    """The last lines up to shortly after this Unix time."""
    return [line for line in lines if at_s - BEFORE_S <= _printed_s(line) <= at_s + AFTER_S][-most:]


def _first_fault_s(faults: Sequence[Fault]) -> float:
    return min((to_unix_s(fault.ts) for fault in faults), default=inf)


def _acknowledging(run: Run, until_s: float) -> set[str]:
    """The nodes that acknowledged writes before this time."""
    return {
        operation.node
        for operation in run.histories.operations
        if operation.node in run.outputs
        and operation.is_write
        and operation.result == "ok"
        and operation.end / 1e9 < until_s
    }


def _writing(run: Run, node: str, begin_s: float) -> Iterator[tuple[float, bool]]:
    """When the node starts and stops acknowledging writes."""
    own = [
        operation
        for operation in run.histories.operations
        if operation.node == node and operation.is_write and operation.result == "ok"
    ]
    times = sorted(operation.end / 1e9 - begin_s for operation in own)
    if times:
        yield times[0], True
        for before, after in pairwise(times):
            if after - before > LEADS_S:
                yield before, False
                yield after, True
        yield times[-1], False
