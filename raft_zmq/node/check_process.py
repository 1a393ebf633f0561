"""Check a snapshot in a forked process.

The child keeps the state as it was at the fork, so the node goes on applying entries, and nothing that the check does
in memory reaches the node. The child gets the very chunks that the node writes, and returns only its verdict.
"""

import contextlib
import gc
import os
import resource
import signal
import threading
import weakref
from collections.abc import Iterator
from multiprocessing.connection import Connection, Pipe
from typing import Final, NoReturn

from raft_zmq.node.memory_gauge import MemoryGauge, mapped_bytes
from raft_zmq.node.memory_watch import EXHAUSTED_SHARE
from raft_zmq.state_machine.snapshot_check import Check, NoMemoryError, Problem

TIMEOUT_S: Final = 900  # the child would wait forever for a lock that another thread held at the fork
_NO_MEMORY: Final = "no memory"
_one_at_a_time: Final = threading.Lock()  # each child may use all spare memory


def check_in_child(chunks: Iterator[bytes], check: Check) -> Iterator[bytes | Problem]:
    """Return a new snapshot's chunks, followed by the problem that `check` finds in them. Any thread may iterate.

    The iterator raises NoMemoryError after the last chunk if the check does not fit below the memory limit.
    """
    spare_bytes = _spare_bytes(MemoryGauge())
    return _unchecked(chunks) if spare_bytes == 0 else _Child(check, spare_bytes).pass_through(chunks)


def _spare_bytes(gauge: MemoryGauge) -> int | None:
    """How much the child may allocate, or None without a limit. It may also copy each of the node's pages."""
    if limit_bytes := gauge.limit_bytes():
        return max(0, int(EXHAUSTED_SHARE * limit_bytes) - 2 * gauge.used_bytes())
    return None


def _unchecked(chunks: Iterator[bytes]) -> Iterator[bytes]:
    yield from chunks
    raise NoMemoryError


class _Child:
    """The node's side of a child process. The process ends with this object at the latest."""

    def __init__(self, check: Check, spare_bytes: int | None) -> None:
        incoming, self._chunks = Pipe(duplex=False)
        self._verdict, outgoing = Pipe(duplex=False)
        with incoming, outgoing:
            if not (pid := os.fork()):
                _run(check, spare_bytes, incoming, outgoing)
        self._end = weakref.finalize(self, _kill, pid)

    def pass_through(self, chunks: Iterator[bytes]) -> Iterator[bytes | Problem]:
        for chunk in chunks:
            self._send(b"more")
            self._send(chunk)
            yield chunk

        with _one_at_a_time:
            self._send(b"")
            try:
                verdict = self._verdict.recv()
            except EOFError:
                verdict = Problem(f"the process that checks it has crashed, or has taken more than {TIMEOUT_S} s")
            self._end()

        if verdict == _NO_MEMORY:
            raise NoMemoryError
        if verdict:
            yield verdict

    def _send(self, data: bytes) -> None:
        with contextlib.suppress(BrokenPipeError):  # the verdict tells why
            self._chunks.send_bytes(data)


def _kill(pid: int) -> None:
    with contextlib.suppress(ProcessLookupError, ChildProcessError):  # a program may reap all of its children itself
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)


def _run(check: Check, spare_bytes: int | None, incoming: Connection, outgoing: Connection) -> NoReturn:
    """The whole life of the child. It must never return into the node's code, or run the program's exit handlers."""
    try:
        _detach(kept={incoming.fileno(), outgoing.fileno()})
        if spare_bytes is not None:
            limit_bytes = mapped_bytes() + spare_bytes
            resource.setrlimit(resource.RLIMIT_DATA, (limit_bytes, limit_bytes))
        outgoing.send(_verdict(check, incoming))
    finally:
        os._exit(0)


def _verdict(check: Check, incoming: Connection) -> Problem | str | None:
    try:
        chunks = []
        while incoming.recv_bytes():
            chunks.append(incoming.recv_bytes())
        signal.alarm(TIMEOUT_S)
        return check(chunks)
    except MemoryError:
        return _NO_MEMORY


def _detach(kept: set[int]) -> None:
    """Give up the node's signal handlers, files and sockets, so that a killed node can restart at once."""
    gc.freeze()  # a collection would copy the node's pages, and finalize its objects
    signal.signal(signal.SIGALRM, signal.SIG_DFL)
    signal.pthread_sigmask(signal.SIG_SETMASK, signal.valid_signals() - {signal.SIGALRM})

    null = os.open(os.devnull, os.O_RDWR)
    for descriptor in set(map(int, os.listdir("/dev/fd"))) - kept:  # noqa: PTH208
        os.dup2(null, descriptor)  # a closed number would be reused, while objects still refer to it
