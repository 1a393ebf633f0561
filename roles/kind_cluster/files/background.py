"""Run a command in the background, and wait for it later. Ansible's `async` fails if Python's path has a space.

    background.py start LOG COMMAND…
    background.py wait LOG

The command holds a lock on LOG until it exits, so a later run can also wait for a command left by an interrupted run.
"""

import fcntl
import subprocess
import sys
from pathlib import Path

SUCCESS = "exit code 0"


def start(log: Path, command: list[str]) -> None:
    """Start the command and return immediately."""
    with log.open("wb") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        shell = ["sh", "-c", '"$@"; printf "\\nexit code $?"', "sh", *command]
        subprocess.Popen(shell, stdin=subprocess.DEVNULL, stdout=file, stderr=file, start_new_session=True)


def wait(log: Path) -> None:
    """Wait for the command and delete its log. If it failed, exit with its output."""
    with log.open(encoding="utf-8", errors="replace") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        output = file.read()
    log.unlink()
    if not output.endswith(SUCCESS):
        sys.exit(output)


if __name__ == "__main__":
    if sys.argv[1] == "start":
        start(Path(sys.argv[2]), sys.argv[3:])
    else:
        wait(Path(sys.argv[2]))
