"""The part of pyzmq that raft_zmq/transport uses, on the simulated network. There is no encryption."""

import itertools
import math
import struct
from collections import deque
from collections.abc import Callable
from functools import partial
from operator import attrgetter
from typing import Any

import msgspec
import zmq

from raftlab.simulation.core.simulation import Steps
from raftlab.simulation.nodes.network import Machine, Message, Network, Stream
from raftlab.simulation.nodes.processes import Process, Wakeup

POLL_S = 20e-6  # minimum duration of a poll, so that time advances even in a busy loop
PREEMPTED_S = 0.003  # longer than a node reads from one socket (raft_zmq/transport/reader.py)
RECONNECT_S = (0.02, 0.1)  # delay between connection attempts

_EVENTS = int(zmq.EVENTS)
_POLLIN = int(zmq.POLLIN)
_SNDMORE = int(zmq.SNDMORE)
_SNDHWM = int(zmq.SNDHWM)
_NEEDS_RECHECK = attrgetter("needs_recheck")
_INBOX = attrgetter("inbox")
_MONITOR_EVENT = struct.Struct("=Hi")


class Context:
    """The sockets of one process."""

    def __init__(self, network: Network, machine: Machine, process: Process) -> None:
        self.network = network
        self.machine = machine
        self.process = process
        self.sockets: dict[Socket, None] = {}  # the open ones, in order
        self.monitored: dict[str, Dealer] = {}  # by monitor address, until a socket connects to it
        self.received_bytes = 0
        self.on_receive: Callable[[], object] = lambda: None

    def socket(self, kind: int) -> Socket:
        classes = {zmq.ROUTER: Router, zmq.DEALER: Dealer, zmq.PAIR: SimulatedMonitor}
        socket = classes[zmq.SocketType(kind)](self)
        self.sockets[socket] = None
        return socket

    def get(self, option: int) -> int:
        assert option == zmq.IO_THREADS
        return 1

    def term(self) -> None:
        for socket in list(self.sockets):
            socket.close()


class SimulatedFrame(msgspec.Struct, gc=False):
    """A received frame."""

    buffer: bytes
    more: bool

    @property
    def bytes(self) -> bytes:
        return self.buffer


class Pollable:
    """An object that a Poller can wait on."""

    def __init__(self) -> None:
        self.inbox: deque[SimulatedFrame] = deque()
        self.poller: SimulatedPoller | None = None
        self.needs_recheck = False  # a real socket might not signal its next message (raft_zmq/transport/poller.py)

    def deliver(self, message: Message) -> None:
        for data in message:
            self.inbox.append(SimulatedFrame(data, True))
        self.inbox[-1].more = False
        if self.poller is not None:
            self.poller.wake()


class SimulatedPoller:
    """Blocks a thread until one of its sockets has a message."""

    def __init__(self, process: Process) -> None:
        self._process = process
        self._polled: list[Pollable] = []
        self._rechecked: set[Pollable] = set()
        self._wakeup: Wakeup | None = None

    def register(self, polled: Pollable) -> None:
        self._polled.append(polled)
        polled.poller = self
        self.recheck(polled)

    def unregister(self, polled: Pollable) -> None:
        self._polled.remove(polled)

    def recheck(self, polled: Pollable) -> None:
        self._rechecked.add(polled)

    def poll(self, timeout_ms: float | None = None) -> list[Pollable]:
        for polled in self._rechecked:
            polled.needs_recheck = False
        self._rechecked.clear()
        assert not any(map(_NEEDS_RECHECK, self._polled)), "a socket was used without Poller.recheck"
        self._wait(timeout_ms)
        return list(filter(_INBOX, self._polled))

    def _wait(self, timeout_ms: float | None) -> None:
        if timeout_ms == 0 or any(map(_INBOX, self._polled)):
            self._process.sleep(POLL_S)
        else:
            self._wakeup = Wakeup()
            self._process.wait(self._wakeup, math.inf if timeout_ms is None else timeout_ms / 1000)
            self._wakeup = None

    def wake(self) -> None:
        if self._wakeup is not None:
            self._process.wake(self._wakeup, POLL_S)
            self._wakeup = None


class SocketPair(Pollable):
    """Both ends of `socket.socketpair`."""

    def send(self, data: bytes) -> None:
        self.deliver([data])

    def recv(self, _length: int) -> bytes:
        if not self.inbox:
            raise BlockingIOError
        return self.inbox.popleft().buffer

    def setblocking(self, _blocks: bool) -> None:
        pass

    def close(self) -> None:
        self.inbox.clear()


class Socket(Pollable):
    """A socket that never blocks."""

    def __init__(self, context: Context) -> None:
        super().__init__()
        self.context = context
        self.options: dict[int, Any] = {}
        self._unfinished: Message = []

    def set(self, option: int, value: Any) -> None:
        self.options[option] = value

    def get(self, option: int) -> Any:
        if option == _EVENTS:
            self.needs_recheck = bool(self.inbox)
            return _POLLIN if self.inbox else 0
        return self.options.get(option, 0)

    def recv(self, _flags: int = 0, copy: bool = True) -> SimulatedFrame | bytes:
        self.needs_recheck = bool(self.inbox)
        if not self.inbox:
            raise zmq.Again
        frame = self.inbox.popleft()
        return frame.buffer if copy else frame

    def recv_multipart(self, _flags: int = 0) -> Message:
        self.needs_recheck = bool(self.inbox)
        if not self.inbox:
            raise zmq.Again
        frames = [self.inbox.popleft()]
        while frames[-1].more:
            frames.append(self.inbox.popleft())
        return [frame.buffer for frame in frames]

    def send(self, data: bytes, flags: int = 0) -> None:
        self.needs_recheck = True
        self._unfinished.append(data)
        if not flags & _SNDMORE:
            message = self._unfinished
            self._unfinished = []
            self.send_multipart(message)

    def send_multipart(self, message: Message, _flags: int = 0) -> None:
        raise NotImplementedError

    def close(self, linger: int = 0) -> None:
        assert linger == 0
        self.context.sockets.pop(self, None)

    def _receive(self, prefix: Message, message: Message) -> None:
        self.context.received_bytes += sum(map(len, message))
        self.deliver(prefix + message)
        self.context.on_receive()


class Router(Socket):
    """Accepts connections and prefixes each message with the connection's ID."""

    def __init__(self, context: Context) -> None:
        super().__init__(context)
        self._port = 0
        self._streams: dict[bytes, Stream] = {}
        self._numbers = itertools.count(1)

    def get(self, option: int) -> Any:
        """Return a socket option, and sometimes preempt a process that finds messages waiting.

        Computing takes no simulated time, so only a preempted process runs out of time while it reads.
        """
        context = self.context
        if option == _EVENTS and self.inbox and context.network.rng.random() < context.machine.preempted_share:
            context.process.sleep(PREEMPTED_S)
        return super().get(option)

    def bind(self, endpoint: str) -> None:
        self._port = int(endpoint.rpartition(":")[2])
        self.context.machine.listeners[self._port] = self._accept

    def send_multipart(self, message: Message, _flags: int = 0) -> None:
        stream = self._streams.get(message[0])
        if stream is not None and not stream.is_full(self.options[_SNDHWM]):
            stream.send(message[1:])
        elif self.get(zmq.ROUTER_MANDATORY):
            raise zmq.ZMQError(zmq.EHOSTUNREACH if stream is None else zmq.EAGAIN)

    def close(self, linger: int = 0) -> None:
        if self in self.context.sockets:
            self.context.machine.listeners.pop(self._port, None)
        super().close(linger)
        while self._streams:
            self._streams.popitem()[1].close()

    def _accept(self, stream: Stream) -> None:
        stream.process = self.context.process
        routing_id = next(self._numbers).to_bytes(5, "big")
        self._streams[routing_id] = stream
        stream.on_receive = partial(self._receive, [routing_id])
        stream.on_close = partial(self._streams.__delitem__, routing_id)


class Dealer(Socket):
    """Connects to one address and reconnects automatically. Without IMMEDIATE, messages queue until it connects."""

    def __init__(self, context: Context) -> None:
        super().__init__(context)
        self.events: SimulatedMonitor | None = None
        self._stream: Stream | None = None
        self._handshaking: Stream | None = None
        self._waiting: list[Message] = []
        self._address = ""
        self._monitored_events = 0
        self._disconnects = 0  # each cancels the planned attempt

    def monitor(self, address: str, events: int) -> None:
        self._monitored_events = events
        self.context.monitored[address] = self

    def disable_monitor(self) -> None:
        self.events = None

    def connect(self, endpoint: str) -> None:
        self._address = endpoint.removeprefix("tcp://")
        self.options[zmq.LAST_ENDPOINT] = endpoint.encode()
        self._connect_after(self.context.network.latency_s)

    def disconnect(self, _endpoint: str) -> None:
        self._hang_up()
        self._waiting.clear()
        self.inbox.clear()
        self.needs_recheck = True

    def send_multipart(self, message: Message, _flags: int = 0) -> None:
        if self._stream is not None and not self._stream.is_full(self.options[_SNDHWM]):
            self._stream.send(message)
        elif self._stream is None and not self.get(zmq.IMMEDIATE) and len(self._waiting) < self.options[_SNDHWM]:
            self._waiting.append(message)
        else:
            raise zmq.Again

    def close(self, linger: int = 0) -> None:
        super().close(linger)
        self._hang_up()

    def _hang_up(self) -> None:
        self._disconnects += 1
        if stream := self._stream or self._handshaking:
            stream.close()
        self._stream = self._handshaking = None

    def _plan_retry(self) -> None:
        self._report(zmq.EVENT_CONNECT_RETRIED)
        interval_s = self.get(zmq.RECONNECT_IVL) / 1000
        self._connect_after(RECONNECT_S if interval_s <= max(RECONNECT_S) else (interval_s, 2 * interval_s))

    def _connect_after(self, delay_s: tuple[float, float]) -> None:
        network = self.context.network
        network.scheduler.at(network.rng.uniform(*delay_s), self._try_to_connect, self._disconnects)

    def _try_to_connect(self, disconnects: int) -> None:
        context = self.context
        if disconnects != self._disconnects:
            return

        stream = None if context.process.paused else context.network.connect(context.machine, self._address)
        self._handshaking = stream
        if stream is None:
            self._plan_retry()
            return

        stream.on_receive = partial(self._receive, [])
        stream.on_close = self._fail_handshake
        self._report(zmq.EVENT_CONNECTED)
        context.network.scheduler.play(self._shake_hands(stream))

    def _shake_hands(self, stream: Stream) -> Steps:
        """Wait for the listening process. While that is paused, only its kernel has accepted the connection."""
        network = self.context.network
        until_s = network.scheduler.now_s + self.options[zmq.HANDSHAKE_IVL] / 1000
        while stream.is_open:
            if not stream.reverse.process.paused:
                self._complete_handshake(stream)
                return
            if network.scheduler.now_s >= until_s:
                stream.reset()
            yield network.rng.uniform(*RECONNECT_S)

    def _complete_handshake(self, stream: Stream) -> None:
        self._handshaking = None
        self._stream = stream
        stream.on_close = self._lost
        self._report(zmq.EVENT_HANDSHAKE_SUCCEEDED)
        while self._waiting:
            stream.send(self._waiting.pop(0))

    def _fail_handshake(self) -> None:
        self._handshaking = None
        self._report(zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL)
        self._report(zmq.EVENT_DISCONNECTED)
        if not self.get(zmq.RECONNECT_STOP):
            self._plan_retry()

    def _lost(self) -> None:
        self._stream = None
        self._report(zmq.EVENT_DISCONNECTED)
        self._plan_retry()

    def _report(self, event: int) -> None:
        if self.events is not None and event & self._monitored_events:
            self.events.deliver([_MONITOR_EVENT.pack(event, 0), b""])


class SimulatedMonitor(Socket):
    """Receives the events of a Dealer."""

    def connect(self, endpoint: str) -> None:
        self.context.monitored.pop(endpoint).events = self
