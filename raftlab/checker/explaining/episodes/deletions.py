"""Entries that a follower deleted, and whether the logs show that this was safe."""

from collections.abc import Iterator

from raft_zmq.events import Applied, LogTruncated
from raftlab.checker.explaining.episodes.episode import Claim, Episode, as_logged, claim, episode
from raftlab.checker.facts import Run
from raftlab.checker.formats.node_events import Line

DUTY = "A follower deletes only entries that conflict with the leader's log, and never a committed one (§5.3)."


def deletions(run: Run, *, has_passed: bool = False) -> Iterator[Episode]:
    """Only a run that `has_passed` shows that no node committed other entries than those that are quoted."""
    latest_first = sorted(run.of(Applied), key=lambda line: line.ts, reverse=True) if has_passed else []
    applied = {line.event.index: line for line in latest_first}

    for line in run.of(LogTruncated):
        yield episode(f"{line.node} deletes entries", DUTY, [_deletion(line, applied.get(line.event.first_index))])


def _deletion(line: Line[LogTruncated], applied: Line[Applied] | None) -> Claim:
    """If another entry is committed at the first index, neither the deleted one nor any after it ever was (§5.3)."""
    told = as_logged(line)
    if not applied or not line.event.terms:
        return told

    index, deleted_term = line.event.terms[0]
    if applied.event.entry_term == deleted_term:
        return told
    reason = f"the entry that the cluster committed at index {index} has term {applied.event.entry_term}"
    return claim(f"{told.text} That was safe, because {reason}.", line, applied)
