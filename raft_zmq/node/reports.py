"""Data for the cluster page: each member's state and recent events.

A node knows only its own state. Each time its page refreshes, the node requests new reports from the other members and
returns the latest ones it has received. No such messages are sent unless someone is viewing the page.
"""

from collections.abc import Callable, Iterable

import msgspec

from raft_zmq.observability.http import MemberReport
from raft_zmq.wire.node_messages import NodeMessage, Report, ReportRequest

REQUEST_INTERVAL_S = 0.1  # minimum, so that more viewers do not cause more messages


class Reports(msgspec.Struct, eq=False):
    """The latest reports of the other members. `own` returns this node's report."""

    own: Callable[[], Report]
    to_peer: Callable[[str, NodeMessage], bool]
    _latest: dict[str, Report] = {}
    _requested_s: float = -REQUEST_INTERVAL_S
    _waiting_since_s: dict[str, float] = {}  # time of the first request without a reply

    def refresh(self, now_s: float, members: Iterable[str]) -> list[MemberReport]:
        """Ask the members for new reports, and return the latest known ones and this node's own."""
        own = self.own()
        others = [member for member in members if member != own.status.node_id]
        if now_s >= self._requested_s + REQUEST_INTERVAL_S:
            self._requested_s = now_s
            for member in others:
                self._waiting_since_s.setdefault(member, now_s)
                self.to_peer(member, ReportRequest())
        reports = [MemberReport(own.status.node_id, 0.0, own.status, own.events)]
        reports += [self._latest_of(member, now_s) for member in others]
        return sorted(reports, key=lambda report: report.node_id)

    def _latest_of(self, member: str, now_s: float) -> MemberReport:
        silent_s = now_s - self._waiting_since_s.get(member, now_s)
        report = self._latest.get(member)
        return MemberReport(member, silent_s, report.status if report else None, report.events if report else ())

    def receive(self, sender: str, message: ReportRequest | Report) -> None:
        if isinstance(message, Report):
            self._latest[sender] = message
            self._waiting_since_s.pop(sender, None)
        else:
            self.to_peer(sender, self.own())
