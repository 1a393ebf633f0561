"""The host of a simulated process, for nodes and clients."""

import math
import socket
from asyncio import AbstractEventLoop
from collections.abc import Callable
from random import Random
from typing import Any, cast

from greenlet import getcurrent

from raft_zmq.errors import SettingsError
from raft_zmq.events import Event, Level, Message
from raft_zmq.host import Latch
from raft_zmq.node.host import NodeHost
from raft_zmq.node.memory_gauge import MemoryGauge
from raft_zmq.observability.log import EventLog
from raft_zmq.settings import Settings
from raft_zmq.transport import sockets
from raft_zmq.transport.poller import Poller
from raft_zmq.wire.client_messages import InjectFault
from raftlab.simulation.core.trace import BEGIN_S
from raftlab.simulation.nodes import zeromq
from raftlab.simulation.nodes.event_loop import EventLoop, SimulatedLoopPoller
from raftlab.simulation.nodes.network import Machine, Network
from raftlab.simulation.nodes.processes import Process, Wakeup

THREAD_START_S_MAX = 0.01


class SimulatedHost(NodeHost):
    """One process on a machine. Its clock starts at `clock_offset_s`, and runs `clock_rate` times as fast as it should.

    The owner of a node sets `memory` and `on_event`.
    """

    memory: MemoryGauge
    on_event: Callable[[Event], None]

    def __init__(
        self, network: Network, machine: Machine, rng: Random, clock_offset_s: float = 0.0, clock_rate: float = 1.0
    ) -> None:
        self.process = Process(network.scheduler)
        self.sockets = zeromq.Context(network, machine, self.process)
        self.rng = rng
        self._scheduler = network.scheduler
        self._machine = machine
        self._clock_offset_s = clock_offset_s
        self._clock_rate = clock_rate

    def kill(self) -> None:
        """Kill the process. The kernel closes its connections."""
        self.sockets.term()
        self.process.kill()

    def now_s(self) -> float:
        return self._clock_offset_s + self._clock_rate * self._scheduler.now_s

    def unix_time_s(self) -> float:
        return BEGIN_S + self._machine.wall_clock_offset_s + self._scheduler.now_s

    def sleep(self, seconds: float) -> None:
        self.process.sleep(seconds)

    def uniform(self, low: float, high: float) -> float:
        return self.rng.uniform(low, high)

    def random_bytes(self, count: int) -> bytes:
        return self.rng.randbytes(count)

    def context(self) -> sockets.Context:
        return cast(sockets.Context, self.sockets)

    def new_poller(self) -> Poller:
        return cast(Poller, zeromq.SimulatedPoller(self.process))

    def new_loop(self) -> EventLoop:
        """An event loop for an AsyncClient with this host."""
        return EventLoop(self.process, self.now_s)

    def new_loop_poller(self, loop: AbstractEventLoop, on_signal: Callable[[], None]) -> Poller:
        return cast(Poller, SimulatedLoopPoller(self.process, loop, on_signal))

    def thread_id(self) -> int:
        return id(getcurrent())

    def new_latch(self) -> Latch:
        return _Latch(self.process)

    def process_name(self) -> str:
        return "simulated:1"

    def socket_pair(self) -> tuple[socket.socket, socket.socket]:
        both_ends = cast(socket.socket, zeromq.SocketPair())
        return both_ends, both_ends

    def start_thread(self, name: str, work: Callable[[], object]) -> None:  # noqa: ARG002
        self.process.start_thread(work, self.rng.uniform(0, THREAD_START_S_MAX))

    def yield_cpu(self) -> None:
        """Do nothing, because simulated sockets need no thread."""

    def memory_gauge(self) -> MemoryGauge:
        return self.memory

    def event_log(self, settings: Settings) -> EventLog:
        return _EventList(settings, self.on_event)

    def journal(self, settings: Settings) -> None:
        """Return no journal, because a simulated node writes no log lines."""

    def serve_pages(self, *_: Any, **__: Any) -> Callable[[], None]:
        """Start no server, because a simulated node has no HTTP port."""
        return lambda: None

    def inject_process_fault(self, fault: InjectFault, *_: Any, **__: Any) -> None:
        raise SettingsError(f"fault: a simulated node cannot inject {fault.kind}. Use the methods of SimulatedNode.")


class _Latch(Latch):
    def __init__(self, process: Process) -> None:
        self.is_set = False
        self._process = process
        self._wakeups: list[Wakeup] = []

    def set(self) -> None:
        self.is_set = True
        while self._wakeups:
            self._process.wake(self._wakeups.pop(0))

    def wait(self, timeout_s: float = math.inf) -> bool:
        if not self.is_set:
            self._wakeups.append(Wakeup())
            self._process.wait(self._wakeups[-1], max(0.0, timeout_s))
        return self.is_set


class _EventList(EventLog):
    """Forwards events as objects instead of writing log lines."""

    def __init__(self, settings: Settings, on_event: Callable[[Event], None]) -> None:
        super().__init__(settings.node_id)
        self._on_event = on_event

    def emit(self, event: Event, term: int | None = None) -> None:  # noqa: ARG002
        self._on_event(event)

    def message(self, level: Level, text: str) -> None:  # noqa: ARG002
        self._on_event(Message(text=text))
