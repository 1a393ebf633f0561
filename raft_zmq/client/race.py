"""Get past a stalled node behind an address that leads to several, such as a Kubernetes Service.

A stalled node looks like a slow one, so the client keeps its link, and opens a spare to the same address. Whichever
responds first stays. There is one spare at a time, so that a crowd of clients adds little work for a slow node.
"""

import msgspec

from raft_zmq.transport.on_demand import OnDemandConnection

# With one of three nodes stalled, eight connections start within 4 s, and all of them reach it for 1 client in 6,561.
SPARE_S = 0.5  # open the next spare after this long without progress, …
SPARE_STEP_S = 0.125  # … or this long for each earlier spare, because all nodes may be overloaded, …
HANDSHAKE_ROUND_TRIPS = 5  # … or this many times as long as connecting took, on a slow link or in a busy process, …
SPARE_S_MAX = 4.0  # … up to this limit


class Race(msgspec.Struct):
    """The state of a link that does not respond."""

    waiting_since: float  # the start of the race, or of its latest spare
    spare: OnDemandConnection | None = None
    attempts: int = 0

    def next_spare_at(self, link: OnDemandConnection) -> float:
        """When to open the first spare or replace the current one; infinity until that has reached a node.

        A DNS lookup blocks libzmq's I/O thread, so spares that start faster than they connect would starve the link.
        """
        newest = (self.spare or link).monitor
        progress_at = max(self.waiting_since, link.monitor.changed_at, newest.changed_at)
        wait_s = max(SPARE_S, self.attempts * SPARE_STEP_S, HANDSHAKE_ROUND_TRIPS * newest.connect_s)
        return progress_at + min(wait_s, SPARE_S_MAX)
