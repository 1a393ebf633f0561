"""The operating system services that clients and nodes depend on: time, randomness, threads and sockets."""

import math
import os
import random
import socket
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from typing import TYPE_CHECKING

from raft_zmq.monotonic import monotonic_s
from raft_zmq.transport import sockets
from raft_zmq.transport.poller import LoopPoller, Poller

if TYPE_CHECKING:  # slow import
    from asyncio import AbstractEventLoop


class Latch:
    """An event that stays set. Unlike `threading.Event`, it cannot deadlock in a signal handler or after a fork."""

    def __init__(self) -> None:
        self.is_set = False
        self._gate = threading.Lock()
        self._gate.acquire()

    def set(self) -> None:
        self.is_set = True
        with suppress(RuntimeError):  # already open
            self._gate.release()

    def wait(self, timeout_s: float = math.inf) -> bool:
        """Block until the latch is set or the timeout expires, and return whether it is set."""
        try:
            if not self.is_set and self._gate.acquire(timeout=-1 if timeout_s == math.inf else max(0.0, timeout_s)):
                self.set()  # for the next waiting thread
        except BaseException:  # such as Ctrl-C, perhaps with the gate acquired
            if self.is_set:
                self.set()
            raise
        return self.is_set


class Host:
    """The real operating system. The simulator passes a subclass, so code that uses only its host replays exactly."""

    def now_s(self) -> float:
        """Seconds on a monotonic clock, which also runs while the machine is suspended."""
        return monotonic_s()

    def unix_time_s(self) -> float:
        return time.time()

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    def uniform(self, low: float, high: float) -> float:
        """A random number for timeouts and backoffs."""
        return random.uniform(low, high)

    def random_bytes(self, count: int) -> bytes:
        """Unpredictable bytes for IDs."""
        return os.urandom(count)

    def context(self) -> sockets.Context:
        """The ZeroMQ context. All clients of a process share one."""
        return sockets.shared_context(os.getpid())

    def new_poller(self) -> Poller:
        """A poller for the sockets of `context`. Clients and nodes wait for the network only in its `poll`."""
        return Poller()

    def new_loop_poller(self, loop: AbstractEventLoop, on_signal: Callable[[], None]) -> Poller:
        """A poller whose sockets make the event loop call `on_signal`."""
        return LoopPoller(loop, on_signal)

    def socket_pair(self) -> tuple[socket.socket, socket.socket]:
        return socket.socketpair()

    def start_thread(self, name: str, work: Callable[[], object]) -> None:
        """Run `work` in the background. It does not keep the process alive."""
        threading.Thread(target=work, name=name, daemon=True).start()

    def thread_id(self) -> int:
        return threading.get_ident()

    def new_latch(self) -> Latch:
        return Latch()

    def process_name(self) -> str:
        """Return the name of this process as HOST:PID. In Kubernetes, the host name is that of the pod."""
        return f"{socket.gethostname().partition('.')[0]}:{os.getpid()}"


REAL_HOST = Host()
