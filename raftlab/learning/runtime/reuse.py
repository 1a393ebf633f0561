"""Run a new server in the process of one that has ended. A JVM or Node.js takes longer to start than most servers run.

A process still has only one server at a time, so its limits and its exit concern no other.
"""

import gc
import weakref
from collections.abc import Callable
from typing import Any, Protocol

from raftlab.learning.runtime.program import Channel, Print


class Reusable(Protocol):
    """The process for a program that can replace its server."""

    def ask(self, event: dict[str, Any], report: Print) -> Any:
        """Send an event and return the response. Raises ProgramError."""

    def reset(self) -> bool:
        """End the server, so that the next event starts a new one. If that fails, kill the process and return False."""


class ProcessPool:
    """The processes of one program."""

    def __init__(self) -> None:
        self._ended: list[Reusable] = []
        self._ready: list[Reusable] = []

    def start_server(self, start_process: Callable[[], Reusable], report: Print) -> Channel:
        if not self._ready and not self._ended:
            gc.collect()  # the servers of a finished cluster are in reference cycles
        while self._ended:  # all of them, so that no thread of theirs runs beside the new server
            process = self._ended.pop()
            if process.reset():
                self._ready.append(process)

        process = self._ready.pop() if self._ready else start_process()
        server = ServerInProcess(process.ask, report)
        weakref.finalize(server, self._ended.append, process)
        return server


class ServerInProcess:
    """A server in a process. `report` stays here: it can refer to this object, which the pool must not keep alive."""

    def __init__(self, ask: Callable[[dict[str, Any], Print], Any], report: Print) -> None:
        self._ask, self._report = ask, report

    def ask(self, event: dict[str, Any]) -> Any:
        return self._ask(event, self._report)
