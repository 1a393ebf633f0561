"""The operating system services that clients and nodes depend on: time, randomness and sockets."""

import os
import random
import time

from raft_zmq.transport import sockets
from raft_zmq.transport.poller import Poller


class Host:
    """The real operating system. The simulator passes a subclass, so code that uses only its host replays exactly."""

    def now_s(self) -> float:
        """Seconds on a monotonic clock."""
        return time.monotonic()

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


REAL_HOST = Host()
