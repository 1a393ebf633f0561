"""End a program with all that it has started."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from raftlab.clusters.linux.process_group import run, send_signal
from tests.support.waiting import TIMEOUT_S, wait_until

LEAVES_CHILD = "sleep 600 >/dev/null 2>&1 & echo $!; exit 3"


def runs(pid):
    """Whether the process exists, and not only its entry for a parent that has not waited for it."""
    try:
        return ") Z " not in Path(f"/proc/{pid}/stat").read_text(encoding="utf-8")
    except FileNotFoundError, ProcessLookupError:
        return False


@pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")
def test_nothing_is_left_behind():
    output, code = run(["sh", "-c", LEAVES_CHILD], TIMEOUT_S)
    assert code == 3
    wait_until(lambda: not runs(int(output)))


def test_late_program_has_no_exit_code():
    assert run(["sleep", "60"], 0.1) == ("", None)


@pytest.mark.parametrize("error", [ProcessLookupError, PermissionError])  # of Linux and of macOS
def test_ended_program_gets_no_signal(error, monkeypatch):
    def fail(_group, _name):
        raise error

    monkeypatch.setattr(os, "killpg", fail)
    process = subprocess.Popen(["true"], start_new_session=True)
    process.wait()
    send_signal(process, signal.SIGTERM)
