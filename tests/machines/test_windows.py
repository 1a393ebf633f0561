"""On Windows, each command and the library point to WSL."""

import subprocess
import sys

import pytest

LIKE_WINDOWS = """
# These select their code by platform, so they are imported first.
import asyncio, concurrent.futures.process, ctypes, multiprocessing.pool, shutil, signal, sys, uuid, click, zmq
sys.platform = "win32"
sys.modules.update(fcntl=None, resource=None)
del signal.SIGKILL
"""


def run(code, *command):
    arguments = [sys.executable, "-c", LIKE_WINDOWS + code, *command, "--help"]
    return subprocess.run(arguments, capture_output=True, text=True)


@pytest.mark.parametrize(
    ("module", "command"), [("raftlab.cli", ["experiment"]), ("raft_zmq.cli.ctl", []), ("raft_zmq.cli.node", [])]
)
def test_command_prints_one_line(module, command):
    done = run(f"from {module} import main; main()", *command)

    (line,) = done.stderr.splitlines()
    assert "use WSL" in line
    assert done.returncode == 2


def test_import_error_of_the_library_names_wsl():
    assert "use WSL" in run("from raft_zmq import RaftClient").stderr.splitlines()[-1]
