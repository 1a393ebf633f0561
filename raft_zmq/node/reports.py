"""Data for the cluster page: each member's state and recent events.

A node knows only its own state. For each request of the page, it asks the other members for reports and waits for
their replies. No such messages are sent unless someone is viewing the page.
"""

import math
from collections.abc import Callable, Iterable

import msgspec

from raft_zmq.observability.http import MemberReport
from raft_zmq.wire.node_messages import NodeMessage, Report, ReportRequest

REQUEST_INTERVAL_S = 0.1  # minimum, so that more viewers do not cause more messages
REPLY_TIMEOUT_S = 1.0


class Reports(msgspec.Struct, eq=False):
    """The latest reports of the other members. `own` returns this node's report, and `members` all members' names."""

    own: Callable[[], Report]
    members: Callable[[], Iterable[str]]
    to_peer: Callable[[str, NodeMessage], bool]
    now_s: Callable[[], float]
    _latest: dict[str, Report] = {}
    _received_s: dict[str, float] = {}
    _requested_s: float = -math.inf
    _asked: list[str] = []  # the members that were connected at that time

    def collect(self, since_s: float) -> bool:
        """Ask the members for reports, once after that time. Returns whether all that are connected have replied."""
        if self._requested_s < since_s:
            if self.now_s() < self._requested_s + REQUEST_INTERVAL_S:
                return False
            self._requested_s = self.now_s()
            self._asked = [member for member in self.members() if self.to_peer(member, ReportRequest())]
        return all(self._has_replied(member, since_s) for member in self._asked)

    def latest(self, since_s: float) -> list[MemberReport]:
        """Return the latest report of each member, and this node's own."""
        own = self.own()
        reports = [MemberReport(own.status.node_id, own.status, own.events, responds=True, silent_s=0.0)]
        reports += [self._latest_of(member, since_s) for member in self.members() if member != own.status.node_id]
        return sorted(reports, key=lambda report: report.node_id)

    def receive(self, sender: str, message: ReportRequest | Report) -> None:
        if isinstance(message, Report):
            self._latest[sender], self._received_s[sender] = message, self.now_s()
        else:
            self.to_peer(sender, self.own())

    def _has_replied(self, member: str, since_s: float) -> bool:
        return self._received_s.get(member, -math.inf) >= since_s

    def _latest_of(self, member: str, since_s: float) -> MemberReport:
        report = self._latest.get(member)
        return MemberReport(
            member,
            report.status if report else None,
            report.events if report else (),
            responds=self._has_replied(member, since_s),
            silent_s=self.now_s() - self._received_s.get(member, since_s),
        )
