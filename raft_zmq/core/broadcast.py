"""Send new entries first to the majority that answers fastest, and to the other followers in batches.

A commit needs only a majority, and each message costs its receiver a wakeup, a sync and a reply. So the followers that
completed the last commit get new entries immediately. The others get them with the next broadcast, at most one
`broadcast_interval_s` after the previous one. This changes only when entries are sent, never what counts as committed.

- An idle leader has not broadcast for a while, so it sends to all followers at once.
- If a chosen follower stalls, the next broadcast lets another one complete the commit, and so take its place.
- A follower that catches up lacks entries from before the last broadcast, so it never waits.
"""

import math

from raft_zmq.core.progress import Progress
from raft_zmq.core.state import State


def last_index_for(state: State, progress: Progress) -> int:
    """The last entry that is due for this follower."""
    if progress.completes_commits or state.now_s >= state.broadcast_due_s:
        return state.log.last_index
    return state.broadcast_index


def begin_if_due(state: State) -> None:
    """Release all entries to all followers, unless that was done less than an interval ago."""
    if state.now_s >= state.broadcast_due_s and state.broadcast_index != state.log.last_index:
        state.broadcast_index = state.log.last_index
        state.broadcast_due_s = state.now_s + state.config.broadcast_interval_s


def hurry(state: State) -> None:
    """Make the next broadcast due now, because an entry needs other followers than the last commit did."""
    state.broadcast_due_s = state.now_s


def choose_followers(state: State) -> None:
    """After a commit, note which followers have completed it."""
    for progress in state.progress.values():
        progress.completes_commits = progress.match_index >= state.commit_index


def wake_at_s(state: State) -> float:
    """When entries that are held back become due; infinity if there are none."""
    is_held_back = state.broadcast_index < state.log.last_index and state.now_s < state.broadcast_due_s
    return state.broadcast_due_s if is_held_back else math.inf
