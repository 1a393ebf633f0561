"""What the nodes did in a situation that the lab or an experiment caused, as claims with their evidence."""

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Iterator, Sequence

from raft_zmq.events import Applied, BecameLeader, Event, LogTruncated, SnapshotTaken, SteppedDown
from raftlab.checker.explaining.episodes import disturbances, responses, votes
from raftlab.checker.explaining.episodes.deletions import deletions
from raftlab.checker.explaining.episodes.episode import Claim, Episode, as_logged, claim
from raftlab.checker.explaining.episodes.leaders import leader_changes
from raftlab.checker.explaining.episodes.members import member_changes
from raftlab.checker.explaining.episodes.restarts import returns
from raftlab.checker.explaining.fault_words import faults_of
from raftlab.checker.explaining.finding_text import operations_of
from raftlab.checker.explaining.situations import NEVER, Chapter, recovered_ts
from raftlab.checker.facts import Fault, Run
from raftlab.checker.formats.node_events import Line, has
from raftlab.checker.times import to_utc
from raftlab.checker.verdict import Violation
from raftlab.checker.words import counted
from raftlab.history import Operation


class Outcomes:
    """A run's episodes and operations, prepared for questions about a period."""

    def __init__(self, run: Run, *, has_passed: bool) -> None:
        self._to_utc = to_utc(run)
        self._is_simulated = run.simulated is not None
        self._faults = faults_of(run)
        self._operations = sorted(run.histories.operations, key=lambda operation: operation.call)
        writes = (write for write in self._operations if write.is_write and write.result == "ok")
        self._acknowledged = sorted(writes, key=lambda write: write.end)
        self._lines = sorted(run.of(Event), key=lambda line: line.ts)
        self._elections = list(run.of(BecameLeader))

        self._of_cluster = _claims_of([*leader_changes(run), *member_changes(run)])
        self._of_nodes = [  # at equal times, they happen in this order
            *returns(run),
            *(as_logged(line) for line in run.of(SteppedDown) if line.event.reason in ("higher_term", "removed")),
            *_claims_of([*deletions(run, has_passed=has_passed), *disturbances.repairs(run)]),
        ]

    def of_violation(self, violation: Violation) -> Claim:
        """The simulator also checks what no node logs, so a claim can be without evidence."""
        lines = tuple(line for line in self._lines if line.place in violation.evidence)
        operations = operations_of(violation.finding) if violation.finding else ()
        notes = tuple(responses.noted(operation, self._to_utc) for operation in operations)
        return Claim(violation.ts, violation.what, lines, notes)

    def of_chapter(self, chapter: Chapter) -> list[Claim]:
        """The situation's own proof, unless other claims say the same, and then the rest in chronological order."""
        found = self._of_fault(chapter.fault) if chapter.fault else self._of_period(chapter.begin, chapter.end)
        others = list(_with_first_deletions(sorted(found, key=lambda each: each.ts)))

        quoted = [line.raw for each in others for line in each.lines]
        proofs = [proof for proof in chapter.claims if not _adds_nothing(proof, quoted)]
        proven = [line.raw for proof in proofs for line in proof.lines]
        return [*proofs, *(each for each in others if not _adds_nothing(each, proven))]

    def _of_period(self, begin: str, end: str) -> Iterator[Claim]:
        yield from (each for each in (*self._of_cluster, *self._of_nodes) if begin < each.ts <= end)
        yield from self._votes(begin, end)
        yield from (told for _, told in responses.direct_requests(self._called(begin, end), self._to_utc))

    def _of_fault(self, fault: Fault) -> Iterator[Claim]:
        """After its end, what the cluster does belongs to the next fault, but what its own nodes do still counts."""
        end = fault.end_ts or NEVER
        until = min([recovered_ts(fault), *(later.ts for later in self._faults if later.ts >= end)])
        during = self._between(fault.ts, end)

        yield from (each for each in self._of_cluster if fault.ts <= each.ts < until)
        yield from (each for each in self._of_nodes if self._follows_from(fault, each, until))
        yield from self._votes(fault.ts, until)
        for node in fault.nodes:
            yield from votes.futile_pre_votes(during, node)
        if fault.action == "snapshot":
            yield from (as_logged(line) for line in during if has(line, SnapshotTaken))

        direct = responses.direct_requests(
            self._called(fault.ts, end), self._to_utc, follows_redirects=self._is_simulated
        )
        yield from (told for node, told in direct if node in fault.nodes)
        writes = self._acknowledged_around(fault.ts, until)
        if writes and self._returned_ts(writes[-1]) >= end:  # otherwise the longest pause may never have ended
            yield from responses.longest_pause(writes, until, self._to_utc)
        yield from self._catch_up(fault, during)

    def _follows_from(self, fault: Fault, told: Claim, until: str) -> bool:
        if not fault.ts <= told.ts <= recovered_ts(fault):
            return False

        node = told.lines[0].node
        its_faults = [each for each in self._faults if node in each.nodes and each.ts <= told.ts <= recovered_ts(each)]
        return fault in its_faults if its_faults else told.ts < until

    def _votes(self, begin: str, end: str) -> list[Claim]:
        lines = self._between(begin, end)
        won_term = max((line.term for line in self._elections if line.ts < begin), default=0)
        return [*votes.rivals(lines), *votes.refusals(lines, won_term)]

    def _catch_up(self, fault: Fault, during: Sequence[Line[Event]]) -> Iterator[Claim]:
        """The first digest that shows a node of the fault with all that the others had applied without it."""
        missed_index = max((line.event.index for line in during if has(line, Applied)), default=0)
        applied = [line for line in self._between(fault.ts, recovered_ts(fault)) if has(line, Applied)]
        of_others = {line.event: line for line in applied if line.node not in fault.nodes}

        for line in applied:
            other = of_others.get(line.event)
            if other and line.node in fault.nodes and line.event.index >= missed_index and "" < fault.end_ts <= line.ts:
                same = f"the same entries as {other.node}, up to {line.event.index}"
                yield claim(f"Afterward, {line.node} had applied {same}.", line, other)
                return

    def _between(self, begin: str, end: str) -> Sequence[Line[Event]]:
        first, last = (bisect_left(self._lines, ts, key=lambda line: line.ts) for ts in (begin, end))
        return self._lines[first:last]

    def _called(self, begin: str, end: str) -> Sequence[Operation]:
        first, last = (
            bisect_left(self._operations, ts, key=lambda sent: self._to_utc(sent.call)) for ts in (begin, end)
        )
        return self._operations[first:last]

    def _acknowledged_around(self, begin: str, end: str) -> Sequence[Operation]:
        """With the last write before the period, and the first one after it."""
        first, last = (bisect_right(self._acknowledged, ts, key=self._returned_ts) for ts in (begin, end))
        return self._acknowledged[max(0, first - 1) : last + 1]

    def _returned_ts(self, operation: Operation) -> str:
        return self._to_utc(operation.return_ or operation.call)


def _claims_of(episodes: Sequence[Episode]) -> list[Claim]:
    return [told for found in episodes for told in found.claims]


def _with_first_deletions(claims: Sequence[Claim]) -> Iterator[Claim]:
    """A follower may delete entries hundreds of times, which would crowd out all else."""
    deleters = [told.lines[0].node if told.lines and has(told.lines[0], LogTruncated) else "" for told in claims]
    untold = Counter(deleters)

    for told, node in zip(claims, deleters, strict=True):
        if not node:
            yield told
        elif count := untold.pop(node, 0):
            more = f" Its log shows {counted(count - 1, 'more deletion')} in this period." if count > 1 else ""
            yield told._replace(text=told.text + more)


def _adds_nothing(told: Claim, quoted: Sequence[object]) -> bool:
    return bool(told.lines) and not told.notes and all(line.raw in quoted for line in told.lines)
