"""A simulated network that loses, delays, duplicates and reorders messages, and that can be partitioned.

It encodes messages as bytes, so that servers never share objects and the sizes are real.
"""

import itertools
import random
from collections import Counter
from collections.abc import Callable, Iterable, Sequence

import msgspec

from raft_zmq.core.inputs import Received
from raft_zmq.core.messages import AppendEntries, PeerMessage, VoteRequest
from raftlab.simulation.core.simulation import Simulation

Link = tuple[str, str]  # sender and receiver
OnSend = Callable[[str, str, PeerMessage, float | None], None]  # sender, receiver, message, arrival; None: lost

_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder(PeerMessage).decode


class Conditions(msgspec.Struct, frozen=True):
    """Quality of all links: probabilities from 0 to 1, and delays in seconds."""

    loss: float = 0.0
    duplication: float = 0.0
    delay_s_min: float = 0.001
    delay_s_max: float = 0.005
    straggler: float = 0.0  # probability of a delay of up to straggler_s, which also reorders messages
    straggler_s: float = 0.0
    vote_request_loss: float = 0.0


NORMAL = Conditions()


class CoreNetwork:
    """The network of a simulated cluster. Links are unidirectional."""

    def __init__(self, simulation: Simulation, seed: int | str, conditions: Conditions) -> None:
        self._simulation = simulation
        self._rng = random.Random(f"{seed}/network")
        self._conditions = conditions
        self.receivers: dict[str, Callable[[Received], None]] = {}  # running servers only
        self.conditions_of: dict[str, Conditions] = {}  # by sender; the default is `conditions`
        self._blocked: set[Link] = set()  # links that accept no messages
        self._lost: set[Link] = set()  # links that also lose the messages in flight
        self.leads_to: Callable[[str, str], bool] = lambda _sender, _to: True  # replaced by address faults
        self.messages: Counter[str] = Counter()  # number of messages sent, by kind
        self.sent_bytes: Counter[str] = Counter()  # by kind
        self.sent_entries: Counter[str] = Counter()  # by receiver
        self.on_send: OnSend = lambda _sender, _to, _message, _arrives_s: None  # called for each message

        # For fault_record.py
        self.changes: dict[float, tuple[list[Link], Conditions]] = {}  # the blocked links and conditions, by time
        self.repeated_at_s: list[float] = []
        self._record_change()

    @property
    def conditions(self) -> Conditions:
        return self._conditions

    @conditions.setter
    def conditions(self, conditions: Conditions) -> None:
        self._conditions = conditions
        self._record_change()

    def _record_change(self) -> None:
        self.changes[self._simulation.now_s] = sorted(self._blocked), self._conditions

    def send(self, to: str, sent: Received) -> None:
        """Send a message along with its sender, as a real header would. It may be lost or duplicated."""
        message, link = sent.message, (sent.sender, to)
        data = _encode(message)
        kind = type(message).__name__
        self._simulation.note(">".join(link), "sends", message)
        self.messages[kind] += 1
        self.sent_bytes[kind] += len(data)
        self.sent_entries[to] += len(message.entries) if isinstance(message, AppendEntries) else 0
        conditions = self.conditions_of.get(sent.sender, self._conditions)
        rng, counts = self._rng, self._simulation.counts
        if link in self._blocked or not self.leads_to(*link):
            counts["message_cut"] += 1
            self.on_send(*link, message, None)
            return
        loss = conditions.loss
        if isinstance(message, VoteRequest):
            loss = max(loss, conditions.vote_request_loss)
        if loss and rng.random() < loss:
            counts["message_lost"] += 1
            self.on_send(*link, message, None)
            return
        delay_s = self._delay_s(conditions)
        self._simulation.at(delay_s, self._arrive, to, sent, data)
        self.on_send(*link, message, self._simulation.now_s + delay_s)
        if conditions.duplication and rng.random() < conditions.duplication:
            counts["message_duplicated"] += 1
            self._simulation.at(self._delay_s(conditions), self._arrive, to, sent, data)

    def _delay_s(self, conditions: Conditions) -> float:
        rng = self._rng
        if conditions.straggler and rng.random() < conditions.straggler:
            self._simulation.counts["message_delayed"] += 1
            return rng.uniform(conditions.delay_s_max, conditions.straggler_s)
        return rng.uniform(conditions.delay_s_min, conditions.delay_s_max)

    def _arrive(self, to: str, sent: Received, data: bytes) -> None:
        if (sent.sender, to) in self._lost:
            self._simulation.counts["message_cut"] += 1
        elif receive := self.receivers.get(to):
            self._simulation.note(f"{to}<{sent.sender}", "receives", sent.message)  # the object that was sent
            receive(msgspec.structs.replace(sent, message=_decode(data)))

    def repeat(self, to: str, old: Received) -> None:
        """Deliver a copy of an old message now, even across a partition."""
        if receive := self.receivers.get(to):
            self.repeated_at_s.append(self._simulation.now_s)
            receive(old)

    def is_cut(self, one: str, other: str) -> bool:
        """Whether two servers are unable to connect, which requires both directions."""
        return (one, other) in self._blocked or (other, one) in self._blocked

    def cut(self, links: Iterable[Link], keep_in_flight: bool = False) -> None:
        """Block exactly these links. With `keep_in_flight`, messages already sent still arrive."""
        self._blocked = set(links)
        self._lost = set() if keep_in_flight else self._blocked
        self._record_change()


# -- partitions: each function returns the links to block --------------------------------------------------------------


def split(groups: Sequence[Sequence[str]]) -> list[Link]:
    """Return the links to block so that servers can communicate only within their group."""
    return [link for ours, theirs in itertools.permutations(groups, 2) for link in itertools.product(ours, theirs)]


def isolate(node_id: str, node_ids: Sequence[str]) -> list[Link]:
    """Return the links to block so that one server cannot communicate with the others."""
    return split([[node_id], [other for other in node_ids if other != node_id]])


def one_way(node_id: str, node_ids: Sequence[str], *, deaf: bool) -> list[Link]:
    """Return the links to block so that one server cannot receive messages (`deaf`), or cannot send them."""
    others = [other for other in node_ids if other != node_id]
    return [(other, node_id) if deaf else (node_id, other) for other in others]


def ring(node_ids: Sequence[str]) -> list[Link]:
    """Return the links to block so that every server can communicate only with its two neighbors."""
    count = len(node_ids)
    return [
        (node_ids[a], node_ids[b])
        for a, b in itertools.permutations(range(count), 2)
        if (a - b) % count not in (1, count - 1)
    ]


def bridge(node_ids: Sequence[str]) -> list[Link]:
    """Return the links to block between two halves, so that only the server in the middle reaches all servers."""
    middle = len(node_ids) // 2
    return split([node_ids[:middle], node_ids[middle + 1 :]])
