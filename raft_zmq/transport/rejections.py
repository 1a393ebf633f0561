"""Count a node's messages, and rate-limit the logging of rejected ones."""

import time
from collections import Counter
from collections.abc import Callable

import msgspec

PEERS = "peers"
CLIENTS = "clients"
_INTERVAL_S = 60.0
_SENDERS_MAX = 1000  # above this number of senders, report without the sender


class TransportCounters(msgspec.Struct):
    """Counters since startup, for metrics. `*_rejected` are broken down by reason."""

    peer_messages_sent: int = 0
    peer_messages_received: int = 0
    peer_messages_dropped: int = 0  # no connection or a full queue; Raft sends them again
    peer_bytes_sent: int = 0
    requests_received: int = 0
    responses_sent: int = 0
    responses_dropped: int = 0  # the client is disconnected or reads too slowly
    keys_admitted: int = 0  # successful handshakes
    keys_rejected: Counter[str] = msgspec.field(default_factory=Counter)
    peer_messages_rejected: Counter[str] = msgspec.field(default_factory=Counter)
    requests_rejected: Counter[str] = msgspec.field(default_factory=Counter)


class Rejections(msgspec.Struct, eq=False):
    """Calls `report` for the first rejected message of each port, sender and reason, and then once a minute.

    `report` receives the port, the sender ("" if unknown), its address ("" if unknown) and the reason.
    """

    report: Callable[[str, str, str, str], None]
    clock: Callable[[], float] = time.monotonic
    _reported_s: dict[tuple[str, str, str], float] = {}

    def note(self, port: str, who: str, reason: str, *, address: str = "", detail: str = "") -> None:
        """Report a rejected message, unless an identical one was reported recently."""
        due_s = self.clock() - _INTERVAL_S
        if len(self._reported_s) >= _SENDERS_MAX:
            self._reported_s = {key: reported_s for key, reported_s in self._reported_s.items() if reported_s > due_s}
            who = who if len(self._reported_s) < _SENDERS_MAX else ""
        if self._reported_s.get((port, who, reason), due_s) <= due_s:
            self._reported_s[port, who, reason] = self.clock()
            self.report(port, who, address, f"{reason}: {detail}" if detail else reason)
