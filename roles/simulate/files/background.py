"""Run a command in the background for as long as its owner lives, and print its output later.

    background.py start FILE OWNER_PID COMMAND…
    background.py wait FILE

Ansible runs each task in a session of its own, so Ctrl-C does not reach the command. FILE collects the output, and is
locked until the command has ended.
"""

import fcntl
import os
import signal
import subprocess
import sys
from pathlib import Path

POLL_S = 0.05


def start(path: Path, owner_pid: str, command: list[str]) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.unlink(missing_ok=True)  # an interrupted run's command may still write to that file
    with path.open("wb") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        supervisor = [sys.executable, __file__, "supervise", owner_pid, *command]
        subprocess.Popen(supervisor, stdin=subprocess.DEVNULL, stdout=file, stderr=file, start_new_session=True)


def supervise(owner_pid: int, command: list[str]) -> None:
    """When the command or the owner ends, kill this process group, which includes the command's workers."""
    process = subprocess.Popen(command)
    while _is_alive(owner_pid):
        try:
            process.wait(POLL_S)
            break
        except subprocess.TimeoutExpired:
            continue
    os.killpg(0, signal.SIGKILL)


def _is_alive(pid: int) -> bool:
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    return True


def wait(path: Path) -> None:
    with path.open("rb") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        sys.stdout.buffer.write(file.read())
    path.unlink()


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["start", path, owner_pid, *command]:
            start(Path(path), owner_pid, command)
        case ["supervise", owner_pid, *command]:
            supervise(int(owner_pid), command)
        case ["wait", path]:
            wait(Path(path))
        case _:
            sys.exit(__doc__)
