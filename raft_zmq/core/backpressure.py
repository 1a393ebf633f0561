"""Backpressure: the leader rejects writes that a majority has no space for.

Full disks and full memory follow the same two rules:

1. A follower that is out of space gets no entries, unless a majority needs it.
2. Writes are rejected if the leader is full, or if the responsive servers with free space do not form a majority.
   Deleting keys frees memory but not the log, so deletes are still allowed when memory is full; the caller
   distinguishes them from other writes.
"""

from collections.abc import Iterable

from raft_zmq.core import quorum, rules
from raft_zmq.core.messages import MemoryLevel
from raft_zmq.core.progress import Progress
from raft_zmq.core.state import State


def may_apply(state: State) -> bool:
    """Whether a follower has full memory, so that the caller may have to limit its proposals."""
    for progress in state.progress.values():  # noqa: SIM110  # `any` is slower, and this runs for each Ready
        if progress.memory:
            return True
    return False


def may_send_to(state: State, node_id: str, progress: Progress) -> bool:
    """Whether backpressure allows the leader to send entries to this follower.

    Rule 1: a follower's remaining space is reserved for elections and for entries that need it for a quorum.
    """
    if not progress.out_of_space:
        return True
    stopped = [name for name, other in state.progress.items() if other.out_of_space]
    return node_id in rules.progress_of_voters(state) and _are_needed(state, stopped)


def needed_full_disks(state: State) -> list[str]:
    """Return the followers with full disks, if the other responsive servers do not form a majority."""
    full = [node_id for node_id, progress in state.progress.items() if progress.disk_full]
    return full if full and _are_needed(state, full) else []


def needed_full_memory(state: State) -> list[str]:
    """Return the followers with full memory, if the responsive servers with free space do not form a majority."""
    full = [node_id for node_id, progress in state.progress.items() if progress.memory is not MemoryLevel.GOOD]
    full_disks = (node_id for node_id, progress in state.progress.items() if progress.disk_full)
    return full if full and _are_needed(state, [*full, *full_disks]) else []


def _are_needed(state: State, node_ids: Iterable[str]) -> bool:
    silent = state.progress.keys() - rules.active(state)
    return quorum.lost(state.membership, silent.union(node_ids))
