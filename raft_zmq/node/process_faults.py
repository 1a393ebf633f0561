"""Re-execute the node in place, and inject faults that kill or pause the whole process.

Inside a container, nothing can kill or suspend PID 1, so the node does it to itself: it re-executes its own command,
and the new program waits for the fault to expire. As with a real kill, the old program closes and flushes nothing.
"""

import atexit
import ctypes
import os
import signal
import sys
import threading
import time
from collections.abc import Callable
from typing import NoReturn, assert_never, cast

from raft_zmq.errors import SettingsError
from raft_zmq.wire.client_messages import PROCESS_FAULT_DELAY_S, InjectFault, ProcessFault

RESPONSE_S = PROCESS_FAULT_DELAY_S  # time to respond to the client that injected the fault
START_AT = "NODE_START_AT_S"  # environment variable: when the new program starts, on the monotonic clock
LOST_BYTES = "NODE_LOST_BYTES"  # environment variable: bytes lost in an injected power failure


def inject(fault: InjectFault, discard_data: Callable[[], None], lose_unsynced: Callable[[], int]) -> None:
    """Start the fault after the node has responded to the client. Raises SettingsError outside the main thread."""
    if threading.current_thread() is not threading.main_thread():
        raise SettingsError(f"fault: {fault.kind} requires a node that runs in its own process.")
    end_s = time.monotonic() + fault.duration_s
    signal.signal(signal.SIGALRM, lambda *_: _carry_out(fault, end_s, discard_data, lose_unsynced))
    signal.setitimer(signal.ITIMER_REAL, RESPONSE_S)


def wait_for_start() -> None:
    """Wait until the fault that killed the previous program, if any, has expired."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    time.sleep(max(0.0, float(os.environ.pop(START_AT, 0)) - time.monotonic()))


def lost_bytes() -> int:
    """Return the unsynced bytes lost in an injected power failure before this start, or -1 if there was none."""
    return int(os.environ.pop(LOST_BYTES, -1))


def _carry_out(
    fault: InjectFault, end_s: float, discard_data: Callable[[], None], lose_unsynced: Callable[[], int]
) -> None:
    """Pause, restart or kill this process, and lose data if the fault requires it.

    A kill without a duration makes the process exit, which also stops its container.
    """
    match kind := cast(ProcessFault, fault.kind):  # Faults.inject has checked it
        case "pause":
            # PyDLL holds the GIL, so all threads block. A signal such as SIGTERM ends the pause.
            ctypes.PyDLL(None).poll(None, 0, round(fault.duration_s * 1000))
        case "restart":
            atexit.register(start_again, end_s)
            stop = signal.signal(signal.SIGTERM, lambda *_: atexit.unregister(start_again))
            assert callable(stop)
            stop(signal.SIGTERM, None)
        case "kill" | "lose_disk" | "power_failure":
            if fault.kind == "lose_disk":
                discard_data()
            lost = {LOST_BYTES: str(lose_unsynced())} if fault.kind == "power_failure" else {}
            if fault.duration_s:
                start_again(end_s, **lost)
            os._exit(128 + signal.SIGKILL)  # as a shell reports it
        case _:
            assert_never(kind)


def start_again(at_s: float = 0.0, /, **environment: str) -> NoReturn:
    """Replace the program immediately, discarding its threads and memory. The new program starts at `at_s`."""
    environment = {**os.environ, START_AT: str(at_s), **environment}
    os.execve(sys.executable, sys.orig_argv, environment)
