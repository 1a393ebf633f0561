"""What the proxy and the switch have in common: the active network faults, and the counts of what they carry."""

import asyncio
import time
from bisect import bisect
from collections import Counter, defaultdict, deque
from collections.abc import Sequence

from raftlab.clusters.linux.own_stalls import PAUSE_S, Lateness

WINDOW_S = 0.7  # window of traffic used to identify the leader


class ActiveFaults:
    """The current network conditions. Pairs of names are (sender, receiver)."""

    def __init__(self) -> None:
        self.cut: set[tuple[str, str]] = set()
        self.delay_s: dict[str, float] = {}  # by sender
        self.loss: dict[str, float] = {}  # fraction of messages, by sender
        self.sent_s: dict[str, deque[float]] = defaultdict(deque)  # the times within WINDOW_S, by "n1>n2"
        self.broken: Counter[str] = Counter()  # messages that a fault held back, delayed or dropped, by "n1>n2"

    def count(self, sender: str, receiver: str, is_broken: bool) -> None:
        """Record a message that is sent now."""
        pair = f"{sender}>{receiver}"
        sent_s, now_s = self.sent_s[pair], time.monotonic()
        sent_s.append(now_s)
        while sent_s[0] < now_s - WINDOW_S:
            sent_s.popleft()
        self.broken[pair] += is_broken


class Carrier:
    """Carries the messages between nodes in the running event loop. The lab calls these methods remotely."""

    def __init__(self, conditions: ActiveFaults) -> None:
        self._conditions = conditions
        self._lateness = Lateness(in_thread=False)
        self._measure()

    def know(self, nodes: dict[str, int]) -> str:  # noqa: ARG002
        """Record each node's PID, if that is needed to identify senders."""
        return ""

    def change(self, cut: Sequence[tuple[str, str]], delay_s: dict[str, float], loss: dict[str, float]) -> str:
        """Replace the set of active network faults."""
        self._conditions.cut = {(sender, to) for sender, to in cut}
        self._conditions.delay_s, self._conditions.loss = delay_s, loss
        self._flush()
        return ""

    def _flush(self) -> None:
        """Deliver what was waiting for a link that is no longer cut."""
        raise NotImplementedError

    def traffic(self) -> dict[str, int]:
        """The number of recent messages between each pair of nodes, keyed by "n1>n2"."""
        since_s = time.monotonic() - WINDOW_S
        return {pair: len(sent_s) - bisect(sent_s, since_s) for pair, sent_s in self._conditions.sent_s.items()}

    def broken(self) -> dict[str, int]:
        """The number of messages that faults have held back, delayed or dropped so far, keyed by "n1>n2"."""
        return self._conditions.broken

    def late_s(self) -> float:
        """This process's longest stall since the last call, during which messages had to wait."""
        return self._lateness.take()

    def _measure(self) -> None:
        self._lateness.note()
        asyncio.get_running_loop().call_later(PAUSE_S, self._measure)
