"""Write lines to a stream whose reader may stall, such as the pipe to a container runtime or journald."""

import io
import select
import threading
from collections import deque
from collections.abc import Callable
from typing import IO, Final

QUEUED_BYTES_MAX: Final = 1 << 20


class LineWriter:
    """Writes lines in order and never waits for the reader. Any thread may call `write`.

    While the stream has space, a line is written before `write` returns, so a killed process loses none. Otherwise it
    is queued for a background thread, or dropped if the queue is full. `dropped` counts those lines, and `gap_line`
    builds the placeholder line from their count. Write errors are ignored: a closed stream or a full disk must not stop
    the node.
    """

    def __init__(self, stream: IO[bytes] | io.RawIOBase, gap_line: Callable[[int], bytes]) -> None:
        self.dropped = 0
        self._stream = stream
        self._gap_line = gap_line
        self._descriptor = _descriptor_of(stream)
        self._changed = threading.Condition()
        self._queue: deque[bytes] = deque()  # the thread is writing the first one
        self._queued_bytes = 0
        self._gap_lines = 0  # dropped since the last line in the queue

    def write(self, line: bytes) -> None:
        with self._changed:
            if self._gap_lines or self._queued_bytes >= QUEUED_BYTES_MAX:
                self._gap_lines += 1
                self.dropped += 1
            elif self._queue:
                self._enqueue(line)
            elif rest := self._write_without_blocking(line):
                self._enqueue(rest)
                threading.Thread(target=self._drain, name="log", daemon=True).start()

    def flush(self, timeout_s: float) -> None:
        """Wait until the queued lines are written, or until the timeout."""
        with self._changed:
            self._changed.wait_for(lambda: not self._queue, timeout_s)

    def _enqueue(self, data: bytes) -> None:
        self._queue.append(data)
        self._queued_bytes += len(data)

    def _write_without_blocking(self, data: bytes) -> bytes:
        """Write as much as the stream accepts now, and return the rest.

        O_NONBLOCK would also affect the other processes that share the stream. Instead, rely on the fact that a
        writable pipe has space for PIPE_BUF bytes.
        """
        if self._descriptor is None:
            while data:
                data = self._write_some(data, len(data))
        while data and self._is_writable(timeout_s=0):
            data = self._write_some(data, select.PIPE_BUF)
        return data

    def _drain(self) -> None:
        while True:
            data = self._queue[0]
            while data:
                self._is_writable(timeout_s=None)
                data = self._write_some(data, select.PIPE_BUF)
            with self._changed:
                self._queued_bytes -= len(self._queue.popleft())
                if self._gap_lines and not self._queue:
                    self._enqueue(self._gap_line(self._gap_lines))
                    self._gap_lines = 0
                if not self._queue:
                    self._changed.notify_all()
                    return

    def _is_writable(self, timeout_s: float | None) -> bool:
        """Wait until the stream accepts a write or the timeout expires, and return whether it does.

        Also True if the stream is broken, because a write then fails immediately.
        """
        assert self._descriptor is not None
        try:
            return bool(select.select([], [self._descriptor], [], timeout_s)[1])
        except OSError, ValueError:
            return True

    def _write_some(self, data: bytes, bytes_max: int) -> bytes:
        """Write once, and return the rest."""
        try:
            written = self._stream.write(data[:bytes_max])
        except OSError, ValueError:  # ValueError: the stream object itself was closed
            return b""
        if written is None:  # a stream with O_NONBLOCK is full; a file-like object may return nothing
            return b"" if self._descriptor is None else data
        return data[written:]


def _descriptor_of(stream: IO[bytes] | io.RawIOBase) -> int | None:
    """Return the stream's file descriptor; None for an in-memory stream, which cannot block."""
    try:
        return stream.fileno()
    except AttributeError, OSError, ValueError:
        return None
