"""A command exits with 0 only if all its output was written, whether or not Python buffers it."""

import os
import select
import signal
import subprocess
import sys

import pytest

from tests.support.waiting import TIMEOUT_S, wait_until

ROOM_BYTES = 100
# A limit on the file size causes a short write, like a full disk.
# The code is compiled first: if exec of a string is interrupted, Python kills itself with SIGINT at exit.
PROGRAM = f"""
import click, os, resource, signal, sys
from raft_zmq.client import command_line
resource.setrlimit(resource.RLIMIT_FSIZE, ({ROOM_BYTES}, {ROOM_BYTES}))
signal.signal(signal.SIGINT, signal.default_int_handler)
command = click.Command("it", callback=lambda: exec(compile(sys.argv[1], "it", "exec")))
command_line.run(command_line.CommandGroup(commands=[command]), "write", ["it"])
"""


def run(code, output, unbuffered):
    return subprocess.run(
        [sys.executable, "-B", "-c", PROGRAM, code],
        env=os.environ | {"PYTHONUNBUFFERED": unbuffered},
        stdout=output,
        stderr=subprocess.PIPE,
        text=True,
        timeout=TIMEOUT_S,
    )


@pytest.fixture
def file(tmp_path):
    with (tmp_path / "output").open("wb") as opened:
        yield opened


@pytest.mark.parametrize("unbuffered", ["", "1"])
@pytest.mark.parametrize(
    "code", ["click.echo('x' * 200)", "sys.stdout.buffer.write(bytes(200))", "print(end='x' * 200); sys.exit(0)"]
)
def test_output_that_does_not_fit_is_one_error(code, unbuffered, file):
    done = run(code, file, unbuffered)

    assert done.returncode == 2
    assert done.stderr.startswith("write: Cannot write a file: file too large.")
    assert done.stderr.count("\n") == 1


def test_unbuffered_line_is_written_at_once(file, tmp_path):
    done = run("print('change'); os._exit(0)", file, unbuffered="1")

    assert (done.returncode, (tmp_path / "output").read_text()) == (0, "change\n")


@pytest.mark.parametrize(("code", "exit_code"), [("click.echo('x')", 2), ("pass", 0)])
def test_closed_output_fails_only_a_command_that_prints(code, exit_code):
    command = ["sh", "-c", '"$@" >&-', "sh", sys.executable, "-B", "-c", PROGRAM, code]

    assert subprocess.run(command, capture_output=True, timeout=TIMEOUT_S).returncode == exit_code


@pytest.mark.parametrize("unbuffered", ["", "1"])
def test_reader_that_has_left_causes_no_message(unbuffered):
    reading, writing = os.pipe()
    os.close(reading)
    with os.fdopen(writing, "wb") as pipe:
        done = run("print('x')", pipe, unbuffered)

    assert (done.returncode, done.stderr) == (1, "")


LARGE_OUTPUTS = ["click.echo(bytes(1 << 20))", "print(end='x' * (1 << 20))", "while True: click.echo('x' * 5000)"]


@pytest.fixture
def unread_pipe():
    reading, writing = os.pipe()
    yield writing
    os.close(reading)
    os.close(writing)


@pytest.mark.parametrize("unbuffered", ["", "1"])
@pytest.mark.parametrize("code", LARGE_OUTPUTS)
def test_full_non_blocking_pipe_is_one_error(code, unbuffered, unread_pipe):
    os.set_blocking(unread_pipe, False)

    done = run(code, unread_pipe, unbuffered)

    assert (done.returncode, done.stderr.count("\n")) == (2, 1)
    assert "non-blocking pipe" in done.stderr


@pytest.mark.parametrize("code", LARGE_OUTPUTS)
def test_one_interrupt_ends_a_command_whose_reader_has_stalled(code, unread_pipe):
    command = [sys.executable, "-B", "-c", PROGRAM, code]
    process = subprocess.Popen(command, stdout=unread_pipe, stderr=unread_pipe)
    wait_until(lambda: not select.select([], [unread_pipe], [], 0)[1], "the pipe to be full")

    process.send_signal(signal.SIGINT)

    assert process.wait(TIMEOUT_S) == 130
