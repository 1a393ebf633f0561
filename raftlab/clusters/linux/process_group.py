"""Control a program and its descendants as a process group. The program must be started with `start_new_session`."""

import contextlib
import os
import signal
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any


def send_signal(process: subprocess.Popen[Any], name: signal.Signals = signal.SIGKILL) -> None:
    """Signal the whole group, if any process is still running."""
    with contextlib.suppress(ProcessLookupError, PermissionError):  # macOS raises PermissionError if all have exited
        os.killpg(process.pid, name)


def run(command: Sequence[str | Path], limit_s: float, **options: Any) -> tuple[str, int | None]:
    """Run a user's program and kill any leftovers. Returns its output and exit code, which is None on timeout."""
    with subprocess.Popen(
        command,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        start_new_session=True,
        **options,
    ) as process:
        try:
            output, _ = process.communicate(timeout=limit_s)
        except subprocess.TimeoutExpired:
            return "", None
        finally:
            send_signal(process)
    return output.decode(errors="replace").strip(), process.returncode
