"""The programs that the lab needs besides Python: docker, go, helm and kubectl."""

import os
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from raft_zmq.errors import SettingsError

_CAPTURE_S = 60.0
BUILD_LINES_MAX = 40


def run(command: Sequence[str], **options: Any) -> subprocess.CompletedProcess[str]:
    """Run a program and capture its output. Raises SettingsError if it is not installed."""
    try:
        return subprocess.run(command, capture_output=True, text=True, **options)
    except FileNotFoundError:
        raise SettingsError(f"{command[0]} is not on PATH. {_how_to_get(command[0])}") from None


def _how_to_get(program: str) -> str:
    environment = Path(sys.executable).parent
    if (environment / program).exists():
        return f"It is in {environment}, so add that directory to PATH."
    return "Install it."


def capture(command: Sequence[str], timeout_s: float = _CAPTURE_S) -> tuple[str, str]:
    """Return a command's output, and its error message if it failed."""
    try:
        done = run(command, timeout=timeout_s, encoding="utf-8", errors="replace")
    except subprocess.TimeoutExpired:
        return "", f"no response within {timeout_s:g} s"
    if done.returncode:
        return done.stdout, done.stderr.strip() or f"exit code {done.returncode}"
    return done.stdout, ""


def end_of_build_log(lines: Sequence[str]) -> str:
    """Return the last lines of a build's output, with a note if some were left out.

    A failed build's error follows its progress, which can be thousands of lines long.
    """
    if len(lines) > BUILD_LINES_MAX:
        lines = [f"(the last {BUILD_LINES_MAX} of {len(lines)} lines)", *lines[-BUILD_LINES_MAX:]]
    return "\n".join(lines)


def environment() -> dict[str, str]:
    """The environment for the user's programs, with Python's output buffering disabled."""
    return {"PYTHONUNBUFFERED": "1", **os.environ}
