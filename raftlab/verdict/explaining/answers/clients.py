"""What the clients saw. Nodes log no reads and few writes, so the evidence comes from the history."""

from collections.abc import Iterator
from itertools import pairwise
from statistics import median

from raft_zmq.events import BecameLeader, SteppedDown
from raftlab.base import rules
from raftlab.base.history import PROBE, Operation
from raftlab.verdict.explaining.answers.scene import Scene
from raftlab.verdict.explaining.client_words import Utc, describe
from raftlab.verdict.explaining.episodes.episode import Statement, claim
from raftlab.verdict.explaining.situations import NEVER
from raftlab.verdict.facts import Note
from raftlab.verdict.words import clock, counted

HISTORY = "history"  # as the source of a note


def noted(operation: Operation, to_utc: Utc) -> Note:
    """Quote an operation, at the time of its response if there was one."""
    sent = f", sent at {clock(to_utc(operation.call))}" if operation.return_ else ""
    text = f"{operation.name} (key {operation.key}{sent}): {describe(operation)}"
    return Note(to_utc(operation.return_ or operation.call), HISTORY, text)


def scenario_steps(scene: Scene) -> list[Statement]:
    details = (check.detail for check in scene.record.verdict.checks if check.rule_id == rules.CLIENT_SCENARIO.id)
    return [Statement(scene.chapter.begin, detail.removeprefix("passed, "), ()) for detail in details]


def direct_writes(scene: Scene) -> Iterator[Statement]:
    """Count the acknowledgments of the writes that the lab sent to one node."""
    for node in scene.nodes:
        if sent := [request for request in _sent_to(scene, node, scene.chapter.begin) if request.is_write]:
            served = [write for write in sent if write.result == "ok"]
            text = f"{node} was sent {counted(len(sent), 'write')}, and acknowledged {len(served) or 'none'}."
            yield _shown_by(scene, text, (served or sent)[-1])


def old_leader_read(scene: Scene) -> Iterator[Statement]:
    """Tell who replaced the leader, and what became of the reads that were sent to the old one afterward."""
    old, new = scene.leader, next(iter(scene.of(BecameLeader)), None)
    if not old or not new or old.node == new.node:
        return

    reads = [request for request in _sent_to(scene, old.node, new.ts) if not request.is_write]
    served = [read for read in reads if read.result == "ok"]
    if not reads or (served and rules.LINEARIZABILITY.id not in scene.record.passed):
        return

    note = noted((served or reads)[-1], scene.record.to_utc)
    if served:
        note = Note(note.ts, HISTORY, f"{note.text}, which was up to date")
    result = "returned no stale value" if served else "served none"
    stepped_down = tuple(line for line in scene.of(SteppedDown) if line.term == old.term)
    sent = f"{old.node} was then sent {counted(len(reads), 'read')}"

    yield claim(f"{new.node} replaced {old.node} as the leader at {clock(new.ts)}.", new)
    yield Statement(note.ts, f"{sent}, but {result}.", stepped_down, (note,))


def writes_survived(scene: Scene) -> Iterator[Statement]:
    """Say whether the writes from before the end of the fault survived. Only later reads of their keys can show it."""
    record = scene.record
    faults = (fault for fault in record.faults if scene.chapter.begin <= fault.ts < scene.fault_end)
    end = min(scene.fault_end, max((fault.end_ts or NEVER for fault in faults), default=NEVER))
    end_ns = record.to_ns(end)

    writes = [write for write in record.writes if write.end < end_ns]
    later = (request for request in record.run.histories.operations if request.call >= end_ns)
    read_keys = {request.key for request in later if not request.is_write and request.result == "ok"}
    keys = {write.key for write in writes}

    if writes and keys <= read_keys and rules.ACKNOWLEDGED_WRITES.id in record.passed:
        written = f"{counted(len(writes), 'acknowledged write')} until {clock(end)}"
        note = Note(scene.chapter.end, HISTORY, f"has {written}, and later reads of every key show no loss")
        yield Statement(scene.chapter.begin, "Every acknowledged write survived.", (), (note,))
    elif writes:
        yield Statement(end, "This run does not prove that the acknowledged writes survived.", ())


def writes_served(scene: Scene) -> Iterator[Statement]:
    if writes := _writes_during(scene):
        when = " during the fault" if scene.chapter.fault else ""
        text = f"The cluster acknowledged {counted(len(writes), 'write')}{when}."
        yield _shown_by(scene, text, writes[0], writes[-1])


def write_latency(scene: Scene) -> Iterator[Statement]:
    """Compare the writes during the fault with those before it."""
    begin_ns = scene.record.to_ns(scene.chapter.begin)
    before, during = [write for write in scene.record.writes if write.end < begin_ns], _writes_during(scene)
    if before and during:
        was_ms, is_ms = (median(write.end - write.call for write in writes) / 1e6 for writes in (before, during))
        note = Note(scene.fault_end, HISTORY, f"has {len(before)} writes before the fault, and {len(during)} during it")
        text = f"The median write took {is_ms:.0f} ms during the fault, and {was_ms:.0f} ms before it."
        yield Statement(scene.chapter.begin, text, (), (note,))


def longest_pause(scene: Scene) -> Iterator[Statement]:
    """Tell the longest pause that overlaps the fault. Without a later write, the longest one may never have ended."""
    begin_ns, end_ns = map(scene.record.to_ns, (scene.chapter.begin, scene.fault_end))
    writes = sorted(scene.record.writes, key=lambda write: write.end)
    pauses = [(before, after) for before, after in pairwise(writes) if before.end < end_ns and begin_ns < after.end]
    if pauses and writes[-1].end >= end_ns:
        before, after = max(pauses, key=lambda pause: pause[1].end - pause[0].end)
        text = f"The longest time without an acknowledged write was {(after.end - before.end) / 1e9:.2f} s."
        yield _shown_by(scene, text, before, after)


def _writes_during(scene: Scene) -> list[Operation]:
    begin_ns, end_ns = map(scene.record.to_ns, (scene.chapter.begin, scene.fault_end))
    writes = [write for write in scene.record.writes if begin_ns <= write.end <= end_ns]
    # The response to an earlier write may have been on its way when the fault began.
    return [write for write in writes if write.call >= begin_ns] if scene.chapter.fault else writes


def _sent_to(scene: Scene, node: str, begin: str) -> list[Operation]:
    begin_ns, end_ns = map(scene.record.to_ns, (begin, scene.chapter.end))
    direct = (request for request in scene.record.run.histories.operations if request.client == PROBE + node)
    return [request for request in direct if begin_ns <= request.call < end_ns]


def _shown_by(scene: Scene, text: str, *operations: Operation) -> Statement:
    notes = tuple(noted(operation, scene.record.to_utc) for operation in operations)
    return Statement(notes[-1].ts, text, (), notes)
