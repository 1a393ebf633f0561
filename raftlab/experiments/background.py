"""Work that the control process does while it serves further calls."""

from collections.abc import Callable

from raft_zmq.host import Host


class Background:
    """Runs one function at a time in a thread of the host, which may be simulated."""

    def __init__(self, host: Host) -> None:
        self._host = host
        self._done = host.new_latch()
        self._done.set()

    @property
    def is_running(self) -> bool:
        return not self._done.is_set

    def start(self, work: Callable[[], object]) -> None:
        done = self._done = self._host.new_latch()

        def run() -> None:
            try:
                work()
            finally:
                done.set()

        self._host.start_thread("control", run)

    def finish(self) -> None:
        self._done.wait()
