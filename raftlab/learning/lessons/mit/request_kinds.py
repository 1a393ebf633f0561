"""The kinds of AppendEntries that Figure 2 allows, but that only some leaders send."""

import enum
from collections.abc import Sequence

from raftlab.learning import AppendEntries


class RequestKind(enum.Enum):
    """A property of a request that depends on the design of its sender."""

    ENDS_BEFORE_COMMIT = enum.auto()
    # If a leader always sends the rest of its log, it lacks the omitted entries, so they are not committed.
    OMITS_EARLIER_TERMS = enum.auto()
    MISMATCHED_HEARTBEAT = enum.auto()


def kinds_of(request: AppendEntries, terms: Sequence[int]) -> set[RequestKind]:
    """Classify a request to a server whose entries have these terms."""
    last_index = request.prev_log_index + len(request.entries)
    last_term = request.entries[-1].term if request.entries else request.prev_log_term
    has_last = [0, *terms][last_index : last_index + 1] == [last_term]
    omitted_terms = terms[last_index:] if has_last else []

    applies = {
        RequestKind.ENDS_BEFORE_COMMIT: last_index < request.leader_commit,
        RequestKind.OMITS_EARLIER_TERMS: any(term < request.term for term in omitted_terms),
        RequestKind.MISMATCHED_HEARTBEAT: not request.entries and not has_last,
    }
    return {kind for kind in RequestKind if applies[kind]}
