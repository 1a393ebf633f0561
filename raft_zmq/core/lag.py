"""How far each follower is behind the leader, and why.

Lag is measured in rounds (thesis 4.2.1). A round ends when the follower has all entries that were committed at its
start. Its duration does not depend on the write rate, as a number of entries or bytes would.
"""

from raft_zmq.core import rules
from raft_zmq.core.followers import LAG_S
from raft_zmq.core.messages import MemoryLevel
from raft_zmq.core.progress import Progress
from raft_zmq.core.state import State


def measure(state: State) -> None:
    """At each heartbeat, end the rounds that are complete."""
    for progress in state.progress.values():
        if progress.match_index >= progress.goal_index:
            progress.last_round_s = progress.round_s
            progress.goal_index, progress.goal_since_s = state.commit_index, state.now_s
        progress.round_s = state.now_s - progress.goal_since_s


def keeps_up(state: State, progress: Progress) -> bool:
    """Whether the follower's rounds take no longer than a reply may take."""
    return progress.last_round_s is not None and lag_s(progress) <= rules.reply_timeout_s(state, progress)


def bottleneck(state: State, progress: Progress) -> str:
    """Why the follower lags, as a key of `followers.BOTTLENECKS`; "" if it does not."""
    if lag_s(progress) <= LAG_S:
        return ""
    is_silent = state.now_s - progress.last_heard_s > max(LAG_S, rules.reply_timeout_s(state, progress))
    is_reading = state.now_s < state.disk_reads_due_s + state.config.heartbeat_interval_s
    applies = {
        "no_reply": is_silent or not progress.incarnation,
        "disk_full": progress.disk_full,
        "memory_full": progress.memory is MemoryLevel.EXHAUSTED,
        "install": progress.installing,
        "apply": progress.backlog_full,
        "disk": progress.sync_s > state.config.heartbeat_interval_s,
        "leader_disk": is_reading and _has_window(state, progress),
    }
    return next((name for name, holds in applies.items() if holds), "link")


def _has_window(state: State, progress: Progress) -> bool:
    return progress.can_send(state.config.inflight_messages_max, state.config.inflight_bytes_max)


def lag_s(progress: Progress) -> float:
    return max(progress.round_s, progress.last_round_s or 0.0)
