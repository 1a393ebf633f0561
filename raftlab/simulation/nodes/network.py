"""Machines and TCP connections, with latency, limited bandwidth and partitions."""

import math
from collections import Counter, defaultdict, deque
from collections.abc import Callable
from random import Random

import msgspec

from raftlab.simulation.nodes.processes import Process, Scheduler

RETRANSMIT_S = 0.2  # retransmission interval during a partition
GIVE_UP_S = 5.0  # after this long the connection is closed, like TCP_MAXRT in raft_zmq/transport/sockets.py
KERNEL_BUFFER_BYTES = 256 << 10
BRIEF_S = 0.0001  # a message that takes less time does not compete for its link, which saves a timer

Message = list[bytes]  # frames


class Machine:
    """The network interface of a node or of clients. `listeners` accept connections, by port."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.powered = True
        self.wall_clock_offset_s = 0.0
        self.preempted_share = 0.0  # of the times that a process finds several messages in a listening socket
        self.listeners: dict[int, Callable[[Stream], None]] = {}


class Network:
    """Each ordered pair of machines has a link, by default with `bytes_per_s`. `routes` maps IPs to machines."""

    def __init__(self, scheduler: Scheduler, rng: Random, bytes_per_s: float) -> None:
        self.scheduler = scheduler
        self.rng = rng
        self.bytes_per_s = bytes_per_s
        self.latency_s = (0.0001, 0.0005)  # minimum and maximum
        self.routes: dict[str, Machine] = {}
        self.balancers: dict[str, Callable[[], str | None]] = {}  # by virtual IP; they choose each connection's IP
        self.blocked: set[tuple[str, str]] = set()  # names of sender and receiver
        self.sent_bytes: Counter[tuple[str, str]] = Counter()
        self.links: defaultdict[tuple[str, str], _Link] = defaultdict(lambda: _Link(scheduler))
        self.streams: dict[Stream, None] = {}  # the open ones, in order
        self._limits: dict[tuple[str, str], float | None] = {}

    def bandwidth(self, sender: str, receiver: str) -> float:
        return self._limits.get((sender, receiver)) or self.bytes_per_s

    def set_bandwidth(self, sender: str, receiver: str, bytes_per_s: float | None) -> None:
        """Change one direction of a link, even for queued messages. None restores the default."""
        self._limits[sender, receiver] = bytes_per_s
        self.links[sender, receiver].set_bandwidth(self.bandwidth(sender, receiver))

    def queued_bytes(self, sender: str, receiver: str) -> int:
        """The bytes that were sent on this link and have not arrived yet."""
        return sum(stream.queued_bytes for stream in self.streams if stream.link == (sender, receiver))

    def passes(self, sender: Machine, receiver: Machine) -> bool:
        return sender.powered and receiver.powered and (sender.name, receiver.name) not in self.blocked

    def connect(self, machine: Machine, address: str) -> Stream | None:
        """Connect to "ip:port". Returns the outgoing stream, or None if the connection fails."""
        ip, _, port = address.rpartition(":")
        chosen_ip = self.balancers[ip]() if ip in self.balancers else ip
        other = self.routes.get(chosen_ip) if chosen_ip else None
        if other is None or not (self.passes(machine, other) and self.passes(other, machine)):
            return None

        accept = other.listeners.get(int(port))
        if accept is None:
            return None

        there = Stream(self, machine, other)
        back = Stream(self, other, machine)
        there.reverse = back
        back.reverse = there
        accept(back)

        self.streams[there] = self.streams[back] = None
        return there

    def reset_connections(self, name: str, *peers: str) -> None:
        """Reset this machine's connections to these peers (default: all), like a firewall. Data in flight is lost."""
        for stream in [stream for stream in self.streams if stream.link[0] == name]:
            if not peers or stream.link[1] in peers:
                stream.reset()


class _Link:
    """One direction between two machines. Its connections share the bandwidth equally, as with TCP."""

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler
        self._bytes_per_s = math.inf
        self._left_bytes: dict[Stream, float] = {}  # of the message that each connection is transmitting
        self._updated_s = 0.0
        self._timer = 0  # only the newest timer counts

    def transmit(self, stream: Stream, size_bytes: int) -> None:
        """Call `stream.transmitted` when the last byte has left the sender."""
        self._advance()
        self._left_bytes[stream] = size_bytes
        self._set_timer()

    def cancel(self, stream: Stream) -> None:
        self._advance()
        self._left_bytes.pop(stream, None)
        self._set_timer()

    def set_bandwidth(self, bytes_per_s: float) -> None:
        if bytes_per_s != self._bytes_per_s:
            self._advance()
            self._bytes_per_s = bytes_per_s
            self._set_timer()

    def _advance(self) -> None:
        elapsed_s = self._scheduler.now_s - self._updated_s
        self._updated_s = self._scheduler.now_s
        for stream in self._left_bytes:
            self._left_bytes[stream] -= elapsed_s * self._bytes_per_s / len(self._left_bytes)

    def _set_timer(self) -> None:
        self._timer += 1
        if left := self._left_bytes:
            first = min(left, key=left.__getitem__)
            delay_s = max(0.0, left[first]) * len(left) / self._bytes_per_s
            self._scheduler.at(delay_s, self._finish, first, self._timer)

    def _finish(self, stream: Stream, timer: int) -> None:
        if timer == self._timer:
            self.cancel(stream)
            stream.transmitted()


class _Packet(msgspec.Struct, gc=False):
    size_bytes: int
    message: Message | None  # None closes the connection
    arrives_s: float = math.inf


class Stream:
    """One direction of a connection. Each message waits for those before it, however small it is.

    The sender sets `on_close`, and `on_receive` for messages from `reverse`. A listener also sets its `process`.
    """

    reverse: Stream
    process: Process
    on_receive: Callable[[Message], None]
    on_close: Callable[[], None]

    def __init__(self, network: Network, sender: Machine, receiver: Machine) -> None:
        self.link = sender.name, receiver.name
        self.is_open = True
        self.queued_bytes = 0
        self._network = network
        self._ends = sender, receiver
        self._unsent: deque[_Packet] = deque()
        self._in_flight: deque[_Packet] = deque()
        self._is_scheduled = False

    def is_full(self, messages_max: int) -> bool:
        """Whether the socket has reached its high-water mark."""
        queued_messages = len(self._unsent) + len(self._in_flight)
        return 0 < messages_max <= queued_messages and self.queued_bytes > KERNEL_BUFFER_BYTES

    def send(self, message: Message | None) -> None:
        network = self._network
        packet = _Packet(sum(map(len, message or ())), message)
        network.sent_bytes[self.link] += packet.size_bytes
        self.queued_bytes += packet.size_bytes

        bytes_per_s = network.bandwidth(*self.link)
        if self._unsent:
            self._unsent.append(packet)
        elif packet.size_bytes < BRIEF_S * bytes_per_s:
            self._depart(packet, packet.size_bytes / bytes_per_s)
        else:
            self._unsent.append(packet)
            network.links[self.link].set_bandwidth(bytes_per_s)
            network.links[self.link].transmit(self, packet.size_bytes)

    def transmitted(self) -> None:
        self._depart(self._unsent.popleft(), 0.0)
        if self._unsent:
            self._network.links[self.link].transmit(self, self._unsent[0].size_bytes)

    def close(self) -> None:
        """Close the sender's end. Data that has not left the machine is lost; after a power failure, all data is."""
        if self.is_open:
            self._end()
            if not self._ends[0].powered:
                self._in_flight.clear()
            self.send(None)

    def reset(self) -> None:
        for stream in (self, self.reverse):
            stream._in_flight.clear()  # noqa: SLF001
            if stream.is_open:
                stream._end()  # noqa: SLF001
                stream.on_close()

    def _end(self) -> None:
        self.is_open = False
        del self._network.streams[self]
        if self._unsent:
            self._unsent.clear()
            self._network.links[self.link].cancel(self)

    def _depart(self, packet: _Packet, after_s: float) -> None:
        network = self._network
        delay_s = after_s + network.rng.uniform(*network.latency_s)
        packet.arrives_s = network.scheduler.now_s + delay_s
        self._in_flight.append(packet)
        if not self._is_scheduled:
            self._is_scheduled = True
            network.scheduler.at(delay_s, self._deliver)

    def _deliver(self) -> None:
        scheduler = self._network.scheduler
        queue = self._in_flight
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
