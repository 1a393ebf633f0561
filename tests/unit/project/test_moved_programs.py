"""`python -m` finds a program under the name that it had in a release."""

import subprocess
import sys

import pytest


@pytest.mark.parametrize(
    ("old", "arguments", "printed"),
    [
        ("raftlab.foreign.clients", [], "clients/workload.py"),  # it is now a package; the program fails without input
        ("raftlab.experiments._check_server", ["missing.yaml"], "missing.yaml"),
    ],
)
def test_program_runs_under_its_old_name(old, arguments, printed):
    command = [sys.executable, "-m", old, *arguments]
    done = subprocess.run(command, input="", capture_output=True, text=True, timeout=60)

    assert f"{old} is deprecated" in done.stderr
    assert printed in done.stdout + done.stderr
