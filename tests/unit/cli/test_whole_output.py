"""A command exits with 0 only if all its output was written, whether or not Python buffers it."""

import os
import subprocess
import sys

import pytest

from tests.waiting import TIMEOUT_S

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
