"""The faults that node logs show, and how they combine with those that an experiment recorded."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from raft_zmq.events import Event, FaultCleared, FaultEnded, FaultInjected, NodeStarted
from raftlab.base.actions import action_named
from raftlab.verdict.facts import Fault, Run
from raftlab.verdict.inferences.downtimes import downtimes
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.times import to_unix_s, unix_s
from raftlab.verdict.words import in_order, utc

LOGGED_S = 1.0  # nodes may log a request this long after the lab recorded it
MOMENT_S = 0.05  # requests this close together belong to one fault


def faults_of(run: Run) -> list[Fault]:
    """Return each fault once, in chronological order, whether it was recorded, logged or both."""
    if run.faults and run.simulated:
        return run.faults

    injected = _without_repeats(list(_injected(run)))
    faults = [_with_logged_times(fault, injected) for fault in run.faults]
    # A single experiment records all its faults. Its logs may also cover earlier runs on the same cluster.
    if not (run.faults and run.zero_ts):
        logged = [*injected, *_killed(run)]
        unrecorded = [fault for fault in logged if not any(_explains(recorded, fault) for recorded in run.faults)]
        faults += [_as_far_as_known(run, fault) for fault in _joined(unrecorded)]
    return sorted(faults, key=lambda fault: fault.ts)


def kills_of(run: Run) -> Sequence[tuple[str, str]]:
    """The node and the time of each known end of a process."""
    if run.simulated and run.simulated.crashes:
        return run.simulated.crashes

    faults = (fault for fault in faults_of(run) if action_named(fault.action).ends_process)
    return [(node, fault.ts) for fault in faults for node in fault.nodes]


def _as_far_as_known(run: Run, fault: Fault) -> Fault:
    """Remove an end that is only planned."""
    last_ts = max([run.end_ts, *(log.events[-1].ts for log in run.logs if log.events)])
    return replace(fault, end_ts="") if fault.end_ts > last_ts else fault


def _injected(run: Run) -> Iterator[Fault]:
    for log in run.logs:
        for number, line in enumerate(log.events):
            if has(line, FaultInjected):
                yield _requested(log.node, line, log.events[number:])


def _requested(node: str, request: Line[FaultInjected], later: Sequence[Line[Event]]) -> Fault:
    """Build a fault from the request that a node logged, and find its end in the `later` lines.

    A node keeps working for a moment after it has logged a request to stop.
    """
    # Imported late, because it loads the whole wire protocol, which a plain history does not need.
    from raft_zmq.wire.client_messages import PROCESS_FAULT_DELAY_S

    event = request.event
    action = action_named(event.kind)
    begin_s = unix_s(request) + (PROCESS_FAULT_DELAY_S if action.stops else 0.0)

    ending = NodeStarted if action.ends_process else (NodeStarted, FaultCleared)
    ends = [line.ts for line in later if isinstance(line.event, ending)]
    if event.duration_s and not action.stops:  # `fault_cleared` appears only after the node's last fault
        ends.append(utc(_expiry_s(request, later)))
    if event.duration_s and action.suspends:
        ends.append(utc(begin_s + event.duration_s))

    end_ts = min(ends, default="")
    return Fault(utc(begin_s), event.kind, nodes=(node,), direction=event.direction, end_ts=end_ts, peers=event.peers)


def _expiry_s(request: Line[FaultInjected], later: Sequence[Line[Event]]) -> float:
    """When the fault first expires for one of its peers. Each renewal replaces the duration for the peers it names."""
    until_s = dict.fromkeys(request.event.peers or ("",), unix_s(request) + request.event.duration_s)
    for line in later:
        if unix_s(line) > min(until_s.values()):
            break
        if isinstance(line.event, FaultInjected | FaultEnded) and line.event.kind == request.event.kind:
            remaining_s = line.event.duration_s if isinstance(line.event, FaultInjected) else 0.0
            for peer in until_s.keys() & (line.event.peers or ("",)):
                until_s[peer] = unix_s(line) + remaining_s
    return min(until_s.values())


def _joined(faults: Sequence[Fault]) -> list[Fault]:
    """Combine what several nodes logged about the same fault, such as a power failure of all of them."""
    joined: list[Fault] = []
    for fault in sorted(faults, key=lambda fault: fault.ts):
        if joined and _are_simultaneous(joined[-1], fault):
            nodes = tuple(in_order({*joined[-1].nodes, *fault.nodes}))
            joined[-1] = replace(joined[-1], nodes=nodes, end_ts=max(joined[-1].end_ts, fault.end_ts))
        else:
            joined.append(fault)
    return joined


def _are_simultaneous(first: Fault, second: Fault) -> bool:
    is_alike = (first.action, first.peers, first.direction) == (second.action, second.peers, second.direction)
    begin_together = to_unix_s(second.ts) - to_unix_s(first.ts) < MOMENT_S
    end_together = abs(to_unix_s(second.end_ts) - to_unix_s(first.end_ts)) < LOGGED_S
    return is_alike and begin_together and end_together


def _without_repeats(faults: Sequence[Fault]) -> list[Fault]:
    """Remove the faults that only repeat another one.

    Nodes log each renewal of a fault, and both ends of a link log its partition.
    """
    kept: list[Fault] = []
    for fault in sorted(faults, key=lambda fault: (-len(fault.peers), fault.ts)):
        similar = [other for other in kept if other.action == fault.action and _overlap(other, fault)]
        is_renewal = any(other.nodes == fault.nodes and set(other.peers) >= set(fault.peers) for other in similar)
        other_ends = {other.nodes[0] for other in similar if fault.nodes[0] in other.peers}
        is_mirror = action_named(fault.action).cuts_links and fault.peers and other_ends.issuperset(fault.peers)
        if not (is_renewal or is_mirror):
            kept.append(fault)
    return kept


def _killed(run: Run) -> Iterator[Fault]:
    """Find processes that exited without announcing it. The first peer to lose its connection shows when."""
    for downtime in downtimes(run):
        if downtime.before and not downtime.exit and not downtime.has_gap:
            last_seen = downtime.lost or downtime.before[-1]
            end_ts = downtime.after[0].ts if downtime.after else ""
            yield Fault(last_seen.ts, "kill", nodes=(downtime.node,), end_ts=end_ts)


def _with_logged_times(recorded: Fault, injected: Sequence[Fault]) -> Fault:
    """Correct the times of a recorded fault that stops nodes, using the faults that the nodes logged.

    The lab records when it asked a node to stop, but the node's log shows when it did, and how long it paused.
    """
    action = action_named(recorded.action)
    if not action.stops:
        return recorded

    logged = [fault for fault in injected if fault.ts >= recorded.ts and _explains(recorded, fault)]
    ends = [fault.end_ts for fault in logged if action.suspends and fault.end_ts and fault.end_ts < recorded.end_ts]
    begin = min((fault.ts for fault in logged), default=recorded.ts)
    return replace(recorded, ts=begin, end_ts=max(ends, default=recorded.end_ts))


def _explains(recorded: Fault, logged: Fault) -> bool:
    action = action_named(recorded.action)
    is_target = logged.nodes[0] in recorded.nodes
    if action_named(logged.action).ends_process:
        return is_target and (action.ends_process or action.may_crash) and _overlap(recorded, logged)

    is_involved = is_target or action.cuts_links
    return is_involved and recorded.action == logged.action and _overlap(recorded, logged, LOGGED_S)


def _overlap(first: Fault, second: Fault, late_s: float = 0.0) -> bool:
    """Whether two faults overlap in time. `second` may begin `late_s` after the end of `first`."""
    if second.end_ts and second.end_ts < first.ts:
        return False
    return not first.end_ts or to_unix_s(second.ts) <= to_unix_s(first.end_ts) + late_s
