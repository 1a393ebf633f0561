"""A command exits with 0 only if all its output was written, whether or not Python buffers it."""

import os
import select
import signal
import subprocess
import sys
from contextlib import suppress

import pytest

from tests.waiting import TIMEOUT_S, wait_until

ROOM_BYTES = 100
# A limit on the file size causes a short write, like a full disk.
PROGRAM = f"""
import click, os, resource, sys
from raft_zmq.client import command_line
resource.setrlimit(resource.RLIMIT_FSIZE, ({ROOM_BYTES}, {ROOM_BYTES}))
command_line.run(click.Command("write", callback=lambda: exec(sys.argv[1])), "write", [])
"""


def run(code, file, unbuffered):
    with file.open("wb") as output:
        return subprocess.run(
            [sys.executable, "-B", "-c", PROGRAM, code],
            env=os.environ | {"PYTHONUNBUFFERED": unbuffered},
            stdout=output,
            stderr=subprocess.PIPE,
            text=True,
            timeout=TIMEOUT_S,
        )


@pytest.mark.parametrize("unbuffered", ["", "1"])
@pytest.mark.parametrize(
    "code", ["click.echo('x' * 200)", "sys.stdout.buffer.write(bytes(200))", "print(end='x' * 200); sys.exit(0)"]
)
def test_output_that_does_not_fit_is_one_error(code, unbuffered, tmp_path):
    done = run(code, tmp_path / "output", unbuffered)

    assert done.returncode == 2
    assert done.stderr.startswith("write: Cannot write a file: file too large.")
    assert done.stderr.count("\n") == 1


def test_unbuffered_line_is_written_at_once(tmp_path):
    done = run("print('change'); os._exit(0)", tmp_path / "output", unbuffered="1")

    assert (done.returncode, (tmp_path / "output").read_text()) == (0, "change\n")


@pytest.mark.parametrize(("code", "exit_code"), [("click.echo('x')", 2), ("pass", 0)])
def test_closed_output_fails_only_a_command_that_prints(code, exit_code):
    command = ["sh", "-c", '"$@" >&-', "sh", sys.executable, "-B", "-c", PROGRAM, code]

    assert subprocess.run(command, capture_output=True, timeout=TIMEOUT_S).returncode == exit_code


def full_pipe():
    """Return both ends of a full, non-blocking pipe, and how many bytes it holds."""
    reading, writing = os.pipe()
    os.set_blocking(writing, False)
    held = 0
    with suppress(BlockingIOError):
        while True:
            held += os.write(writing, bytes(4096))
    return reading, writing, held


@pytest.mark.parametrize(
    ("stream", "code", "unbuffered"),
    [
        ("stdout", "click.echo(b'x' * SIZE, nl=False)", ""),
        ("stdout", "print(end='x' * SIZE)", "1"),
        ("stderr", "click.echo('x' * SIZE, nl=False, err=True)", ""),
    ],
)
def test_full_non_blocking_pipe_is_waited_for(stream, code, unbuffered):
    size = 1 << 20  # many times the pipe's capacity
    reading, writing, held = full_pipe()
    command = [sys.executable, "-B", "-c", PROGRAM, code.replace("SIZE", str(size))]

    with subprocess.Popen(command, env=os.environ | {"PYTHONUNBUFFERED": unbuffered}, **{stream: writing}) as process:
        os.close(writing)
        output = b"".join(iter(lambda: os.read(reading, 512), b""))  # slower than the writer
        os.close(reading)

    assert (process.returncode, len(output) - held) == (0, size)


def test_interrupted_write_is_not_repeated():
    size = 6000  # fits into Python's buffer, but not into the page that the pipe has free
    reading, writing, _ = full_pipe()
    os.set_blocking(writing, True)
    os.read(reading, 4096)
    code = f"import signal; signal.signal(signal.SIGINT, signal.default_int_handler); click.echo('x' * {size})"

    with subprocess.Popen([sys.executable, "-B", "-c", PROGRAM, code], stdout=writing) as process:
        wait_until(lambda: not select.select([], [writing], [], 0)[1], "the pipe to be full")
        process.send_signal(signal.SIGINT)
        os.close(writing)
        with os.fdopen(reading, "rb") as pipe:
            output = pipe.read()

    assert output.count(b"x") == size
