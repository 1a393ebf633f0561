"""The situations that experiments are meant to test, such as a failover. A run that misses them cannot pass.

Each situation is a function of the recorded evidence. The same function ends a held step during the run and decides the
verdict afterwards. It returns a sentence that states the proof, or "" if the situation was not reached.
"""

import math
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import pairwise
from pathlib import Path
from typing import NamedTuple

import msgspec

from raftlab.base.history import PROBE, SERVICE, Operation
from raftlab.experiments.plan.experiment_format import SHAPES
from raftlab.experiments.plan.targets import TargetedFault
from raftlab.verdict.reading.gather import read_output
from raftlab.verdict.times import to_unix_s
from raftlab.verdict.words import counted, listed, shortened

PENDING_S = 1.0  # minimum time before a client gives up on a request
SYNCED_S = 10.0  # a node that acknowledges writes and uses its data directory has synced within this time
RIGHT_AFTER_S = 0.1
BACKLOG_WRITES_PER_S_MIN = 25.0
INSTALLED = re.compile(
    r"\b(install|restor|appl[iy]|receiv|gett)(ed|ing)( \w+){0,2} snapshot\b"
    r"|\bsnapshot[ _](install|restor|appli|receiv)ed",
    re.IGNORECASE,
)
FAILED = re.compile(r"fail|error|reject|ignor|\bnot?\b", re.IGNORECASE)


class Election(NamedTuple):
    """A node became leader."""

    at_s: float
    node_id: str
    term: int


class Install(NamedTuple):
    """A node installed a snapshot. For nodes that log no events, `line` is the output line that shows it."""

    at_s: float
    node_id: str
    line: str = ""


class Limits(msgspec.Struct, frozen=True, kw_only=True):
    """The thresholds and timeouts for the phases of a run on a platform."""

    warm_up_writes: int = 1
    warm_up_s: float = 30.0
    hold_s: float = 10.0  # beyond the step's duration
    backlog_writes: int = 60  # enough to trigger log compaction

    def timeout_s(self, situation: str) -> float:
        """How long a step waits for the situation."""
        return self.hold_s + (self.backlog_writes / BACKLOG_WRITES_PER_S_MIN if situation == "backlog" else 0.0)


class Observations(NamedTuple):
    """The evidence from a run, or its most recent part. `elections` is None if the nodes do not log them."""

    operations: Sequence[Operation]
    elections: Sequence[Election] | None
    installs: Sequence[Install] = ()
    limits: Limits = Limits()

    def acknowledged(self, begin_s: float = -math.inf, end_s: float = math.inf) -> Iterator[Operation]:
        """The successful writes that started and finished within this interval."""
        writes = (
            operation for operation in self.operations if operation.result == "ok" and not operation.changed_nothing
        )
        return (write for write in writes if begin_s <= write.call / 1e9 and write.end / 1e9 <= end_s)


def _first_write_of_successor(seen: Observations, fault: TargetedFault) -> tuple[Operation, str] | None:
    """The first write that proves a failover, and the node that was elected or acknowledged it."""
    begin_s, end_s = fault.window_s
    if not fault.can_cause_failover:
        return None

    # A leader whose process exits has lost its role, even if the lab cannot keep it down.
    has_ended = fault.step.kind.ends_process
    if seen.elections is not None:
        won = next((election for election in seen.elections if election.at_s > fault.at_s), None)
        if won is None or won.node_id in fault.nodes or (won.at_s > end_s and not has_ended):
            return None
        writes = (write for write in seen.acknowledged(begin_s) if write.end / 1e9 >= won.at_s)
        return min(((write, won.node_id) for write in writes), key=lambda found: found[0].end, default=None)

    # After the fault, another node may merely forward writes to the old leader.
    windows = [(begin_s, end_s)]
    if has_ended and begin_s == end_s:
        windows = list(_outage(seen, fault))

    elsewhere = []
    for window in windows:
        for write in seen.acknowledged(*window):
            if write.node not in fault.nodes and not write.node.startswith(SERVICE):
                elsewhere.append(write)
    first = min(elsewhere, key=lambda write: write.end, default=None)
    return (first, first.node) if first else None


def _outage(seen: Observations, fault: TargetedFault) -> Iterator[tuple[float, float]]:
    """The first interval in which the fault's nodes executed nothing. A deleted pod keeps running for a while."""
    asked = [
        operation
        for operation in seen.operations
        if operation.node in fault.nodes and operation.call / 1e9 >= fault.window_s[0]
    ]
    if down := min((operation.call for operation in asked if operation.result != "ok"), default=0):
        executed = (
            operation.call
            for operation in asked
            if operation.result == "ok" and operation.call > down + PENDING_S * 1e9
        )
        yield down / 1e9, min(executed, default=math.inf) / 1e9


def _failover(seen: Observations, fault: TargetedFault) -> str:
    if not (found := _first_write_of_successor(seen, fault)):
        return ""
    write, node = found
    return f"{node} acknowledged a write after {write.end / 1e9 - fault.at_s:.1f} s"


def _old_leader_read(seen: Observations, fault: TargetedFault) -> str:
    """Describe the reads that the old leader received after a failover; "" if there were none.

    The read must be pending when the fault ends, because the old leader learns of its successor soon after.
    """
    if not (found := _first_write_of_successor(seen, fault)):
        return ""

    first_write, _ = found
    _, end_s = fault.window_s
    count = 0
    for read in seen.operations:
        if read.op != "get" or not first_write.end < read.call <= end_s * 1e9:
            continue
        node = read.node or str(read.client).removeprefix(PROBE)
        may_be_pending = read.call / 1e9 > end_s - PENDING_S
        if node in fault.nodes and (read.result == "ok" or may_be_pending):
            count += 1
    return f"{listed(fault.nodes)} received {counted(count, 'read')} after the failover" if count else ""


def _write_during_fault(seen: Observations, fault: TargetedFault) -> str:
    count = sum(1 for _ in seen.acknowledged(*fault.window_s))
    return f"{counted(count, 'write')} acknowledged" if count else ""


def _write_after_fault(seen: Observations, fault: TargetedFault) -> str:
    count = sum(1 for _ in seen.acknowledged(fault.window_s[1]))
    return f"{counted(count, 'write')} acknowledged" if count else ""


def _write_without_quorum(seen: Observations, fault: TargetedFault) -> str:
    """Say how many writes were attempted without a quorum during the fault; "" if there were none.

    A write that started just before the fault counts if the fault blocked it.
    """
    begin_s, end_s = fault.window_s
    kind = fault.step.kind
    target = fault.step.target
    isolates_leader = kind.cuts_links and fault.can_cause_failover
    if not isolates_leader and not (fault.stops_majority and kind.isolates and target not in SHAPES):
        return ""

    is_leader_alone = fault.unseats and len(fault.nodes) == 1 and bool(fault.links)  # also in a cluster of two
    hits_minority = isolates_leader or is_leader_alone or (kind.cuts_links and target == "all")
    # Clients that record no node send their writes to the leader.
    writes = (
        operation
        for operation in seen.operations
        if operation.is_write and (not operation.node or (operation.node in fault.nodes) == hits_minority)
    )
    count = sum(begin_s - PENDING_S < write.call / 1e9 < end_s and write.end / 1e9 > begin_s for write in writes)
    return f"{counted(count, 'write')} attempted" if count else ""


def _rollback(seen: Observations, fault: TargetedFault) -> str:
    """Say which nodes lost unsynced data in a power failure, or had synced everything; "" without proof.

    A power failure counts only if the lab watched the nodes' data files, as recent syncs or lost writes prove.
    """
    if not fault.step.kind.loses_unsynced or fault.effect.state != "installed":
        return ""
    is_watched = any(at_s > fault.at_s - SYNCED_S for at_s in fault.synced_s.values())
    if fault.unsynced and (is_watched or not _all_writes_survived(seen, fault)):
        return f"{listed(sorted(fault.unsynced))} lost unsynced data"
    return f"{listed(fault.nodes)} had synced everything" if is_watched else ""


def _all_writes_survived(seen: Observations, fault: TargetedFault) -> bool:
    """Whether reads found every earlier key, although the fault hit a majority."""
    written = {write.key for write in seen.acknowledged(end_s=fault.at_s)}
    reads = (
        operation
        for operation in seen.operations
        if operation.op == "get" and operation.result == "ok" and operation.key in written
    )
    found = [read.output is not None for read in reads if read.call / 1e9 > fault.window_s[1]]
    return fault.stops_majority and bool(found) and all(found)


def _backlog(seen: Observations, fault: TargetedFault) -> str:
    count = sum(1 for _ in seen.acknowledged(*fault.window_s))
    return f"{listed(fault.nodes)} missed {counted(count, 'write')}" if count >= seen.limits.backlog_writes else ""


def _snapshot_catch_up(seen: Observations, fault: TargetedFault) -> str:
    """Describe a node that installed a snapshot after the fault, and then led or served reads; "" if none did.

    Only reads served from the node's own state can show what the snapshot contained.
    """
    for install in seen.installs:
        if install.node_id not in fault.nodes or install.at_s < fault.window_s[1]:
            continue

        if seen.elections is not None:
            if any(election.node_id == install.node_id and election.at_s > install.at_s for election in seen.elections):
                return f"{install.node_id} installed a snapshot, and then became leader"
            continue

        reads = (operation for operation in seen.operations if operation.op == "get" and operation.result == "ok")
        if count := sum(read.node == install.node_id and read.call / 1e9 > install.at_s for read in reads):
            return f"{install.node_id} printed `{install.line}`, and then served {counted(count, 'read')}"
    return ""


def _concurrent_writes(seen: Observations, _: TargetedFault | None) -> str:
    writes = sorted(seen.acknowledged(), key=lambda write: (write.key, write.call))
    count = sum(first.key == second.key and second.call < first.end for first, second in pairwise(writes))
    return f"{counted(count, 'pair')} of writes to one key overlapped" if count else ""


def _read_after_write(seen: Observations, _: TargetedFault | None) -> str:
    written = {write.key: write.end for write in sorted(seen.acknowledged(), key=lambda write: -write.end)}
    reads = (operation for operation in seen.operations if operation.op == "get" and operation.result == "ok")
    count = sum(read.call > written.get(read.key, math.inf) for read in reads)
    return f"{counted(count, 'read')} of written keys" if count else ""


def _read_elsewhere(seen: Observations, _: TargetedFault | None) -> str:
    """Count reads right after a write, including rejected ones. It takes many, as a replica may lag for only 1 ms."""
    places = {op.node for op in seen.operations if not str(op.client).startswith(PROBE)}
    has_nodes = sum(not place.startswith(SERVICE) for place in places) > 1
    reads = (op for op in seen.operations if op.op == "get" and op.result != "unknown")

    written: dict[str, Operation] = {}
    count = 0
    for op in sorted([*seen.acknowledged(), *reads], key=lambda op: op.end if op.is_write else op.call):
        if op.is_write:
            written[op.key] = op
        elif (write := written.get(op.key)) and op.call - write.end < RIGHT_AFTER_S * 1e9:
            is_same_client = op.client == write.client
            if has_nodes:
                count += is_same_client and op.node != write.node
            else:
                count += not is_same_client

    where = "at another node" if has_nodes else "by another client"
    return f"{counted(count, 'read')} {where} right after a write" if count >= seen.limits.warm_up_writes else ""


class Situation(NamedTuple):
    """A situation that an experiment can require, with the function that looks for its `proof`.

    `meaning` describes the situation, and `setting` says what to change in server.yaml if it is not reached.
    """

    proof: Callable[..., str]
    meaning: str
    setting: str = ""
    needs_fault: bool = True


_FAILOVER = (
    "If the server needs more time, increase `failover_timeout_s` in server.yaml. If it never fails over, add "
    "`lacks: [failover]`. If its nodes join as non-voters, set `ready`."
)
_SLOW = "If the server needs more time, increase `failover_timeout_s` in server.yaml."

SITUATIONS = {
    "failover": Situation(_failover, "A new leader takes over.", _FAILOVER),
    "old_leader_read": Situation(_old_leader_read, "The old leader receives a read after a failover.", _FAILOVER),
    "write_during_fault": Situation(_write_during_fault, "A write is acknowledged during a fault.", _SLOW),
    "backlog": Situation(
        _backlog,
        "A node misses more writes than its peers retain in their logs.",
        "Lower the server's snapshot threshold, and lower `snapshot_writes` in server.yaml to match.",
    ),
    "write_after_fault": Situation(_write_after_fault, "A write is acknowledged after a fault.", _SLOW),
    "write_without_quorum": Situation(_write_without_quorum, "A client tries to write without a quorum."),
    "rollback": Situation(
        _rollback,
        "A power failure discards all unsynced data.",
        "The lab saw no sync, and no write was lost. Configure the server to store its data in {data}, or add "
        "`in_memory: true` to server.yaml.",
    ),
    "snapshot_catch_up": Situation(
        _snapshot_catch_up,
        "A lagging node installs a snapshot, and then serves reads.",
        "In server.yaml, set `snapshot_writes` above the server's snapshot threshold, and set `snapshot_message` to "
        "the message that a node prints when it installs a snapshot. If the server has no snapshots, add `lacks: "
        "[snapshots]`.",
    ),
    "concurrent_writes": Situation(_concurrent_writes, "Two writes to one key overlap in time.", needs_fault=False),
    "read_after_write": Situation(_read_after_write, "A key is read after it was written.", needs_fault=False),
    "read_elsewhere": Situation(
        _read_elsewhere,
        "Right after a write, its key is read at another node, or by another client if clients do not choose nodes.",
        "If followers reject reads, list their response under `not_done` in server.yaml. Otherwise, increase `rate`.",
        needs_fault=False,
    ),
}


def proof(name: str, seen: Observations, faults: Sequence[TargetedFault]) -> str:
    """Describe how the run reached the situation under any of these faults; "" if it did not."""
    situation = SITUATIONS[name]
    if not situation.needs_fault:
        return situation.proof(seen, None)
    acted = (fault for fault in faults if fault.nodes and fault.effect.state != "skipped")
    return next(filter(None, (situation.proof(seen, fault) for fault in acted)), "")


def primaries(seen: Observations, since_s: float) -> list[str]:
    """The nodes that acknowledged their most recent write, among writes sent since `since_s`."""
    writes = (
        operation for operation in seen.operations if not operation.changed_nothing and operation.call / 1e9 >= since_s
    )
    last = {
        write.node: write
        for write in sorted(writes, key=lambda write: write.call)
        if not write.node.startswith(SERVICE)
    }
    return sorted(node for node, operation in last.items() if operation.result == "ok")


def find_installs(outputs: Mapping[str, Path], message: str, faults: Sequence[TargetedFault]) -> Iterator[Install]:
    """Find the lines that contain `message`, or one of the usual phrases if it is empty.

    A node that restarts with its data prints the same when it loads its own snapshot, so later lines are ignored.
    """
    restarts = [fault for fault in faults if fault.step.kind.ends_process and not fault.step.kind.wipes]
    for node, path in outputs.items():
        restart_s = min((restart.at_s for restart in restarts if node in restart.nodes), default=float("inf"))
        for line in read_output(path):
            text = line["text"]
            is_install = message in text if message else INSTALLED.search(text) and not FAILED.search(text)
            if is_install and (at_s := to_unix_s(line["ts"])) < restart_s:
                yield Install(at_s, node, shortened(text))
