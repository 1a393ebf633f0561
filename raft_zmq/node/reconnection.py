"""Keep a starting node unready until it is connected in both directions with each running voter.

A restarted pod has a new IP address, which its peers resolve at different times. If a rollout stopped the leader before
the other follower has reconnected, the two followers could not elect a new one.
"""

import math
from typing import Final

from raft_zmq.core.interface import Role, Status
from raft_zmq.node.readiness import Readiness
from raft_zmq.transport.peer_link import GREETING_INTERVAL_S
from raft_zmq.transport.peers import PeerTransport

_WAIT_S_MAX: Final = 35.0  # CoreDNS often caches an address for 30 s, and an attempt to connect takes another 2 s
_DOWN_AFTER_S: Final = GREETING_INTERVAL_S + 1.0  # without a greeting or an answer; either needs only one connection


class Reconnection:
    """The wait for connections after a node's start. It ends for good once the node has been ready."""

    def __init__(self, peers: PeerTransport, readiness: Readiness, now_s: float) -> None:
        self._peers = peers
        self._readiness = readiness
        self._started_s = now_s
        self._until_s = now_s + _WAIT_S_MAX

    def check(self, now_s: float, core: Status) -> tuple[str, ...]:
        """Return the voters that an otherwise ready node waits for. Call this several times per second.

        A leader does not wait, because clients need a ready node.
        """
        if now_s >= self._until_s or not self._readiness.is_ready(now_s, core):
            return ()

        awaited = () if core.role is Role.LEADER else self._connecting_voters(now_s, core)
        if not awaited:
            self._until_s = -math.inf
        return awaited

    def _connecting_voters(self, now_s: float, core: Status) -> tuple[str, ...]:
        voters = {member.node_id for member in (*core.membership.voters, *core.membership.outgoing)}
        return tuple(
            voter
            for voter in sorted(voters & self._peers.not_connected_both_ways())
            if now_s < self._peers.seen_at_s.get(voter, self._started_s) + _DOWN_AFTER_S
        )
