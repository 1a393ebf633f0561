"""A signal handler does not outlive the test that sets it (tests/conftest.py)."""

import os
import subprocess
import sys
from pathlib import Path

TESTS = """
import signal

def test_that_sets_a_handler():
    signal.signal(signal.SIGTERM, signal.default_int_handler)

def test_that_follows():
    assert signal.getsignal(signal.SIGTERM) == signal.SIG_DFL
"""


def test_later_tests_can_be_terminated(tmp_path):
    (tmp_path / "conftest.py").write_text((Path(__file__).parents[2] / "conftest.py").read_text())
    (tmp_path / "test_it.py").write_text(TESTS)

    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", "."],
        cwd=tmp_path,
        env={**os.environ, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
        capture_output=True,
        text=True,
    )

    assert "2 passed" in done.stdout, done.stdout
