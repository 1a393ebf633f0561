"""A command's standard output, which is either written completely or raises an error."""

import io
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TextIO

import click


@contextmanager
def whole_output() -> Iterator[None]:
    """Raise OSError, at the latest when the block exits, unless all its output was written."""
    stdout = sys.stdout
    if stdout is None:  # Python discards what is printed to a closed stream, so use one that fails
        sys.stdout = os.fdopen(os.open(os.devnull, os.O_RDONLY), "w", encoding="utf-8")
    elif isinstance(getattr(stdout, "buffer", None), io.FileIO) and sys.stdout is sys.__stdout__:
        # With PYTHONUNBUFFERED, Python ignores a short write, as on a full disk. A line buffer writes the rest.
        sys.stdout = os.fdopen(stdout.fileno(), "w", 1, stdout.encoding, stdout.errors, closefd=False)
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper) and (stream.errors == "strict" or stream.encoding == "ascii"):
            stream.reconfigure(errors="backslashreplace")  # the terminal's encoding may lack a character

    output = sys.stdout  # after a broken pipe, click wraps it in a stream that hides the error
    try:
        yield
    except click.Abort, KeyboardInterrupt:
        _discard()  # the reader may have stalled
        raise
    finally:
        _flush(output)


def _flush(output: TextIO) -> None:
    try:
        output.flush()
    except OSError, KeyboardInterrupt:
        _discard()
        raise


def _discard() -> None:
    """Drop the buffered output, which Python would otherwise try to write again at exit."""
    if isinstance(sys.stdout.buffer, io.BufferedWriter):  # not a stream in memory
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
