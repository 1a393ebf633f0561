"""A command's standard output, which is either written completely or raises an error."""

import io
import os
import select
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, TextIO

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer


@contextmanager
def whole_output() -> Iterator[None]:
    """Raise OSError, at the latest when the block exits, unless all its output was written."""
    sys.stdout = sys.stdout or _unwritable()  # Python discards what is printed to a closed stream
    sys.stdout = _writing_everything(sys.stdout)
    sys.stderr = _writing_everything(sys.stderr)
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper) and (stream.errors == "strict" or stream.encoding == "ascii"):
            stream.reconfigure(errors="backslashreplace")  # the terminal's encoding may lack a character

    try:
        yield
    finally:
        _flush()


def _unwritable() -> io.TextIOWrapper:
    return io.TextIOWrapper(io.FileIO(os.open(os.devnull, os.O_RDONLY), "w"), "utf-8")


class _WaitingWriter(io.BufferedWriter):
    """Waits while a non-blocking pipe is full. Making it blocking would affect the other processes that share it.

    Waiting in a subclass of FileIO would be shorter, but Ctrl-C in its `write` makes the buffer repeat the data.
    """

    def write(self, data: "ReadableBuffer", /) -> int:
        written = 0
        while True:
            try:
                return written + super().write(data)
            except BlockingIOError as error:
                written += error.characters_written
                data = memoryview(data).cast("B")[error.characters_written :]
                select.select([], [self], [])

    def flush(self) -> None:
        while True:
            try:
                return super().flush()
            except BlockingIOError:
                select.select([], [self], [])


def _writing_everything(stream: TextIO) -> TextIO:
    """Return a stream to the same file that writes all that it is given, or raises an error.

    With PYTHONUNBUFFERED, Python ignores a short write, as on a full disk. A buffer writes the rest.
    """
    is_original = stream in (sys.__stdout__, sys.__stderr__)
    if not (is_original and isinstance(stream, io.TextIOWrapper)):
        return stream
    if not isinstance(getattr(stream.buffer, "raw", stream.buffer), io.FileIO):  # such as the console of Windows
        return stream

    stream.flush()
    buffer = _WaitingWriter(io.FileIO(stream.fileno(), "w", closefd=False))
    by_line = stream.line_buffering or stream.write_through
    return io.TextIOWrapper(buffer, stream.encoding, stream.errors, line_buffering=by_line, write_through=True)


def _flush() -> None:
    try:
        sys.stdout.flush()
    except OSError:
        # Otherwise, Python tries again at exit, and prints a second error.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        raise
