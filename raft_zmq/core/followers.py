"""What a leader reports about its followers. Clients read it too, so it imports no other part of the core."""

from typing import Final

import msgspec

LAG_S: Final = 5.0  # a node lags if it lacks an entry that was committed this long ago
BOTTLENECKS: Final = {
    "no_reply": "it does not reply",
    "disk_full": "its disk is full",
    "memory_full": "its memory is full",
    "install": "it is installing a snapshot",
    "apply": "it is slow to apply the entries",
    "disk": "its disk is slow",
    "link": "its network link or its CPU is slow",
    "leader_disk": "the leader's disk is too small or too slow for the data that it needs",
    "leader_snapshot": "the leader's snapshot is damaged",
}


class Follower(msgspec.Struct, frozen=True, gc=False):
    """The leader's view of another server. Older versions omit the fields that have defaults."""

    node_id: str
    state: str  # probe, replicate or snapshot: how the leader sends to it
    match_index: int
    next_index: int
    active: bool  # replied within the last election timeout
    can_lead: bool = False  # it is active, and a voter with its current incarnation
    disk_full: bool = False
    sync_s: float = 0.0  # duration of its syncs
    needs_from: int = 0  # while it catches up, the first entry that the leader should keep for it
    bottleneck: str = ""  # if it lags, the reason: a key of BOTTLENECKS
    stuck: bool = False  # it cannot take entries now (readiness.py)
