"""Backpressure: the leader slows or rejects writes, so that every server can hold the log and catch up with it.

Full disks and full memory follow the same two rules:

1. A follower that is out of space gets no entries, unless a majority needs it.
2. Writes are rejected if the leader is full, or if the responsive servers with free space do not form a majority.
   Deleting keys frees memory but not the log, so deletes are still allowed when memory is full; the caller
   distinguishes them from other writes.

A follower that needs a snapshot, or a learner that awaits promotion, catches up only if it receives data faster than
clients write. Each byte that it acknowledges therefore earns the clients a fraction of a byte of credit, and the caller
proposes writes only while there is credit.

A follower acknowledges nothing while it installs the snapshot, and sends nothing at all during a long sync or while it
restores a custom state machine. The clients then get credit at a fixed rate, until the leader gives up on the follower.
"""

import math
from collections.abc import Iterable

from raft_zmq.core import quorum, rules
from raft_zmq.core.messages import MemoryLevel
from raft_zmq.core.progress import Progress, ProgressState
from raft_zmq.core.state import State

SNAPSHOT_SHARE = 0.25  # credit per snapshot byte; the leader keeps that much log in memory meanwhile
ENTRIES_SHARE = 0.5  # credit per entry byte; below 1, so that the follower's backlog shrinks
INITIAL_SHARE = 0.25  # initial credit, as a fraction of `snapshot_log_bytes`; a light load is never slowed
WAITING_BYTES_PER_S = 1 << 20  # credit while the follower is installing a snapshot or silent
SILENCE_S_MAX = 30.0  # as long as the chart's liveness probe waits for a blocked node
WINDOW_BYTES = 2 << 20  # a follower syncs all it has received at once, and the clients wait for its acknowledgement
SMALL_BACKLOG_BYTES = 256 << 10  # a follower with less is late because of its latency, which throttling cannot help
GAP_DECAY = 0.5  # seconds by which the longest gap between acknowledgements shrinks in each second
GAP_S_MAX = 15.0


def may_apply(state: State) -> bool:
    """Whether a follower is catching up or has full memory, so that the caller may have to limit its proposals."""
    for progress in state.progress.values():  # noqa: SIM110  # `any` is slower, and this runs for each Ready
        if progress.catching_up or progress.memory:
            return True
    return False


def may_send_to(state: State, node_id: str, progress: Progress) -> bool:
    """Rule 1: a follower's remaining space is reserved for elections and for entries that need it for a quorum."""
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


def begin_catch_up(state: State, progress: Progress) -> None:
    progress.catching_up = True
    progress.goal_index = state.log.last_index
    progress.credit_bytes = INITIAL_SHARE * state.config.snapshot_log_bytes
    progress.advanced_s = state.now_s


def advanced(state: State, progress: Progress, earned_bytes: float) -> None:
    """Record that a follower has come closer to catching up."""
    gap_s = state.now_s - progress.advanced_s
    if gap_s < SILENCE_S_MAX:
        progress.gap_s = min(max(gap_s, progress.gap_s - GAP_DECAY * gap_s), GAP_S_MAX)
    progress.advanced_s = state.now_s
    progress.credit_bytes += earned_bytes


def record_installing(state: State, progress: Progress, installing: bool) -> None:
    """Record what a reply says about the installation, whose duration says nothing about later acknowledgements."""
    if installing or progress.installing:
        progress.advanced_s = state.now_s
    progress.installing = installing


def stop_waiting(progress: Progress) -> None:
    """Lift the limit until the follower makes progress again."""
    progress.advanced_s = -math.inf


def tick(state: State) -> None:
    """At each heartbeat, give credit for the followers that cannot earn any."""
    for progress in state.progress.values():
        is_low = progress.credit_bytes < WAITING_BYTES_PER_S  # more would only prolong the catch-up
        if is_low and sets_the_pace(state, progress) and (progress.installing or is_silent(state, progress)):
            progress.credit_bytes += WAITING_BYTES_PER_S * state.config.heartbeat_interval_s


def is_silent(state: State, progress: Progress) -> bool:
    """Whether its progress is overdue. On a slow link, its replies may be seconds apart."""
    return state.now_s - progress.advanced_s >= 2 * (state.config.election_timeout_s_max + progress.gap_s)


def has_reached_goal(state: State, progress: Progress) -> bool:
    """Whether the follower has the log as of the start of its catch-up, and the few newer entries are in flight."""
    has_goal = progress.catching_up and progress.match_index >= progress.goal_index
    return has_goal and progress.next_index > state.log.last_index and progress.in_flight_bytes < SMALL_BACKLOG_BYTES


def sets_the_pace(state: State, progress: Progress) -> bool:
    """Whether the follower is catching up, and has made progress recently."""
    is_streaming = progress.state is ProgressState.REPLICATE  # then the log no longer needs the entries in flight
    next_index = progress.next_index if is_streaming else progress.first_index_needed()
    if not progress.catching_up or progress.out_of_space or next_index < state.log.first_index:
        return False
    return state.now_s - progress.advanced_s < SILENCE_S_MAX


def credit_bytes(state: State) -> float | None:
    """How many bytes of commands the caller may propose now; None if there is no limit."""
    credits = [each.credit_bytes for each in state.progress.values() if each.catching_up and sets_the_pace(state, each)]
    return min(credits) if credits else None


def spend(state: State, commands: list[bytes]) -> None:
    for progress in state.progress.values():
        if progress.catching_up and sets_the_pace(state, progress):
            progress.credit_bytes -= sum(map(len, commands))
