"""Injects faults into pods from a privileged pod on the same machine: kills, pauses and partitions them.

    python -m raftlab.remote.machine

The first line of the input has no settings, the others are calls (calls.py). Each fault ends with the input, and
also after its timeout, because a connection that nobody closes can stay open for hours.
"""

import asyncio
import contextlib
import ctypes
import os
import signal
import sys
import threading
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import TypeVar

from raftlab.remote import routes, sockets
from raftlab.remote.calls import open_input, serve

NEW_NETWORK = 0x40000000  # CLONE_NEWNET in linux/sched.h
SANDBOX = "pause"  # the process that keeps the network of a pod
MONITOR = "crio-conmon-"  # CRI-O can run its own processes in the control group of a pod, but in the machine's network

T = TypeVar("T")


class Machine:
    """The calls of the lab. `pod` is the UID of a pod."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        # What ends a fault, and the timer that does it at last, by the name of the fault and the pod
        self._active: dict[tuple[str, str], tuple[Callable[[], object], threading.Timer]] = {}

    def kill(self, pod: str) -> int:
        """Kill all processes of the containers. Returns their number."""
        return self._signal(pod, signal.SIGKILL)

    def pause(self, pod: str, timeout_s: float) -> int:
        """Suspend all processes of the containers. Returns their number."""
        self._begin("pause", pod, lambda: self._signal(pod, signal.SIGCONT), timeout_s)
        return self._signal(pod, signal.SIGSTOP)

    def cut(self, pod: str, allowed: Sequence[str], timeout_s: float) -> str:
        """Let packets of the pod reach only these addresses, and its gateway. Returns what is wrong, or "".

        The pod must have a network of its own, and not that of its machine.
        """
        pid = _first(pod)
        if not pid:
            return "the pod has no running process"
        network = os.open(f"/proc/{pid}/ns/net", os.O_RDONLY)
        try:
            before = _inside(network, lambda: routes.cut([*allowed, *routes.gateways(pid)]))
        except OSError as error:
            os.close(network)
            return f"the kernel rejected the routing rules: {error.strerror}"

        def heal() -> None:
            _inside(network, lambda: routes.heal(before))
            os.close(network)

        self._begin("cut", pod, heal, timeout_s)
        return ""

    def sent(self, pod: str) -> dict[str, int]:
        """How many packets with data the pod has sent, by the address at the other end of its open connections."""
        if not (pid := _first(pod)):
            return {}
        network = os.open(f"/proc/{pid}/ns/net", os.O_RDONLY)
        try:
            return _inside(network, sockets.sent)
        finally:
            os.close(network)

    def end(self, fault: str, pod: str) -> bool:
        """End a fault. Returns whether it still acted."""
        with self._lock:
            undo, timer = self._active.pop((fault, pod), (None, None))
            if undo and timer:
                timer.cancel()
                undo()
            return undo is not None

    def _begin(self, fault: str, pod: str, undo: Callable[[], object], timeout_s: float) -> None:
        timer = threading.Timer(timeout_s, self.end, (fault, pod))
        timer.daemon = True
        self._active[fault, pod] = undo, timer
        timer.start()

    def close(self) -> None:
        for fault, pod in [*self._active]:
            self.end(fault, pod)

    def _signal(self, pod: str, number: signal.Signals) -> int:
        count = 0
        for pid, name in _processes(pod):
            if name != SANDBOX:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, number)
                    count += 1
        return count


def _processes(pod: str) -> Iterator[tuple[int, str]]:
    """The processes of a pod with their names. The paths of their control groups contain its UID."""
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # it has just exited
            groups = (folder / "cgroup").read_text(encoding="utf-8")
            if (pod in groups or pod.replace("-", "_") in groups) and MONITOR not in groups:
                yield int(folder.name), (folder / "comm").read_text(encoding="utf-8").strip()


def _first(pod: str) -> int:
    """A process in the network of the pod; 0 if there is none."""
    return next((pid for pid, _ in _processes(pod)), 0)


def _inside(network: int, act: Callable[[], T]) -> T:
    """Act in this network namespace. Only a thread of its own enters it."""
    results: list[T] = []
    errors: list[OSError] = []

    def run() -> None:
        try:
            if ctypes.CDLL(None, use_errno=True).setns(network, NEW_NETWORK):
                raise OSError(ctypes.get_errno(), "setns")
            results.append(act())
        except OSError as error:
            errors.append(error)

    thread = threading.Thread(target=run)
    thread.start()
    thread.join()
    if errors:
        raise errors[0]
    return results[0]


async def main() -> None:
    """Execute calls until the input ends."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # this ends the faults too
    _, calls = await open_input()
    machine = Machine()
    try:
        await serve(calls, machine)
    finally:
        machine.close()


if __name__ == "__main__":
    asyncio.run(main())
