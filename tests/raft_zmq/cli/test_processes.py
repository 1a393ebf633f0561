"""The list of processes is the same from /proc and, as on macOS, from `ps`."""

import os
import signal
import subprocess

import pytest

from raft_zmq import processes


@pytest.mark.parametrize("has_proc", [True, False])
def test_descendants_include_grandchildren_but_no_zombies(monkeypatch, tmp_path, has_proc):
    if not has_proc:
        monkeypatch.setattr(processes, "PROC", tmp_path)
    before = processes.descendants()
    script = ["sh", "-c", "sleep 60 & echo $!; wait"]

    with subprocess.Popen(["true"]) as zombie, subprocess.Popen(script, stdout=subprocess.PIPE) as child:
        os.waitid(os.P_PID, zombie.pid, os.WEXITED | os.WNOWAIT)
        grandchild = int(child.stdout.readline())
        found = processes.descendants() - before
        os.kill(grandchild, signal.SIGKILL)

    assert found == {child.pid, grandchild}
