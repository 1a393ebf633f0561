"""The evidence from which a story's questions are answered."""

from collections.abc import Iterable

from raft_zmq.events import BecameLeader, Event
from raftlab.verdict.explaining.episodes.episode import Episode, Statement
from raftlab.verdict.explaining.episodes.leaders import leader_changes
from raftlab.verdict.explaining.episodes.members import member_changes
from raftlab.verdict.explaining.fault_words import faults_of
from raftlab.verdict.explaining.situations import NEVER, Chapter
from raftlab.verdict.facts import Run
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.times import to_unix_s, to_utc
from raftlab.verdict.verdict import Verdict


class CheckedRun:
    """A checked run, with what all its scenes need."""

    def __init__(self, run: Run, verdict: Verdict) -> None:
        self.run = run
        self.verdict = verdict
        self.passed = {check.rule_id for check in verdict.checks if check.status == "pass" and not verdict.violations}
        self.to_utc = to_utc(run)
        self.faults = faults_of(run)
        self.lines = sorted(run.of(Event), key=lambda line: line.ts)
        self.elections = [line for line in self.lines if has(line, BecameLeader)]
        self.leader_changes = list(leader_changes(run))
        self.member_changes = list(member_changes(run))
        self.writes = [write for write in run.histories.operations if write.is_write and write.result == "ok"]

    def to_ns(self, ts: str) -> float:
        """Convert a log timestamp to the clients' clock."""
        return 1e9 * (to_unix_s(ts) - to_unix_s(self.to_utc(0)))


class Scene:
    """The part of a run that belongs to one chapter. `leader` is the last election before it.

    Once an experiment's next fault has begun, only the nodes of the chapter's own fault still belong to it.
    """

    def __init__(self, record: CheckedRun, chapter: Chapter) -> None:
        self.record = record
        self.chapter = chapter
        self.leader = next((won for won in reversed(record.elections) if won.ts < chapter.begin), None)

        fault = chapter.fault
        self.nodes = fault.nodes if fault else tuple(log.node for log in record.run.logs)
        self.fault_end = min(fault.end_ts or NEVER, chapter.end) if fault else chapter.end
        others = (other for other in record.faults if other != fault)  # a simulated restart can take no time
        self.next_fault = min((other.ts for other in others if other.ts >= self.fault_end), default=NEVER)
        self._lines = [line for line in record.lines if self._includes(line)]

        gaps = (gap for node in record.verdict.coverage.nodes for gap in node.gaps)
        self.has_gaps = any(gap.begin < chapter.end and chapter.begin < (gap.end or NEVER) for gap in gaps)

    def of[E: Event](self, kind: type[E]) -> list[Line[E]]:
        return [line for line in self._lines if has(line, kind)]

    def of_its_nodes[E: Event](self, kind: type[E]) -> list[Line[E]]:
        return [line for line in self.of(kind) if line.node in self.nodes]

    def claims_of(self, episodes: Iterable[Episode]) -> list[Statement]:
        return [told for found in episodes for told in found.claims if self._includes(told.lines[0])]

    def _includes(self, line: Line[Event]) -> bool:
        is_in_period = self.chapter.begin <= line.ts <= self.chapter.end
        return is_in_period and (line.ts < self.next_fault or line.node in self.nodes)
