"""Whether a server can take entries now, so that the cluster may rely on it.

A node's readiness, and with it the gate of a rolling update, asks about the node itself. The number of failures that
the cluster tolerates, and leadership transfers, ask about the leader's followers.
"""

from typing import Final

from raft_zmq.core import lag, rules
from raft_zmq.core.messages import MemoryLevel
from raft_zmq.core.progress import Progress, ProgressState
from raft_zmq.core.state import State

KEEP_UP_S: Final = 1.0  # a server is behind if it lacks an entry that was committed this long ago


def takes_entries(
    *, disk_full: bool, memory: MemoryLevel, needs_snapshot: bool, backlog_full: bool, is_behind: bool
) -> bool:
    """Whether a server would acknowledge a new entry soon, and could soon serve clients as the leader."""
    return not (disk_full or memory is MemoryLevel.EXHAUSTED or needs_snapshot or backlog_full or is_behind)


def follower_takes_entries(state: State, progress: Progress) -> bool:
    """Whether the follower can take entries now (see `takes_entries`), as of its last reply to the leader."""
    is_late = lag.lag_s(progress) > max(KEEP_UP_S, rules.reply_timeout_s(state, progress))
    return takes_entries(
        disk_full=progress.disk_full,
        memory=progress.memory,
        needs_snapshot=progress.installing or progress.state is ProgressState.SNAPSHOT,
        backlog_full=progress.backlog_full,
        is_behind=is_late and progress.match_index < state.commit_index,
    )
