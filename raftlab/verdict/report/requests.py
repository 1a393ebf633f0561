"""The requests that a story's picture names: those that the lab sent to one node, and those that did not succeed."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from raftlab.base.history import PROBE
from raftlab.verdict.facts import Run
from raftlab.verdict.report.timeline import Timeline
from raftlab.verdict.times import utc_offset_s
from raftlab.verdict.words import counted, listed

IN_FLIGHT_S = 1.0  # a request that is this young when the run ends may only have been cut short

_OUTCOMES = {"ok": "succeeded", "fail": "failed", "unknown": "got no response"}


class TimelineRequest(NamedTuple):
    """A request on the timeline's axis. `at` is the time of its response, or else when it was sent.

    `node` is "" if any node may have received it.
    """

    sent: float
    at: float
    node: str
    is_write: bool
    result: str


def notable_requests(run: Run, timeline: Timeline, axis_begin_s: float) -> list[TimelineRequest]:
    """Select them from the whole history, because the timeline of a long run has only a sample."""
    shift_s = utc_offset_s(run)[0] - axis_begin_s
    nodes = {lane.name for lane in timeline.nodes}
    found = []
    for operation in run.histories.operations:
        sent, client = operation.call / 1e9 + shift_s, str(operation.client)
        is_direct = client.startswith(PROBE)
        is_in_flight = operation.return_ is None and sent > timeline.end - IN_FLIGHT_S
        if is_direct or not (operation.result == "ok" or is_in_flight):
            at = (operation.return_ or operation.call) / 1e9 + shift_s
            node = client.removeprefix(PROBE) if is_direct else operation.node
            found.append(TimelineRequest(sent, at, node if node in nodes else "", operation.is_write, operation.result))
    return found


def alike(requests: Sequence[TimelineRequest], begin: float, end: float) -> Iterator[list[TimelineRequest]]:
    """Group the requests that were sent in this period by their node and result."""
    groups = defaultdict(list)
    for request in requests:
        if begin <= request.sent <= end:
            groups[request.node, request.result].append(request)
    yield from groups.values()


def describe(group: Sequence[TimelineRequest]) -> str:
    """Describe a group of requests: "12 writes to n1 got no response"."""
    writes = sum(request.is_write for request in group)
    counts = {"write": writes, "read": len(group) - writes}
    what = listed(counted(count, noun) for noun, count in counts.items() if count)
    where = f" to {group[0].node}" if group[0].node else ""
    return f"{what}{where} {_OUTCOMES[group[0].result]}"
