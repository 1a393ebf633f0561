"""Fault injection for `raftctl fault` and experiments. Every fault has a maximum duration.

Process faults are in process_faults.py.
"""

import heapq
import itertools
import math
import random
import time
from collections.abc import Callable, Iterator, Sequence

import msgspec

from raft_zmq.core.messages import VoteRequest
from raft_zmq.errors import SettingsError
from raft_zmq.events import DISK_FAULTS, NETWORK_FAULTS, FaultCleared, FaultEnded, FaultInjected, ends_fault
from raft_zmq.monotonic import monotonic_s
from raft_zmq.transport.peers import Delivery
from raft_zmq.wire.client_messages import PROCESS_FAULTS, InjectFault
from raft_zmq.wire.node_messages import NodeMessage

_EVERYONE = ""
_KINDS = (*NETWORK_FAULTS, *DISK_FAULTS, *PROCESS_FAULTS)


class Faults(msgspec.Struct, eq=False):
    """The faults injected into one node. Process faults are delegated to `inject_process_fault`.

    A network fault affects messages to or from the given peers:
    - `drop` drops a fraction (`share`) of outgoing messages; a fraction of 1 is a one-way partition.
    - `drop_vote_requests` drops only requests for votes, so the node can vote but cannot be elected.
    - `delay` delays a fraction of messages, so that newer messages overtake them.
    - `duplicate` sends a fraction of messages twice.
    - `partition` blocks all messages `from` this node, `to` it, or in `both` directions.
    """

    inject_process_fault: Callable[[InjectFault], None]
    clock: Callable[[], float] = monotonic_s
    sleep: Callable[[float], None] = time.sleep
    uniform: Callable[[float, float], float] = random.uniform
    _faults: dict[tuple[str, str], tuple[InjectFault, float]] = {}  # fault and expiry time, by kind and peer
    _open: set[tuple[str, str]] = set()  # the network and disk faults whose end is not logged yet
    delayed: list[tuple[float, int, str, NodeMessage]] = []  # a heap of release time, order, receiver, message
    _numbers: Iterator[int] = msgspec.field(default_factory=itertools.count)
    _messages: int = 0  # messages affected by the active network faults

    def __bool__(self) -> bool:
        return bool(self._faults)

    def inject(self, request: InjectFault) -> FaultInjected | FaultEnded | FaultCleared:
        """Start or end the fault, or remove all faults for `clear`. Returns the event to log. Raises SettingsError."""
        kind = request.kind
        if kind == "clear":
            return self._clear()
        if kind not in _KINDS:
            raise SettingsError(f"fault: expected one of {', '.join(_KINDS)}, found {kind!r}. Choose one of these.")
        until_s = self.clock() + request.duration_s
        if kind in PROCESS_FAULTS:
            self.inject_process_fault(request)
        keys = [(kind, peer) for peer in request.peers or (_EVERYONE,)]
        self._faults.update(dict.fromkeys(keys, (request, until_s)))

        if ends_fault(kind, request.duration_s):
            self._open.difference_update(keys)
            return FaultEnded(kind=kind, peers=request.peers)
        if kind not in PROCESS_FAULTS:
            self._open.update(keys)
        return msgspec.convert(request, FaultInjected, from_attributes=True)

    def expired(self, now_s: float) -> FaultEnded | FaultCleared | None:
        """Return an event when a fault has just expired, for one request at a time."""
        if not self:
            return None

        over = {key: request for key, (request, until_s) in self._faults.items() if now_s >= until_s}
        if len(over) == len(self._faults):
            return self._clear()

        unlogged = [key for key in over if key in self._open]
        if not unlogged:
            return None
        request = over[unlogged[0]]
        ended = [key for key in unlogged if over[key] is request]
        self._open.difference_update(ended)
        return FaultEnded(kind=request.kind, peers=tuple(peer for _, peer in ended if peer != _EVERYONE))

    def disk_is_full(self) -> bool:
        return bool(self._faults) and self._sample_fault("full_disk", _EVERYONE) is not None

    def prolong_sync(self) -> None:
        if slow := self._sample_fault("slow_disk", _EVERYONE):
            self.sleep(slow.seconds)

    def outgoing(self, to: str, messages: Sequence[NodeMessage]) -> list[NodeMessage]:
        """Return the messages to send now, some of them twice, and hold the delayed ones."""
        if self._blocks(to, "from"):
            self._messages += len(messages)
            return []
        sent: list[NodeMessage] = []
        for message in messages:
            if self._drops(to, message):
                self._messages += 1
                continue
            copies = [message, message] if self._sample_fault("duplicate", to) else [message]
            delay = self._sample_fault("delay", to)
            self._messages += len(copies) > 1 or delay is not None
            if delay:
                for copy in copies:
                    heapq.heappush(self.delayed, (self.clock() + delay.seconds, next(self._numbers), to, copy))
            else:
                sent += copies
        return sent

    def incoming(self, received: list[Delivery]) -> list[Delivery]:
        """Filter out messages from partitioned peers."""
        accepted = [delivery for delivery in received if not self._blocks(delivery[0].sender, "to")]
        self._messages += len(received) - len(accepted)
        return accepted

    @property
    def next_release_s(self) -> float:
        """Time of the next delayed message; infinity if there is none."""
        return self.delayed[0][0] if self.delayed else math.inf

    def released(self, now_s: float) -> Iterator[tuple[str, NodeMessage]]:
        """Remove and return the delayed messages that are due, with their receivers."""
        while self.delayed and self.next_release_s <= now_s:
            _, _, to, message = heapq.heappop(self.delayed)
            yield to, message

    def _clear(self) -> FaultCleared:
        self._faults.clear()
        self._open.clear()
        self.delayed = sorted((0.0, number, to, message) for _, number, to, message in self.delayed)  # all are due now
        messages, self._messages = self._messages, 0
        return FaultCleared(messages=messages)

    def _drops(self, to: str, message: NodeMessage) -> bool:
        if isinstance(message, VoteRequest) and self._sample_fault("drop_vote_requests", to):
            return True
        return self._sample_fault("drop", to) is not None

    def _blocks(self, peer: str, direction: str) -> bool:
        fault = self._sample_fault("partition", peer)
        return fault is not None and fault.direction in (direction, "both")

    def _sample_fault(self, kind: str, peer: str) -> InjectFault | None:
        """Return the fault of that kind for the peer, if the random choice selects this message."""
        fault, until_s = self._faults.get((kind, peer)) or self._faults.get((kind, _EVERYONE)) or (None, 0.0)
        return fault if fault and self.clock() < until_s and self.uniform(0, 1) < fault.share else None
