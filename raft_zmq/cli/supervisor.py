"""The parent process of the command of `raftctl lock`. It stops the command even if raftctl is killed or paused.

raftctl writes one line per update to a pipe: the time until which the lock is guaranteed, and a signal that it has
received (0: none). The supervisor writes the result to a second pipe: an exit code, LOST, or why the command did not
start. It runs with only the standard library, so that it starts quickly.
"""

import math
import os
import select
import signal
import subprocess
from collections.abc import Callable
from contextlib import suppress
from operator import not_

from raft_zmq.monotonic import monotonic_s
from raft_zmq.processes import adopt_orphans, descendants, send, signal_at_parent_death
from raft_zmq.waiting import wait

LOST = "lost"
CHECK_S = 0.05  # polling interval
CLEANUP_S = 3.0  # how long the rest of a signaled command may continue, under the lock, after its first process exits

FROM_KEYBOARD = (signal.SIGINT, signal.SIGQUIT)


def handle_signals(handler: Callable[[int], object]) -> None:
    """Handle the signals that would end this process. Those that it was told to ignore, as by nohup, stay ignored."""
    optional = (signal.SIGHUP, signal.SIGQUIT, signal.SIGUSR1, signal.SIGUSR2, signal.SIGALRM)
    for number in (signal.SIGTERM, signal.SIGINT, *optional):
        if number not in optional or signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda number, _: handler(number))


def kill_all(find: Callable[[], set[int]]) -> None:
    """Send SIGKILL to the processes that `find` returns.

    This repeats until none is left, because a process may fork just before it is killed.
    """
    wait(lambda: send(find(), signal.SIGKILL), math.inf, CHECK_S / 10, until=not_)


def _wakeups_by_signals() -> int:
    """Return a pipe that each handled signal makes readable."""
    wakeups, written = os.pipe()
    os.set_blocking(written, False)
    signal.set_wakeup_fd(written, warn_on_full_buffer=False)
    return wakeups


class _Supervisor:
    """Runs a command, forwards signals to it, and stops it when the lock is no longer held.

    `group` is the process group of raftctl if the command needs its terminal, and otherwise 0 for a new group.
    """

    def __init__(self, updates: int, group: int, grace_s: float) -> None:
        self._updates, self._group, self._grace_s = updates, group, grace_s
        self._wakeups = _wakeups_by_signals()
        self._held_until_s = 0.0
        self._signals: list[int] = []  # not yet forwarded
        self._is_signaled = False
        self._cut_short_code = 0
        self._own_group: set[int] = set()  # as a target for signals, while the command's group has members

    def run(self, command: list[str]) -> str:
        handle_signals(self._signals.append)
        signal.signal(signal.SIGCHLD, lambda *_: None)  # ends a wait; if it is ignored, exit codes are lost
        adopt_orphans()
        select.select([self._updates], [], [])
        if not self._is_held(0.0):
            return LOST
        try:
            self._process = subprocess.Popen(
                command,
                close_fds=False,
                process_group=self._group,
                preexec_fn=lambda: signal_at_parent_death(signal.SIGKILL),
            )
        except OSError as error:
            return str(error.strerror)
        self._own_group = set() if self._group else {-self._process.pid}
        return self._supervise()

    def _supervise(self) -> str:
        """Wait until all processes of the command have ended, and return its result."""
        self._wait_while(lambda: self._is_running() and not self._is_interrupted(), math.inf)
        if not self._is_running():
            return str(self._exit_code())

        result = LOST
        if self._is_interrupted():
            self._wait_while(self._is_running, CLEANUP_S)
            result = str(self._exit_code())
        self._terminate()
        return result

    def _is_interrupted(self) -> bool:
        """Whether the first process has exited, and there was a signal. The others then have only a short time left."""
        code = self._process.returncode
        return code is not None and (code < 0 or self._is_signaled)

    def _exit_code(self) -> int:
        """The first process's exit code, as a shell reports it, unless a signal has cut short its background jobs."""
        code = self._process.returncode
        return 128 - code if code < 0 else code or self._cut_short_code

    def _wait_while(self, condition: Callable[[], object], timeout_s: float) -> None:
        """Forward signals, for no longer than the lock is held."""
        until_s = monotonic_s() + timeout_s
        while condition() and (now_s := monotonic_s()) < until_s:
            if not self._is_held(max(0.0, min(CHECK_S, self._held_until_s - now_s))):
                return
            while self._signals:
                self._forward(self._signals.pop(0))

    def _forward(self, number: int) -> None:
        self._is_signaled = True
        targets = self._own_group or {self._process.pid}
        if self._process.returncode is not None:  # only background jobs are left
            self._cut_short_code = 128 + number
            targets = self._remaining()
        if not (self._group and number in FROM_KEYBOARD):  # the terminal sends those to the command itself
            send(targets, number)

    def _is_held(self, wait_s: float) -> bool:
        readable = select.select([self._updates, self._wakeups], [], [], wait_s)[0]
        if self._wakeups in readable:
            os.read(self._wakeups, 1 << 20)
        if self._updates in readable:
            lines = os.read(self._updates, 1 << 20).splitlines()  # more than a pipe holds, so no line is cut
            self._held_until_s = float(lines[-1].split()[0]) if lines else 0.0  # at the end of the pipe, raftctl died
            self._signals.extend(filter(None, (int(line.split()[1]) for line in lines)))
        return monotonic_s() < self._held_until_s

    def _is_running(self) -> bool:
        """Reap the processes that have exited, and return whether any is left. This is cheaper than listing them."""
        has_children = False
        with suppress(ChildProcessError):
            while (ended := os.waitpid(-1, os.WNOHANG))[0]:
                if ended[0] == self._process.pid and self._process.returncode is None:
                    self._process.returncode = os.waitstatus_to_exitcode(ended[1])
            has_children = True
        self._own_group = send(self._own_group, 0)  # on macOS, only the group shows the orphans
        return has_children or bool(self._own_group)

    def _remaining(self) -> set[int]:
        return (descendants() or self._own_group) if self._is_running() else set()

    def _terminate(self) -> None:
        send(self._remaining(), signal.SIGTERM)
        wait(self._is_running, self._grace_s, CHECK_S / 10, until=not_)
        kill_all(self._remaining)


def main(updates: str, results: str, group: str, grace_s: str, *command: str) -> None:
    for pipe in (updates, results):
        os.set_inheritable(int(pipe), False)

    result = _Supervisor(int(updates), int(group), float(grace_s)).run(list(command))
    with suppress(BrokenPipeError):
        os.write(int(results), result.encode())
