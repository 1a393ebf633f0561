"""What happened to nodes that kept running: injected faults, lost connections, and repairs of their logs and disks."""

from bisect import bisect
from collections.abc import Iterator

from raft_zmq import events
from raftlab.base.actions import action_named
from raftlab.verdict.explaining.episodes.episode import Episode, Statement, as_logged, claim, episode
from raftlab.verdict.explaining.fault_words import describe, fault_label
from raftlab.verdict.facts import NodeLog, Run
from raftlab.verdict.inferences.configurations import configurations, members_of
from raftlab.verdict.inferences.logged_faults import faults_of
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.times import to_unix_s, unix_s
from raftlab.verdict.words import capitalized, clock

REQUEST_S = 0.2  # between the line about a fault and its effect
NOTICE_S = 2.0  # between a cause and a peer's line about it

DELETION_DUTY = "A follower deletes only entries that conflict with the leader's log, and never a committed one (§5.3)."
TITLES: dict[type[events.Event], str] = {
    events.LogTruncated: "deletes entries",
    events.SnapshotInstalled: "installs a snapshot",
    events.CommittedEntryConflict: "finds a conflict",
    events.StaleDataFound: "finds its disk stale",
    events.SyncedEntriesLost: "has lost entries",
    events.PeerReincarnated: "finds a replaced disk",
    events.ClusterRecovered: "recovers the cluster",
    events.DataDeleted: "loses its data",
    events.FileDamaged: "has a damaged file",
    events.DiskFull: "has a full disk",
}


def injected_faults(run: Run) -> Iterator[Episode]:
    """Yield an episode for each injected fault, except those that end a process, which are told as restarts."""
    requests = list(run.of(events.FaultInjected))
    for fault in faults_of(run):
        alike = (line for line in requests if line.node in fault.nodes and line.event.kind == fault.action)
        lines = tuple(line for line in alike if abs(unix_s(line) - to_unix_s(fault.ts)) < REQUEST_S)
        if lines and not action_named(fault.action).ends_process:
            told = episode(capitalized(fault_label(fault)), "", [Statement(fault.ts, describe(fault), lines)])
            yield told._replace(end=max(told.end, fault.end_ts))


def repairs(run: Run) -> Iterator[Episode]:
    for line in run.of(events.Event):
        if title := TITLES.get(type(line.event)):
            duty = DELETION_DUTY if has(line, events.LogTruncated) else ""
            yield episode(f"{line.node} {title}", duty, [as_logged(line)])


def lost_connections(run: Run) -> Iterator[Episode]:
    """The connections that broke and returned, although the peer neither restarted nor was removed."""
    explained_s = {log.node: _restarts_and_removals_s(run, log) for log in run.logs}
    for log in run.logs:
        for lost, back in _interruptions(log):
            peer = lost.event.peer
            if peer in explained_s and not _has_time_between(explained_s[peer], lost, back):
                text = f"{log.node} had no connection to {peer} from {clock(lost.ts)} to {clock(back.ts)}."
                yield episode("Lost connections", "", [claim(text, lost, back)])


def _restarts_and_removals_s(run: Run, log: NodeLog) -> list[float]:
    starts_s = [unix_s(line) for line in log.events if has(line, events.NodeStarted)]
    removals_s = [unix_s(line) for line in configurations(run) if log.node not in members_of(line.event)]
    return sorted(starts_s + removals_s)


def _interruptions(log: NodeLog) -> Iterator[tuple[Line[events.PeerLost], Line[events.PeerConnected]]]:
    lost: dict[tuple[int, str], Line[events.PeerLost]] = {}  # by process and peer
    for line in log.events:
        if has(line, events.PeerLost):
            lost[line.process, line.event.peer] = line
        elif has(line, events.PeerConnected) and (line.process, line.event.peer) in lost:
            yield lost.pop((line.process, line.event.peer)), line


def _has_time_between(times_s: list[float], first: Line[events.Event], last: Line[events.Event]) -> bool:
    return bisect(times_s, unix_s(first) - NOTICE_S) < bisect(times_s, unix_s(last) + NOTICE_S)
