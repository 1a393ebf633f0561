"""The programs that the lab needs besides Python: docker, go, helm and kubectl."""

import subprocess
from collections.abc import Sequence
from typing import Any

from raft_zmq.errors import SettingsError


def run(command: Sequence[str], **options: Any) -> "subprocess.CompletedProcess[str]":
    """Run a program and capture its output. Raises SettingsError if it is not installed."""
    try:
        return subprocess.run(command, capture_output=True, text=True, **options)
    except FileNotFoundError:
        raise SettingsError(
            f"{command[0]} is not on PATH. Install it, or run `source .venv/bin/activate` if `make lab` already "
            "installed it."
        ) from None
