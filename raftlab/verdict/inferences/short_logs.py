"""Find the logs that end before the writes that the clients saw acknowledged.

Each write is an entry, so after n writes every running member has applied at least n entries, whatever the clocks say.
"""

import re
from collections.abc import Iterator

from raft_zmq.events import Checkpoint, NodeStarted, NodeStopped, PeerConnected, PeerLost
from raftlab.verdict.facts import NodeLog, Run
from raftlab.verdict.inferences.configurations import removal
from raftlab.verdict.parsers.node_events import has
from raftlab.verdict.parsers.standing import leaders
from raftlab.verdict.times import SLACK_S, unix_s
from raftlab.verdict.words import counted

_STEPS_PER_DOUBLING = 8  # nodes log each power of two, and these steps in between
_STEP_MIN = 256  # entries
_NOTICE_S = 1.0  # local peers log the exit of a node within this time
_LOGS_ONLY_POWERS = re.compile(r"0\.[0-3]\.")  # these versions


def why_short(run: Run, log: NodeLog) -> str:
    """Why the log does not cover the acknowledged writes; "" if it does, or if the node took no part in them."""
    writes = run.histories.acknowledged_writes
    if not writes or not log.events or _is_known_complete(run, log) or removal(run, log.node):
        return ""

    applied = _highest_applied(log)
    needed = _last_logged_index(run, len(writes))
    if applied < needed and not any(_went_on_without(other, log.node, needed) for other in run.logs):
        return f"it ends at entry {applied}, but the clients saw {counted(len(writes), 'write')} acknowledged"

    # If most entries are not from these clients, their number says nothing, and only the clocks are left.
    if applied > 2 * len(writes) and not any(_went_on_without(other, log.node, applied + 1) for other in run.logs):
        is_earlier = max(map(unix_s, log.events)) + SLACK_S < writes[0].call / 1e9
        return "it ends before the clients' first write" if is_earlier else ""
    return ""


def _all_are_short(run: Run) -> bool:
    """Whether no log reaches the acknowledged writes, as after all disks were replaced with older copies."""
    writes = run.histories.acknowledged_writes
    highest = max(map(_highest_applied, run.logs), default=0)
    return bool(writes) and not run.period and highest < _last_logged_index(run, len(writes))


def _is_known_complete(run: Run, log: NodeLog) -> bool:
    """Whether the log can be trusted not to be cut off, even if it ends early.

    The collector describes what it could not read. An experiment saves whole logs, and may leave a node behind.
    """
    is_collected = bool(run.manifest and run.manifest.file_of(log.node)) and not _all_are_short(run)
    is_whole = is_collected and not _has_outlived_local_log(run, log)
    is_experiment = bool(run.faults) and run.fault_scenario is None
    return is_whole or is_experiment or run.simulated is not None or _ends_a_broken_run(run, log)


def _has_outlived_local_log(run: Run, log: NodeLog) -> bool:
    """Whether a local node was still in contact with the cluster when it should have logged more entries.

    Its log is a plain file, so the collector cannot tell whether it was truncated. Local nodes share one clock.
    """
    if not run.manifest or not run.manifest.directory:
        return False

    standings = run.manifest.standings
    if alive := next((node for node in standings if node.node == log.node and node.state != "down"), None):
        return not alive.obstacle and any(map(alive.follows, leaders(standings)))

    applied = _highest_applied(log)
    later = sorted((line for line in run.of(Checkpoint) if line.event.index > applied), key=unix_s)
    missed = next((line for line in later if _last_logged_index(run, line.event.index) > applied), None)
    if not missed:
        return False

    gone_by_s = max(unix_s(missed), unix_s(log.events[-1])) + _NOTICE_S
    return any(at_s > gone_by_s for other in run.logs for at_s in _times_connected_s(other, log.node))


def _times_connected_s(log: NodeLog, peer: str) -> Iterator[float]:
    """Yield the time of each line that this node logged while connected to the peer, including the disconnection."""
    connected_process = None
    for line in log.events:
        if has(line, PeerConnected) and line.event.peer == peer:
            connected_process = line.process
        if line.process == connected_process:
            yield unix_s(line)
        if has(line, PeerLost) and line.event.peer == peer:
            connected_process = None


def _ends_a_broken_run(run: Run, log: NodeLog) -> bool:
    """Whether the fault scenario found a violation, and this log was collected or ends with a shutdown.

    After a violation, a node may never get the acknowledged writes.
    """
    scenario = run.fault_scenario
    is_broken = scenario is not None and bool(scenario.violations or scenario.seen_in_logs)
    return is_broken and (run.manifest is not None or has(log.events[-1], NodeStopped))


def _highest_applied(log: NodeLog) -> int:
    return max((line.event.index for line in log.events if has(line, Checkpoint)), default=0)


def _last_logged_index(run: Run, entries: int) -> int:
    """The highest index that a node has certainly logged once it has applied this many entries."""
    is_old = any(_LOGS_ONLY_POWERS.match(line.event.version) for line in run.of(NodeStarted))
    power = 1 << (entries.bit_length() - 1)
    step = max(_STEP_MIN, power // _STEPS_PER_DOUBLING)
    return power if is_old else max(power, entries - entries % step)


def _went_on_without(log: NodeLog, peer: str, index: int) -> bool:
    """Whether this node lost the peer for good before it applied the index. A node that is down logs nothing."""
    is_lost = False
    is_applied = False
    for line in log.events:
        if has(line, PeerConnected) and line.event.peer == peer:
            is_lost = False
        elif has(line, PeerLost) and line.event.peer == peer:
            is_lost = not is_applied
        elif has(line, Checkpoint):
            is_applied |= line.event.index >= index
    return is_lost and is_applied
