"""Kill, pause and partition pods from a privileged pod on the same machine.

    python -m raftlab.clusters.kubernetes.privileged_faults

The first input line is empty, and the rest are calls (calls.py). Faults are cleared when the input closes, and also
after a timeout, because an abandoned connection can stay open for hours.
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

from raft_zmq.processes import PROC, running
from raftlab.clusters.calls import open_input, serve
from raftlab.clusters.linux import routes, sockets

NEW_NETWORK = 0x40000000  # CLONE_NEWNET in linux/sched.h
SANDBOX = "pause"  # the process that holds a pod's network namespace
MONITOR = "crio-conmon-"  # CRI-O can run its own processes in a pod's cgroup, but in the host's network


class PodMachine:
    """The methods that the lab calls remotely. `pod` is a pod's UID."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        # The undo function and timeout timer for each (fault, pod)
        self._active: dict[tuple[str, str], tuple[Callable[[], object], threading.Timer]] = {}

    def kill(self, pod: str) -> int:
        """Kill all processes in the pod's containers, and return the count."""
        return self._signal(pod, signal.SIGKILL)

    def pause(self, pod: str, timeout_s: float) -> int:
        """Suspend all processes in the pod's containers, and return the count."""
        self._begin("pause", pod, lambda: self._signal(pod, signal.SIGCONT), timeout_s)
        return self._signal(pod, signal.SIGSTOP)

    def cut(self, pod: str, allowed: Sequence[str], timeout_s: float) -> str:
        """Restrict the pod's traffic to these addresses and its gateway. Returns an error message, or "".

        The pod must have its own network namespace, not the host's.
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
        """The number of data packets that the pod has sent on its open connections, keyed by remote address."""
        if not (pid := _first(pod)):
            return {}
        network = os.open(f"/proc/{pid}/ns/net", os.O_RDONLY)
        try:
            return _inside(network, sockets.sent)
        finally:
            os.close(network)

    def end(self, fault: str, pod: str) -> bool:
        """Clear a fault. Returns whether it was still active."""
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
    """A pod's processes and their names, found by the pod's UID in their cgroup paths."""
    for process in running():
        folder = Path(PROC, str(process.pid))
        with contextlib.suppress(OSError):  # it has just exited
            groups = (folder / "cgroup").read_text(encoding="utf-8")
            if (pod in groups or pod.replace("-", "_") in groups) and MONITOR not in groups:
                yield process.pid, (folder / "comm").read_text(encoding="utf-8").strip()


def _first(pod: str) -> int:
    """A process in the pod's network namespace; 0 if there is none."""
    return next((pid for pid, _ in _processes(pod)), 0)


def _inside[T](network: int, act: Callable[[], T]) -> T:
    """Run the function in this network namespace. A dedicated thread enters it, so other threads are unaffected."""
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
    """Serve calls until the input closes."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # this also clears the faults
    _, calls = await open_input()
    machine = PodMachine()
    try:
        await serve(calls, machine)
    finally:
        machine.close()


if __name__ == "__main__":
    asyncio.run(main())
