"""The parent process of the command of `raftctl lock`. It stops the command even if raftctl is killed or paused.

raftctl writes one line per update to a pipe: the time until which the lock is guaranteed, and a signal that it has
received (0: none). The supervisor writes the result to a second pipe: an exit code, LOST, or why the command did not
start. It runs as a script with only the standard library, so that it starts quickly.
"""

import ctypes
import math
import os
import select
import signal
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

LOST = "lost"
CHECK_S = 0.05  # polling interval
CLEANUP_S = 3.0  # how long the rest of a signaled command may continue, under the lock, after its first process exits

_SET_PARENT_DEATH_SIGNAL, _SET_CHILD_SUBREAPER = 1, 36  # see prctl(2)
_FROM_KEYBOARD = (signal.SIGINT, signal.SIGQUIT)
# The clock of raft_zmq/monotonic.py, which this script cannot import. It also runs while the machine is suspended.
_CLOCK = time.CLOCK_BOOTTIME if hasattr(time, "CLOCK_BOOTTIME") else time.CLOCK_MONOTONIC_RAW


def handle_signals(handler: Callable[[int], object]) -> None:
    """Handle the signals that would end this process. Those that it was told to ignore, as by nohup, stay ignored."""
    optional = (signal.SIGHUP, signal.SIGQUIT, signal.SIGUSR1, signal.SIGUSR2, signal.SIGALRM)
    for number in (signal.SIGTERM, signal.SIGINT, *optional):
        if number not in optional or signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda number, _: handler(number))


def adopt_orphans() -> None:
    """Keep a process among the descendants after its parent has exited."""
    _prctl(_SET_CHILD_SUBREAPER, 1)


def descendants() -> set[int]:
    """Return the running processes below this one. Without /proc, none are found."""
    children, zombies = defaultdict(list), set()
    for directory in Path("/proc").glob("[0-9]*"):
        with suppress(OSError, ValueError):  # it has just exited
            state, parent = (directory / "stat").read_bytes().rpartition(b")")[2].split()[:2]
            children[int(parent)].append(int(directory.name))
            if state == b"Z":
                zombies.add(int(directory.name))
    found = children.pop(os.getpid(), [])
    for process_id in found:
        found.extend(children.pop(process_id, []))
    return set(found) - zombies


def kill_all(find: Callable[[], set[int]]) -> None:
    """Send SIGKILL to the processes that `find` returns.

    This repeats until none is left, because a process may fork just before it is killed.
    """
    while sum(_send(target, signal.SIGKILL) for target in find()):
        time.sleep(CHECK_S / 10)


def _now_s() -> float:
    return time.clock_gettime(_CLOCK)


def _send(target: int, number: int) -> bool:
    try:
        os.kill(target, number)
    except (ProcessLookupError, PermissionError):
        return False
    return True


def _prctl(option: int, value: int) -> None:
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(option, value, 0, 0, 0)


class _Supervisor:
    """Runs a command, forwards signals to it, and stops it when the lock is no longer held.

    `group` is the process group of raftctl if the command needs its terminal, and otherwise 0 for a new group.
    """

    def __init__(self, updates: int, group: int, grace_s: float) -> None:
        self._updates, self._group, self._grace_s = updates, group, grace_s
        self._held_until_s = 0.0
        self._signals: list[int] = []  # not yet forwarded
        self._is_signaled = False

    def run(self, command: list[str]) -> str:
        handle_signals(self._signals.append)
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)  # if it is ignored, exit codes are lost
        adopt_orphans()
        if not self._is_held(None):
            return LOST
        try:
            self._process = subprocess.Popen(
                command,
                close_fds=False,
                process_group=self._group,
                preexec_fn=lambda: _prctl(_SET_PARENT_DEATH_SIGNAL, signal.SIGKILL),
            )
        except OSError as error:
            return str(error.strerror)
        self._target = self._process.pid if self._group else -self._process.pid
        self._wait_while(lambda: self._exit_code() is None, math.inf)
        exit_code = self._exit_code()
        if exit_code is None or exit_code < 0 or self._is_signaled:
            self._wait_while(self._remaining, 0.0 if exit_code is None else CLEANUP_S)
            self._terminate()

        if exit_code is None:
            return LOST
        return str(128 - exit_code if exit_code < 0 else exit_code)

    def _wait_while(self, condition: Callable[[], object], timeout_s: float) -> None:
        """Forward signals, for no longer than the lock is held."""
        until_s = _now_s() + timeout_s
        while condition() and (now_s := _now_s()) < until_s:
            if not self._is_held(max(0.0, min(CHECK_S, self._held_until_s - now_s))):
                return
            while self._signals:
                self._is_signaled, number = True, self._signals.pop(0)
                if not (self._group and number in _FROM_KEYBOARD):  # the terminal sends those to the command itself
                    _send(self._target, number)

    def _is_held(self, wait_s: float | None) -> bool:
        if select.select([self._updates], [], [], wait_s)[0]:
            lines = os.read(self._updates, 1 << 20).splitlines()  # more than a pipe holds, so no line is cut
            self._held_until_s = float(lines[-1].split()[0]) if lines else 0.0  # at the end of the pipe, raftctl died
            self._signals.extend(filter(None, (int(line.split()[1]) for line in lines)))
        return _now_s() < self._held_until_s

    def _exit_code(self) -> int | None:
        """Return the command's exit code, or None while it runs. Also reap the adopted orphans."""
        with suppress(ChildProcessError):
            while (ended := os.waitpid(-1, os.WNOHANG))[0]:
                if ended[0] == self._process.pid:
                    self._process.returncode = os.waitstatus_to_exitcode(ended[1])
        return self._process.returncode

    def _remaining(self) -> set[int]:
        self._exit_code()
        return descendants() or ({self._target} if _send(self._target, 0) else set())

    def _terminate(self) -> None:
        until_s = _now_s() + self._grace_s
        for target in self._remaining():
            _send(target, signal.SIGTERM)
        while self._remaining() and _now_s() < until_s:
            time.sleep(CHECK_S / 10)
        kill_all(self._remaining)


def _main(updates: str, results: str, group: str, grace_s: str, *command: str) -> None:
    for pipe in (updates, results):
        os.set_inheritable(int(pipe), False)

    result = _Supervisor(int(updates), int(group), float(grace_s)).run(list(command))
    with suppress(BrokenPipeError):
        os.write(int(results), result.encode())


if __name__ == "__main__":
    _main(*sys.argv[1:])
