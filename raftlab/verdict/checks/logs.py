"""Checks of the Raft logs and applied entries: they must match across nodes, and never be lost or changed."""

from collections.abc import Callable, Iterator, Sequence
from itertools import chain, groupby, pairwise

import msgspec

from raft_zmq.events import (
    BecameLeader,
    Checkpoint,
    CommittedEntryConflict,
    Event,
    LeaderElected,
    LogTruncated,
    SnapshotTaken,
    SteppedDown,
    VoteGranted,
)
from raftlab.base.rules import COMMIT_INDEX_NEVER_GOES_BACK
from raftlab.verdict.facts import Run
from raftlab.verdict.inferences.configurations import configurations
from raftlab.verdict.inferences.empty_disks import empty_majority, index_held
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.verdict import Checked, Violation, of
from raftlab.verdict.words import clock, counted, entry, listed, violation

Applying = Line[Checkpoint]  # contains the digest of all applied entries


def leader_append_only(run: Run) -> Checked:
    """Find nodes whose log shrank while they were the leader."""
    leaderships = 0
    violations: list[Violation] = []
    led: dict[tuple[str, int, int], Line[BecameLeader]] = {}  # by node, process and term
    for line in run.of(Event):
        key = line.node, line.process, line.term
        begin = led.get(key)
        if has(line, BecameLeader):
            leaderships += 1
            led[key] = line
        elif begin and isinstance(line.event, LogTruncated):
            what = f"{line.node} deleted {_span(line.event)} from its log while it was the leader of term {line.term}."
            violations.append(_shortened(begin, line, what, line.event.first_index))
        elif begin and isinstance(line.event, SteppedDown) and line.event.last_log_index < begin.event.last_log_index:
            what = (
                f"{line.node}'s log shrank from {begin.event.last_log_index} to {line.event.last_log_index} entries "
                f"while it was the leader of term {line.term}."
            )
            violations.append(_shortened(begin, line, what, line.event.last_log_index + 1))
    return Checked(leaderships, f"{counted(leaderships, 'term')} as leader", violations)


def _span(deleted: LogTruncated) -> str:
    if deleted.first_index == deleted.last_index:
        return f"entry {deleted.first_index}"
    return f"entries {deleted.first_index} to {deleted.last_index}"


def _shortened(begin: Line[BecameLeader], line: Line[Event], what: str, index: int) -> Violation:
    led_since = f"{line.node} became the leader at {clock(begin.ts)} with last log index {begin.event.last_log_index}."
    return violation(line, what, led_since, index=index, evidence=[begin.place])


def log_matching(run: Run) -> Checked:
    """Compare entries with the same index and term across nodes, and the terms within each log.

    The digest at an index covers all entries up to it. The terms in a log never decrease.
    """
    compared, differing = _compare(run, lambda line: (line.event.index, line.event.entry_term))
    violations: list[Violation] = []
    for first, line in differing:
        both = f"{first.node} and {line.node} have the same term ({line.event.entry_term}) at entry {line.event.index}"
        violations.append(_differing(run, first, line, f"{both}, but different entries up to it."))
    for _, lines in groupby(run.of(Checkpoint), lambda line: (line.node, line.process)):
        violations += _decreasing_terms(sorted(lines, key=lambda line: line.event.index))

    detail = f"{counted(len(compared), 'entry', 'entries')} compared across nodes or restarts"
    return Checked(len(compared), detail, violations, untested="" if compared else _why_uncompared(run))


def state_machine_safety(run: Run) -> Checked:
    """Compare what nodes have applied up to the same index.

    Equal digests at an index mean that both nodes applied the same entries in the same order.
    """
    compared, differing = _compare(run, lambda line: line.event.index)
    violations: list[Violation] = []
    for first, line in differing:
        what = f"{first.node} and {line.node} applied different entries up to entry {line.event.index}."
        violations.append(_differing(run, first, line, what))
    violations += map(_conflicting, run.of(CommittedEntryConflict))

    detail = f"{counted(len(compared), 'index', 'indexes')} compared across nodes or restarts"
    if compared:
        detail += f", up to {max(compared)}"
    return Checked(len(compared), detail, violations, untested="" if compared else _why_uncompared(run))


def _why_uncompared(run: Run) -> str:
    """Why a complete run has no entries to compare; "" if it should have some."""
    changes = configurations(run)
    is_single = changes and len(changes[-1].event.voters) == 1
    return "a single node has no other log to compare with" if is_single and not run.period else ""


def _conflicting(line: Line[CommittedEntryConflict]) -> Violation:
    """Build the violation for a node whose committed entry conflicts with the leader's log.

    The node stops at this point, so it may never log the digest that would show the difference.
    """
    conflict = line.event
    return violation(
        line,
        f"{line.node} had committed {entry(conflict.index, conflict.own_term)}, but the leader of term {line.term} has "
        f"{entry(conflict.index, conflict.leader_term)}.",
        f"Either {line.node} committed an entry that it had not verified, or the leader lacks a committed entry.",
        index=conflict.index,
    )


def _compare[T](run: Run, place_of: Callable[[Applying], T]) -> tuple[list[T], list[tuple[Applying, Applying]]]:
    """Compare the digest and term at each position with the first ones seen there.

    Returns the positions that appear in several process runs, and the pairs that differ.
    """
    found: dict[T, list[Applying]] = {}
    for line in sorted(run.of(Checkpoint), key=lambda line: line.ts):  # the later line is the violation
        found.setdefault(place_of(line), []).append(line)

    with_entries = {place: lines for place, lines in found.items() if lines[0].event.index}
    compared = [place for place, lines in with_entries.items() if len({(one.node, one.process) for one in lines}) > 1]
    differing = [
        (first, line)
        for first, *others in found.values()
        for line in others
        if (line.event.digest, line.event.entry_term) != (first.event.digest, first.event.entry_term)
    ]
    return compared, differing


def _differing(run: Run, first: Applying, line: Applying, what: str) -> Violation:
    """Build the violation for two nodes that have different entries up to the same index."""
    one = first.event
    other = line.event
    digests: dict[str, dict[int, str]] = {first.node: {}, line.node: {}}
    for earlier in run.of(Checkpoint):
        if earlier.node in digests and earlier.event.index < other.index:
            digests[earlier.node][earlier.event.index] = earlier.event.digest

    equal = [index for index, digest in digests[first.node].items() if digests[line.node].get(index) == digest]
    leaders = sorted({won.node for won in run.of(BecameLeader) if won.term in (one.entry_term, other.entry_term)})
    return violation(
        line,
        what,
        f"Their logs are identical up to entry {max(equal)}." if equal else "",
        f"{first.node} applied entry {other.index} from term {one.entry_term} at {clock(first.ts)}, and {line.node} "
        f"applied entry {other.index} from term {other.entry_term} at {clock(line.ts)}.",
        f"The leader of that term was {listed(leaders)}." if one.entry_term == other.entry_term and leaders else "",
        index=other.index,
        evidence=[first.place],
    )


def _decreasing_terms(checkpoints: Sequence[Applying]) -> Iterator[Violation]:
    for earlier, line in pairwise(checkpoints):
        before = earlier.event
        after = line.event
        if after.entry_term < before.entry_term:
            yield violation(
                line,
                f"In {line.node}'s log, entry {after.index} has term {after.entry_term}, but the earlier entry "
                f"{before.index} has a higher term ({before.entry_term}).",
                index=after.index,
                evidence=[earlier.place],
            )


class Commit(msgspec.Struct, frozen=True):
    """Evidence that a node knew `index` to be committed at this line. `entry_term` is 0 if the line omits it."""

    index: int
    entry_term: int
    line: Line[Event]


def _commit(line: Line[Event]) -> Commit | None:
    match line.event:
        case Checkpoint(index=index, entry_term=entry_term):
            return Commit(index, entry_term, line)
        case BecameLeader(commit_index=index) | LogTruncated(commit_index=index):
            return Commit(index, 0, line)
        case _:
            return None


def leader_completeness(run: Run) -> Checked:
    """Find leaders whose log ends before a committed entry.

    The check compares terms, not clocks: if a node in term t knows an entry is committed, it was committed by term t.
    """
    leaders = compared = 0
    known: list[Commit] = []  # from earlier terms: the commits with the highest index and the highest term
    violations: list[Violation] = []
    for line in sorted(run.of(Event), key=lambda line: (line.term, not isinstance(line.event, BecameLeader))):
        commit = _commit(line)
        if commit is None:
            continue

        if has(line, BecameLeader):
            leaders += 1
            compared += any(entry.index for entry in known)
            lacking = next((entry for entry in (*known, commit) if _is_lacking(line.event, entry)), None)
            if lacking:
                violations.append(_incomplete(run, line, lacking))

        known.append(commit)
        known = [max(known, key=lambda commit: commit.index), max(known, key=lambda commit: commit.entry_term)]

    detail = f"{counted(leaders, 'leader')}, {compared} of them elected after an entry was committed"
    untested = "the logs show no election after an entry was committed" if leaders and not compared else ""
    return Checked(compared, detail, violations, untested=untested)


def _is_lacking(leader: BecameLeader, commit: Commit) -> bool:
    """Whether the leader's log cannot contain that entry, according to its last index and term."""
    if commit.index == leader.last_log_index and commit.entry_term:
        return commit.entry_term != leader.last_log_term
    return commit.index > leader.last_log_index or commit.entry_term > leader.last_log_term


def _incomplete(run: Run, leader: Line[BecameLeader], commit: Commit) -> Violation:
    holders = sorted(
        {
            checkpoint.node
            for checkpoint in run.of(Checkpoint)
            if checkpoint.event.index >= commit.index and checkpoint.ts < leader.ts
        }
    )

    others = [node for node in leader.event.votes if node != leader.node]
    voted = {
        vote.node for vote in run.of(VoteGranted) if (vote.term, vote.event.candidate_id) == (leader.term, leader.node)
    }
    invented = [node for node in others if node not in voted and any(log.node == node for log in run.logs)]

    committed = entry(commit.index, commit.entry_term)
    return violation(
        leader,
        f"{leader.node} became the leader of term {leader.term} without {committed}, which is committed.",
        f"{leader.node}'s log ends at {entry(leader.event.last_log_index, leader.event.last_log_term)}.",
        f"{listed(holders)} had already applied entry {commit.index}." if holders else "",
        f"{leader.node} counted votes from {listed(others)}."
        if others
        else f"{leader.node} counted only its own vote.",
        f"The log of {listed(invented)} does not record this vote." if invented else "",
        index=commit.index,
        evidence=[commit.line.place],
    )


def committed_entries_stay(run: Run) -> Checked:
    """Find nodes whose commit or applied index decreases, or that delete a committed entry.

    Each index is compared only with its own earlier values. The node logs the applied index first, so it may be ahead
    of a commit index that the core reports in the same round.
    """
    shown = compared = 0
    violations: list[Violation] = []
    for log in run.logs:
        for _, lines in groupby(log.events, lambda line: line.incarnation):
            known: dict[tuple[int, str], Commit] = {}  # by process
            for line in lines:
                now = _commit(line)
                if now is None or isinstance(line.event, SnapshotTaken):  # it may be older than what was applied
                    continue

                shown += 1
                what = "applied" if isinstance(line.event, Checkpoint) else "committed"
                before = known.setdefault((line.process, what), now)
                compared += before is not now and before.index > 0
                if now.index < before.index:
                    violations.append(_decreased(what, before, line, now.index))
                else:
                    known[line.process, what] = now

                if has(line, LogTruncated):
                    earlier = [commit for (process, _), commit in known.items() if process < line.process]
                    committed = max([*earlier, known[line.process, what]], key=lambda commit: commit.index)
                    if line.event.first_index <= committed.index:
                        violations.append(_deleted(committed, line))

    detail = f"{counted(shown, 'line shows', 'lines show')} a commit or applied index"
    return Checked(shown if compared else 0, detail, violations, [*_lost_with_disks(run), *_on_older_disks(run)])


def _lost_with_disks(run: Run) -> list[str]:
    """Return a sentence about missing evidence if lost disks may have held all copies of the committed entries.

    Each data directory is compared only with itself, which cannot show that all copies of an entry are gone.
    """
    emptied = empty_majority(run)
    if emptied is None or emptied.holders or not any(line.event.index for line in run.of(Checkpoint)):
        return []
    return [f"{emptied}, so nothing shows that the committed entries still exist."]


def _on_older_disks(run: Run) -> Iterator[str]:
    """Describe each node that serves from another data directory, without the entries that it had applied before.

    That happens if the disks from before a restore are put back. Their terms say nothing about the restored cluster.
    """
    for log in run.logs:
        disks = [list(lines) for _, lines in groupby(log.events, lambda line: line.incarnation)]
        if len(disks) < 2:
            continue

        *earlier, current = disks
        applied = max((line.event.index for line in chain(*earlier) if has(line, Checkpoint)), default=0)
        came_with_data = index_held(current[0]) > 0
        has_served = any(has(line, LeaderElected) for line in current)
        if came_with_data and has_served and max(map(index_held, current)) < applied:
            yield (
                f"{log.node} restarted on an older data directory at {clock(current[0].ts)}, and never got back to "
                f"entry {applied}, which it had applied. The writes since that directory was last used may be lost."
            )


def _decreased(what: str, before: Commit, line: Line[Event], index: int) -> Violation:
    text = (
        f"{line.node} has {what} entries only up to {index}, although it had already {what} entries up to "
        f"{before.index}."
    )
    return of(COMMIT_INDEX_NEVER_GOES_BACK, _contradicts(before, line, text, f"It had {what} them at", index))


def _deleted(committed: Commit, line: Line[LogTruncated]) -> Violation:
    what = f"{line.node} deleted {_span(line.event)} from its log"
    text = f"{what}, although the entries up to {committed.index} are committed."
    return _contradicts(committed, line, text, f"{line.node} had known this since", line.event.first_index)


def _contradicts(known: Commit, line: Line[Event], what: str, since: str, index: int) -> Violation:
    return violation(line, what, f"{since} {clock(known.line.ts)}.", index=index, evidence=[known.line.place])
