"""Do slow file operations in a thread, so that the loop waits only for its log."""

from collections import deque
from collections.abc import Callable
from functools import partial
from typing import Any

from raft_zmq.host import Host, Latch
from raft_zmq.mailbox import Mailbox


def reraise(error: Exception) -> None:
    raise error


class Worker:
    """Runs jobs one at a time, in order, and passes each result to the loop. Only the loop may call its methods.

    An exception in a job stops the node. A long job should end early once the worker `is_closed`.
    """

    def __init__(self, name: str, host: Host, mailbox: Mailbox) -> None:
        self.is_closed = False
        self._name = name
        self._host = host
        self._mailbox = mailbox
        self._jobs: deque[tuple[Callable[[], Any], Callable[[Any], object]]] = deque()  # the first one is running
        self._ended: Latch | None = None  # of the latest thread

    @property
    def is_idle(self) -> bool:
        return not self._jobs

    def submit[T](self, work: Callable[[], T], done: Callable[[T], object] = lambda _result: None) -> None:
        self._jobs.append((work, done))
        if len(self._jobs) == 1:
            self._start_next()

    def close(self) -> None:
        """Drop the waiting jobs, and wait for the running one, because another node may use the files next."""
        self.is_closed = True
        if self._ended is not None:
            self._ended.wait()

    def _start_next(self) -> None:
        work, _ = self._jobs[0]
        ended = self._host.new_latch()
        self._host.start_thread(self._name, partial(self._run, work, ended))
        self._ended = ended

    def _run(self, work: Callable[[], Any], ended: Latch) -> None:
        try:
            self._mailbox.post(partial(self._finish, work()))
        except Exception as error:  # noqa: BLE001  # the loop raises it
            self._mailbox.post(partial(reraise, error))
        finally:
            ended.set()

    def _finish(self, result: object) -> None:
        _, done = self._jobs.popleft()
        if self._jobs:
            self._start_next()
        done(result)
