"""A run's faults, and descriptions of those that preceded a violation."""

from bisect import bisect_left
from collections.abc import Sequence

from msgspec.structs import replace

from raftlab.base.actions import action_named
from raftlab.base.history import Operation
from raftlab.verdict.facts import Fault, Run
from raftlab.verdict.inferences.logged_faults import faults_of as faults_of
from raftlab.verdict.times import to_unix_s
from raftlab.verdict.words import clock, listed, utc

FAULTS_MAX = 3  # the most recent faults shown for a violation
RECENT_S = 30.0  # an older crash may belong to an earlier run on the same cluster
JUST_ENDED_S = 0.2  # the nodes need a few heartbeats to learn what they missed

SHAPES = {  # partition topologies
    "ring": "Each node could reach only its two neighbors",
    "bridge": "Only one node could reach both halves",
    "all": "No node could reach any other",
}


def between_responses(faults: Sequence[Fault], operations: Sequence[Operation]) -> list[Fault]:
    """Shorten each fault that stops nodes, because they can still respond while the lab installs or clears it."""
    responses = sorted((done.end / 1e9, done.node) for done in operations if done.node and done.result == "ok")

    def response_times(fault: Fault, from_ts: str, to_ts: str) -> list[str]:
        first = bisect_left(responses, (to_unix_s(from_ts), ""))
        last = bisect_left(responses, (to_unix_s(to_ts), ""))
        return [utc(at_s) for at_s, node in responses[first:last] if node in fault.nodes]

    def shortened(fault: Fault) -> Fault:
        installed_ts, clearing_ts = fault.acted or ("", "")
        if installed_ts >= clearing_ts or not action_named(fault.action).stops:
            return fault

        last_response_before = max(response_times(fault, fault.ts, installed_ts), default=fault.ts)
        first_response_after = min(response_times(fault, clearing_ts, fault.end_ts), default=fault.end_ts)
        return replace(fault, ts=last_response_before, end_ts=first_response_after)

    return [*map(shortened, faults)]


def faults_before(run: Run, ts: str) -> list[str]:
    """Describe the faults active at this time, or else the most recent earlier ones, in chronological order.

    The last crash is included if it was recent, because the data that it lost may be missed only during a later fault.
    So is the last fault that has only just ended.
    """
    # A run can stop before the planned end of a fault.
    begun = [replace(fault, end_ts="") if fault.end_ts > ts else fault for fault in faults_of(run) if fault.ts <= ts]
    acting = [fault for fault in begun if not fault.end_ts]
    recent = [fault for fault in begun if to_unix_s(ts) - to_unix_s(fault.ts) < RECENT_S]
    crashes = [fault for fault in recent if action_named(fault.action).ends_process]
    just_ended = [fault for fault in begun if fault.end_ts and to_unix_s(ts) - to_unix_s(fault.end_ts) < JUST_ENDED_S]

    shown = [*(acting or begun)[-FAULTS_MAX:], *crashes[-1:], *just_ended[-1:]]
    return [describe(fault) for fault in begun if fault in shown]


def fault_label(fault: Fault) -> str:
    """A few words, such as "partition raft-1 from raft-2"."""
    label = f"{fault.action.replace('_', ' ')} {', '.join(fault.nodes)}".strip()
    if not action_named(fault.action).cuts_links:
        return label

    peers = f" from {', '.join(fault.peers)}" if fault.peers else ""
    one_way = {"to": " (incoming)", "from": " (outgoing)"}
    return label + peers + one_way.get(fault.direction, "")


def describe(fault: Fault) -> str:
    """One sentence about the fault, with its time."""
    time = f"from {clock(fault.ts)} to {clock(fault.end_ts)}" if fault.end_ts else f"from {clock(fault.ts)} on"
    if fault.action == "transfer_leadership":
        return f"A leadership transfer was requested at {clock(fault.ts)}."
    if action_named(fault.action).cuts_links:
        return f"{_partition(fault)} {time}."

    if fault.action in ("kill", "lose_disk"):
        time = f"at {clock(fault.ts)}"
        if fault.end_ts == fault.ts:
            time += " and restarted immediately"
        elif fault.end_ts:
            time += f" and restarted at {clock(fault.end_ts)}"
    were = "was" if len(fault.nodes) == 1 else "were"
    return f"{listed(fault.nodes)} {were} {action_named(fault.action).done} {time}."


def _partition(fault: Fault) -> str:
    if fault.target in SHAPES:
        return SHAPES[fault.target]
    nodes = listed(fault.nodes)
    if fault.peers and fault.direction == "from":
        return f"Messages from {nodes} to {listed(fault.peers)} were lost"
    if fault.peers and fault.direction == "to":
        return f"Messages from {listed(fault.peers)} to {nodes} were lost"
    if fault.direction in ("from", "to"):
        return f"Messages {fault.direction} {nodes} were lost"
    return f"{nodes} could not reach {listed(fault.peers) if fault.peers else 'the other nodes'}"
