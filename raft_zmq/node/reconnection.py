"""Keep a starting node unready until it is connected in both directions with each running voter.

A restarted pod has a new IP address, which its peers resolve at different times. If a rollout stopped the leader before
the other follower has reconnected, the two followers could not elect a new one.
"""

import math
from collections.abc import Callable
from typing import Final

from raft_zmq.core.interface import Role, Status

WAIT_S_MAX: Final = 35.0  # CoreDNS often caches an address for 30 s, and an attempt to connect to it takes another 2 s


class Reconnection:
    """The wait for connections after a node's start. Once over, it never resumes, so it makes no ready node unready."""

    def __init__(self, is_half_connected: Callable[[str], bool], now_s: float) -> None:
        self._is_half_connected = is_half_connected
        self._until_s = now_s + WAIT_S_MAX

    def check(self, now_s: float, core: Status) -> tuple[str, ...]:
        """Return the voters that the node still waits for. Call this several times per second.

        A leader does not wait, because clients need a ready node.
        """
        if now_s >= self._until_s:
            return ()

        voters = {member.node_id for member in (*core.membership.voters, *core.membership.outgoing)}
        awaited = () if core.role is Role.LEADER else tuple(sorted(filter(self._is_half_connected, voters)))
        if core.leader_id and voters and not awaited:
            self._until_s = -math.inf
        return awaited
