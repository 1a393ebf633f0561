"""Let other threads run functions in a loop that waits for sockets, and that alone may access its state."""

import contextlib
import socket
from collections import deque
from collections.abc import Callable

TIMEOUT_S = 1.0


class Mailbox:
    """Queues calls until the loop runs them. `socket` becomes readable to wake up the loop."""

    def __init__(self, pair: tuple[socket.socket, socket.socket] | None = None) -> None:
        self.socket, self._wake_socket = pair or socket.socketpair()
        self.socket.setblocking(False)
        self._wake_socket.setblocking(False)
        self._calls: deque[Callable[[], object]] = deque()

    def call[T](self, function: Callable[[], T]) -> T:
        """Run `function` in the loop. Returns its result or raises its error.

        Raises TimeoutError if the loop does not run it in time, for example because the node has stopped.
        """
        from concurrent.futures import Future  # a slow import, which clients do not need

        future: Future[T] = Future()

        def run() -> None:
            try:
                future.set_result(function())
            except Exception as error:  # noqa: BLE001  # the other thread handles it
                future.set_exception(error)

        self.post(run)
        return future.result(TIMEOUT_S)

    def post(self, function: Callable[[], object]) -> None:
        """Run `function` in the loop, without waiting for it. An error in it stops the node."""
        self._calls.append(function)
        self.wake()

    def wake(self) -> None:
        with contextlib.suppress(OSError):  # either a wakeup is already pending, or the loop has ended
            self._wake_socket.send(b"\0")

    def run_waiting(self) -> None:
        """Run the queued calls. Call this only from the loop."""
        with contextlib.suppress(BlockingIOError):
            while self.socket.recv(4096):
                pass
        while self._calls:
            self._calls.popleft()()

    def close(self) -> None:
        self._wake_socket.close()
        self.socket.close()
