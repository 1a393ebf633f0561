"""The two kinds of classes that students write."""

import inspect
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from raftlab.learning.runtime.guest import Guest
from raftlab.learning.runtime.printing import Printing
from raftlab.learning.runtime.program import Print, Program, Remote
from raftlab.learning.runtime.service_program import ServiceGuest, ServiceProgram


class ClassKind(msgspec.Struct, frozen=True):
    """A kind of class, with the guest that runs it and the proxy that the lessons call."""

    method: str  # identifies the class in its file
    guest: type[Guest] | type[ServiceGuest]
    program: type[Remote]


RAFT = ClassKind("on_message", Guest, Program)
SERVICE = ClassKind("apply", ServiceGuest, ServiceProgram)
KINDS = {kind.method: kind for kind in (RAFT, SERVICE)}


class Here:
    """A server that runs in this process."""

    def __init__(self, new_guest: partial[Any], watched: bool, report: Print) -> None:
        self._guest = new_guest(watched)
        self._report = report

    def ask(self, event: dict[str, Any]) -> Any:
        """Let the class handle an event, and report what it prints."""
        printed: list[str] = []
        with Printing(printed.append):
            response = self._guest.ask(event)
        if printed:
            self._report("".join(printed))
        return response


def as_program(student_class: Any) -> Any:
    """Wrap the class so that the lessons can run it in this process. Its servers share its variables."""
    if issubclass(student_class, Remote):
        return student_class
    file = inspect.getfile(student_class)
    kind = next(kind for kind in KINDS.values() if hasattr(student_class, kind.method))
    return kind.program.of(
        Path(file), partial(Here, partial(kind.guest, student_class, file)), *describe(student_class)
    )


def describe(student_class: type) -> tuple[list[str], dict[str, int]]:
    """The optional events (lessons 5 and 6) that a class handles, and the first line of each method."""
    methods = inspect.getmembers(student_class, inspect.isfunction)
    handles = [name for name in ("read", "snapshot") if hasattr(student_class, f"on_{name}")]
    own = [(name, inspect.unwrap(method)) for name, method in methods if method.__module__ == student_class.__module__]
    return handles, {name: method.__code__.co_firstlineno for name, method in own}
