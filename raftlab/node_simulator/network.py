"""Machines and TCP connections, with latency, limited bandwidth and partitions."""

from collections import Counter, deque
from collections.abc import Callable
from random import Random

import msgspec

from raftlab.node_simulator.processes import Scheduler

RETRANSMIT_S = 0.2  # retransmission interval during a partition
GIVE_UP_S = 5.0  # after this long the connection is closed, like TCP_MAXRT in raft_zmq/transport/sockets.py
KERNEL_BUFFER_BYTES = 256 << 10

Message = list[bytes]  # frames


class Machine:
    """The network interface of a node or of clients. `listeners` accept connections, by port."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.powered = True
        self.listeners: dict[int, Callable[[Stream], bool]] = {}


class Network:
    """Each ordered pair of machines has a link with bandwidth `bytes_per_s`. `routes` maps IP addresses to machines."""

    def __init__(self, scheduler: Scheduler, rng: Random, bytes_per_s: float) -> None:
        self.scheduler = scheduler
        self.rng = rng
        self.bytes_per_s = bytes_per_s
        self.latency_s = (0.0001, 0.0005)  # minimum and maximum
        self.routes: dict[str, Machine] = {}
        self.blocked: set[tuple[str, str]] = set()  # names of sender and receiver
        self.sent_bytes: Counter[tuple[str, str]] = Counter()
        self.busy_until_s: dict[tuple[str, str], float] = {}
        self.streams: dict[Stream, None] = {}  # the open ones, in order

    def passes(self, sender: Machine, receiver: Machine) -> bool:
        return sender.powered and receiver.powered and (sender.name, receiver.name) not in self.blocked

    def connect(self, machine: Machine, address: str) -> "Stream | None":
        """Connect to "ip:port". Returns the outgoing stream, or None if the connection fails."""
        ip, _, port = address.rpartition(":")
        other = self.routes.get(ip)
        if other is None or not (self.passes(machine, other) and self.passes(other, machine)):
            return None
        accept = other.listeners.get(int(port))
        there, back = Stream(self, machine, other), Stream(self, other, machine)
        there.reverse, back.reverse = back, there
        if accept is None or not accept(back):
            return None
        self.streams[there] = self.streams[back] = None
        return there

    def reset_connections(self, name: str) -> None:
        """Reset this machine's connections, as a firewall might. Data in flight is lost."""
        for stream in [stream for stream in self.streams if stream.link[0] == name]:
            stream.reset()


class _Packet(msgspec.Struct, gc=False):
    sent_s: float  # when its last byte has left the sender
    arrives_s: float
    size_bytes: int
    message: Message | None  # None closes the connection


class Stream:
    """One direction of a connection. The sender sets `on_close`, and `on_receive` for messages from `reverse`."""

    reverse: "Stream"
    on_receive: Callable[[Message], None]
    on_close: Callable[[], None]

    def __init__(self, network: Network, sender: Machine, receiver: Machine) -> None:
        self.link = sender.name, receiver.name
        self.is_open = True
        self.queued_bytes = 0
        self._network = network
        self._ends = sender, receiver
        self._queue: deque[_Packet] = deque()
        self._is_scheduled = False

    def is_full(self, messages_max: int) -> bool:
        return 0 < messages_max <= len(self._queue) and self.queued_bytes > KERNEL_BUFFER_BYTES

    def send(self, message: Message | None) -> None:
        network, now_s = self._network, self._network.scheduler.now_s
        size_bytes = sum(map(len, message or ()))
        sent_s = max(now_s, network.busy_until_s.get(self.link, 0.0)) + size_bytes / network.bytes_per_s
        network.busy_until_s[self.link] = sent_s
        network.sent_bytes[self.link] += size_bytes
        self.queued_bytes += size_bytes
        self._queue.append(_Packet(sent_s, sent_s + network.rng.uniform(*network.latency_s), size_bytes, message))
        if not self._is_scheduled:
            self._is_scheduled = True
            network.scheduler.at(self._queue[0].arrives_s - now_s, self._deliver)

    def close(self) -> None:
        """Close the sender's end. Data that has not left the machine is lost; after a power failure, all data is."""
        if not self.is_open:
            return
        self._end()
        network, now_s = self._network, self._network.scheduler.now_s
        while self._queue and (self._queue[-1].sent_s > now_s or not self._ends[0].powered):
            unsent = self._queue.pop()
            network.busy_until_s[self.link] -= unsent.size_bytes / network.bytes_per_s
        self.send(None)

    def reset(self) -> None:
        for stream in (self, self.reverse):
            stream._queue.clear()
            if stream.is_open:
                stream._end()
                stream.on_close()

    def _end(self) -> None:
        self.is_open = False
        del self._network.streams[self]

    def _deliver(self) -> None:
        scheduler, queue = self._network.scheduler, self._queue
        while queue:
            wait_s = queue[0].arrives_s - scheduler.now_s
            if wait_s > 1e-9:
                scheduler.at(wait_s, self._deliver)
                return
            is_blocked = not self._network.passes(*self._ends)
            if is_blocked and -wait_s < GIVE_UP_S:
                scheduler.at(RETRANSMIT_S, self._deliver)
                return
            packet = queue.popleft()
            self.queued_bytes -= packet.size_bytes
            if is_blocked or packet.message is None:
                self.reset()
            elif self.reverse.is_open:
                self.reverse.on_receive(packet.message)
        self._is_scheduled = False
