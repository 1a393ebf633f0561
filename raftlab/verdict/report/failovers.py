"""The report's table of faults: each fault, and each election after the first, with the time that it took."""

from collections.abc import Iterator, Sequence
from itertools import pairwise

import msgspec

from raft_zmq.events import BecameLeader, Event, LeaderElected, NodeStopped, SteppedDown
from raft_zmq.sentences import sentence
from raftlab.base.actions import action_named
from raftlab.verdict.explaining.fault_words import describe, faults_of
from raftlab.verdict.facts import Fault, Run
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.times import to_unix_s, unix_s, with_run_times
from raftlab.verdict.verdict import Gap
from raftlab.verdict.words import clock

ELECTION_S = 0.5  # an election that starts during a fault may finish this long after it


class Failover(msgspec.Struct, frozen=True):
    """An election, with the old leader's `fault` and the line in which it gave up its role, if they are known."""

    elected: Line[BecameLeader]
    fault: Fault | None
    resigned: Line[Event] | None
    stopped_later: bool = False  # the old leader shut down between that line and the election


class FailoverRow(msgspec.Struct, frozen=True):
    """What happened at `ts`, and the election that followed.

    `failover_s` is None if the logs do not show it, or if an `obstacle` kept the nodes from electing a leader.
    """

    ts: str
    text: str
    effect: str = ""
    elected: Line[BecameLeader] | None = None
    failover_s: float | None = None
    obstacle: str = ""


def rows_of(run: Run, zero_s: float, gaps: Sequence[Gap]) -> list[FailoverRow]:
    """Return the rows in chronological order. The Unix time `zero_s` is displayed as 0 s."""
    faults = faults_of(run)
    failovers = list(failovers_of(run, faults))

    rows = []
    for fault in faults:
        elected = next((failover.elected for failover in failovers if failover.fault is fault), None)
        failover_s = unix_s(elected) - to_unix_s(fault.ts) if elected else None
        rows.append(FailoverRow(fault.ts, describe(fault), fault.effect, elected, failover_s))
    rows += [_without_fault(failover) for failover in failovers if failover.fault is None]
    rows = [_unless_hidden(_unless_hindered(row, faults, run), gaps) for row in rows]

    return [
        msgspec.structs.replace(row, text=with_run_times(row.text, row.ts, to_unix_s(row.ts) - zero_s))
        for row in sorted(rows, key=lambda row: row.ts)
    ]


def failovers_of(run: Run, faults: Sequence[Fault]) -> Iterator[Failover]:
    resignations = [line for line in run.of(Event) if isinstance(line.event, SteppedDown | NodeStopped)]
    earlier = [line for log in run.logs for line in log.earlier_events if has(line, BecameLeader)]
    earlier.sort(key=lambda line: line.ts)
    leaders = sorted([*earlier[-1:], *run.of(BecameLeader)], key=lambda line: line.ts)
    led_terms = {line.term for line in run.of(LeaderElected)}

    for old, new in pairwise(leaders):
        own = [line for line in resignations if line.node == old.node and old.ts <= line.ts <= new.ts]
        if any(old.term < term < new.term for term in led_terms):  # the log of a leader in between is missing
            yield Failover(new, None, None)
        elif own:
            stopped = any(isinstance(line.event, NodeStopped) for line in own[1:])
            yield Failover(new, _cause(faults, old, own[0]), own[0], stopped)
        else:
            yield Failover(new, _cause(faults, old, new), None)


def _cause(faults: Sequence[Fault], leader: Line[BecameLeader], deposed: Line[Event]) -> Fault | None:
    """The first fault of this leader that it did not outlast, or else one that had only just ended."""
    just_ended = None
    for fault in faults:
        action = action_named(fault.action)
        hits_leader = leader.node in fault.nodes and (action.isolates or action.hands_over)
        if not hits_leader or not leader.ts <= fault.ts <= deposed.ts:
            continue

        if action.ends_process or not fault.end_ts or deposed.ts <= fault.end_ts:
            return fault
        if unix_s(deposed) <= to_unix_s(fault.end_ts) + ELECTION_S:
            just_ended = fault
    return just_ended


def _unless_hindered(row: FailoverRow, faults: Sequence[Fault], run: Run) -> FailoverRow:
    """Replace the row's failover time with the reason, if faults prevented an election in the meantime.

    While no election is possible, the time measures the faults instead of Raft.
    """
    if row.elected is None:
        return row

    meanwhile = [fault for fault in faults if fault.ts <= row.elected.ts and _lasts_beyond(fault, row.ts)]
    obstacle = _obstacle(meanwhile, run)
    return msgspec.structs.replace(row, failover_s=None, obstacle=obstacle) if obstacle else row


def _obstacle(faults: Sequence[Fault], run: Run) -> str:
    nodes = len(run.logs)
    actions = {fault.action for fault in faults}
    if any(2 * len(_stopped_at(fault.ts, faults)) >= nodes for fault in faults):
        return "no majority was running"
    if any(_splits_every_majority(fault, nodes) for fault in faults):
        return "no majority was connected"
    if "drop_vote_requests" in actions:
        return "the lab blocked vote requests"
    if "delay" in actions and run.fault_scenario:  # which chooses a latency that splits the vote
        return "the lab delayed the votes"
    return ""


def _splits_every_majority(fault: Fault, nodes: int) -> bool:
    is_whole = action_named(fault.action).cuts_links and not fault.peers
    return is_whole and (fault.target == "all" or 2 * len(fault.nodes) == nodes)


def _stopped_at(ts: str, faults: Sequence[Fault]) -> set[str]:
    acting = (fault for fault in faults if fault.ts <= ts and _lasts_beyond(fault, ts))
    return {node for fault in acting if action_named(fault.action).stops for node in fault.nodes}


def _lasts_beyond(fault: Fault, ts: str) -> bool:
    return not fault.end_ts or ts < fault.end_ts


def _unless_hidden(row: FailoverRow, gaps: Sequence[Gap]) -> FailoverRow:
    """Remove the row's failover time if a log has a gap during the failover.

    A node whose log has a gap may have won an earlier election.
    """
    for gap in gaps:
        if row.elected and gap.begin < row.elected.ts and (not gap.end or row.ts < gap.end):
            return msgspec.structs.replace(row, failover_s=None)
    return row


def _without_fault(failover: Failover) -> FailoverRow:
    elected = failover.elected
    resigned = failover.resigned
    if resigned is None:
        return FailoverRow(elected.ts, f"An election ended at {clock(elected.ts)}.", elected=elected)

    text = f"At {clock(resigned.ts)}, {resigned.node} {sentence(resigned.raw)}."
    if failover.stopped_later:
        text += " It then shut down."
    return FailoverRow(resigned.ts, text, elected=elected, failover_s=unix_s(elected) - unix_s(resigned))
