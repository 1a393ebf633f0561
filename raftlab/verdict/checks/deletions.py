"""Check that no follower deletes an entry that the leader of its term has (Figure 2, AppendEntries step 3).

The first deleted entry decides: by Log Matching, a leader that lacks it also lacks the later ones. The number of
deletions in a term proves nothing, because a follower may drop one conflict after another as the leader backs up.
"""

from collections.abc import Iterator
from typing import NamedTuple

from raft_zmq.events import BecameLeader, Checkpoint, Event, LogTruncated
from raftlab.verdict.facts import Run
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.verdict import Checked, Violation
from raftlab.verdict.words import counted, entry, violation


class DeletionProof(NamedTuple):
    """Why the leader has the first deleted entry, and the other lines that show it."""

    entry_term: int
    reason: str
    lines: tuple[Line[Event], ...] = ()


def truncates_only_a_conflict(run: Run) -> Checked | None:
    """Report followers that deleted entries which their leader had; None if there are none.

    The logs cannot decide every deletion, so this rule is listed only if they prove a violation.
    """
    violations = [_violation(line, proof) for line, proof in needless_deletions(run)]
    if not violations:
        return None

    deletions = len(list(run.of(LogTruncated)))
    return Checked(deletions, counted(deletions, "deletion"), violations)


def needless_deletions(run: Run) -> Iterator[tuple[Line[LogTruncated], DeletionProof]]:
    """The deletions of entries that the leader certainly had. The others are not necessarily correct."""
    elections = {line.term: line for line in run.of(BecameLeader)}
    first_applied: dict[tuple[str, int, int], Line[Checkpoint]] = {}  # by node, process and the entry's term
    for line in run.of(Event):
        if has(line, Checkpoint):
            first_applied.setdefault((line.node, line.process, line.event.entry_term), line)
        elif has(line, LogTruncated):
            won = elections.get(line.term)
            if won and won.node == line.node:
                continue  # Leader Append-Only covers it

            if line.event.terms:
                proof = _from_terms(line.event, won)
            else:
                proof = _from_applied(line.event, first_applied.get((line.node, line.process, line.term)))
            if proof:
                yield line, proof


def _from_terms(deleted: LogTruncated, won: Line[BecameLeader] | None) -> DeletionProof | None:
    index, term = deleted.terms[0]
    if deleted.leader_term == term:
        return DeletionProof(term, "The entry that replaced it has the same index and term.")
    if deleted.leader_term:
        return None
    if index == 1:
        return None  # two attempts to create a cluster may use the same term, and a node drops the one that lost

    if term == deleted.term:
        return DeletionProof(term, f"Only that leader creates entries of term {term}, and it never deletes one.")
    if won and won.event.last_log_term == term and won.event.last_log_index >= index:
        last = entry(won.event.last_log_index, term)
        return DeletionProof(term, f"{won.node} won term {won.term} with a log up to {last}.", (won,))
    return None


def _from_applied(deleted: LogTruncated, applied: Line[Checkpoint] | None) -> DeletionProof | None:
    """Try to prove from an applied entry of the current term that the leader has the deleted entries.

    Nodes before 0.8.0 log no terms, but all entries after one of the current term are also of that term.
    """
    if applied is None or not applied.event.index <= deleted.commit_index < deleted.first_index:
        return None

    known = entry(applied.event.index, deleted.term)
    reason = f"{applied.node} had applied {known}, so all its later entries came from that leader."
    return DeletionProof(deleted.term, reason, (applied,))


def _violation(line: Line[LogTruncated], proof: DeletionProof) -> Violation:
    index = line.event.first_index
    return violation(
        line,
        f"{line.node} deleted {entry(index, proof.entry_term)}, although the leader of term {line.term} has it.",
        proof.reason,
        "The leader may already have counted the deleted copy toward a majority.",
        index=index,
        evidence=[shown.place for shown in proof.lines],
    )
