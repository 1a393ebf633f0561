"""A command's standard output, which is either written completely or raises an error."""

import io
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def whole_output() -> Iterator[None]:
    """Raise OSError, at the latest when the block exits, unless all its output was written."""
    sys.stdout = sys.stdout or _unwritable()  # Python discards what is printed to a closed stream
    _buffer_lines()
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper) and (stream.errors == "strict" or stream.encoding == "ascii"):
            stream.reconfigure(errors="backslashreplace")  # the terminal's encoding may lack a character

    try:
        yield
    finally:
        _flush()


def _unwritable() -> io.TextIOWrapper:
    return io.TextIOWrapper(io.FileIO(os.open(os.devnull, os.O_RDONLY), "w"), "utf-8")


def _buffer_lines() -> None:
    """With PYTHONUNBUFFERED, Python ignores a short write, as on a full disk. A buffer writes the rest, or raises."""
    stream = sys.__stdout__
    if stream and sys.stdout is stream and isinstance(stream.buffer, io.FileIO):
        buffer = io.BufferedWriter(io.FileIO(stream.fileno(), "w", closefd=False))
        sys.stdout = io.TextIOWrapper(buffer, stream.encoding, stream.errors, line_buffering=True, write_through=True)


def _flush() -> None:
    try:
        sys.stdout.flush()
    except OSError:
        # Otherwise, Python tries again at exit, and prints a second error.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        raise
