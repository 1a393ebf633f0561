"""Runs a student's Python class as one server, passing events to it and recording what it does.

It speaks the same protocol as a program in another language, so the lessons treat both alike.
"""

import inspect
import random
import sys
import threading
import traceback
from contextlib import nullcontext
from typing import Any, ClassVar, Literal, assert_never

import msgspec

from raftlab.base.texts import Text, changed, said
from raftlab.learning import Configuration, Entry, Message
from raftlab.learning.runtime import translate
from raftlab.learning.runtime.attributes import NAMES, Attributes, has_all_attributes, role_name
from raftlab.learning.runtime.log import common_length
from raftlab.learning.runtime.program import (
    ProgramResponse,
    Raised,
    RespondToRead,
    Save,
    Send,
    SendSnapshot,
    SetTimer,
    StateChange,
)
from raftlab.learning.runtime.watch import LineTracer, lines_of, student_lines

MISSING = object()
# A float would seed with its hash, which differs in the browser's 32-bit Python. This is the hash of a 64-bit one.
SEED_SCALE = 2**61
MESSAGE_LENGTH_MAX = 500
NO_INPUT = Text("Your code cannot read input, because a server has no terminal. Remove the call of input().")
EventType = Literal["start", "timer", "message", "command", "read", "snapshot"]
CALLS: dict[EventType, str] = {
    "start": "__init__(me, peers, node, current_term, voted_for, log)",
    "timer": "on_timer()",
    "message": "on_message(sender, message)",
    "command": "on_command(command)",
    "read": "on_read(read)",
    "snapshot": "on_snapshot(last)",
}
HINTS = {  # the first matching exception type applies
    AttributeError: Text(
        "Check the attribute's spelling and the type of the object it is read from. Initialize every attribute of "
        "your class in __init__."
    ),
    NameError: Text(
        "Check the name's spelling, and that it is assigned before this line. Attributes and methods of your class "
        "need the prefix self."
    ),
    IndexError: Text(
        "Check the index before using it. A list can be empty, and your log may not contain the entry that another "
        "server refers to."
    ),
    KeyError: Text("Initialize the key before this line, or test for it with `in`."),
    TypeError: Text("Check the number and types of the arguments and operands on this line. One of them may be None."),
    BaseException: Text(
        "Add a print just before this line to see the values it uses. Printed output appears in the results."
    ),
}


class UnusableError(Exception):
    """The class does not have the methods or attributes that the node needs."""

    def __init__(self, sentence: str, line: int = 0) -> None:
        super().__init__(sentence)
        self.lines = [line] if line else []


def raised(error: BaseException, student_class: type, file: str, call: str) -> Raised:
    """Report an exception raised during this call into the class, with its line and callers."""
    if isinstance(error, UnusableError):
        return Raised(said(error), error.lines)
    frames = list(traceback.walk_tb(error.__traceback__))[::-1]
    if frames[0][0].f_code.co_name == "_handle":  # the class has not been called
        code = getattr(getattr(student_class, call.partition("(")[0], None), "__code__", None)
        return Raised(Text(t"The node calls {call}. {said(error)}."), [code.co_firstlineno] if code else [])
    lines, place = student_lines(((frame.f_code.co_filename, line) for frame, line in frames), file)
    hint = next(text for kind, text in HINTS.items() if isinstance(error, kind))
    problem = readable(error, Text(t"Your class raised {type(error).__name__}: {said(error)}"))
    return Raised(Text(t"{problem}{place}"), lines, hint)


def readable(error: BaseException, description: str) -> str:
    """Shorten the description of a student's exception, or replace it if it hides the reason."""
    if isinstance(error, EOFError) and str(error).startswith("EOF"):  # pickle has another message
        return NO_INPUT
    return changed(description, lambda part: f"{part[:MESSAGE_LENGTH_MAX]}…" if part[MESSAGE_LENGTH_MAX:] else part)


class GuestEvent(msgspec.Struct, omit_defaults=True):
    """One JSON line from the lessons."""

    type: str
    me: str = ""
    peers: list[str] = []
    current_term: int = 0
    voted_for: str = ""
    log: list[Entry] = []
    random: float = 0.0
    sender: str = ""
    message: Message | None = None
    command: bytes | Configuration = b""
    read: int = 0
    last: Entry | None = None


class Guest:
    """Runs the class, and implements `Node` for it."""

    event: ClassVar = GuestEvent

    def __init__(self, new_raft: Any, file: str, watched: bool) -> None:
        self._new_raft = new_raft
        self._file = file
        self._raft: Any = new_raft.__new__(new_raft)
        self._watch = LineTracer(file, self._raft) if watched else None
        self._log: list[Entry] = []  # as last reported to the grader
        self._values: list[Any] = []  # the attributes at the last event or action
        self._attributes: dict[str, Any] = {}  # the same values, as reported to the grader
        self._reported: dict[str, Any] = {}  # in the current response
        self._has_started = False  # whether the constructor has set all attributes
        self._actions: list[Any] = []
        self._random = random.Random(0)  # the start event seeds it
        self._thread = 0  # the thread that is handling the current event
        self._other_thread: UnusableError | None = None  # the first node call from another thread

    # -- for the grader ------------------------------------------------------------------------------------------------

    def ask(self, event: dict[str, Any]) -> ProgramResponse:
        """Let the class handle an event."""
        self._actions, self._reported, self._thread = [], {}, threading.get_ident()
        accepted, problem = True, None
        try:
            with self._watch or nullcontext():
                accepted = self._handle(event)
            state = self._state()
            self._has_started = True
            if self._other_thread:
                raise self._other_thread
        except BaseException as error:  # noqa: BLE001 - the grader reports every exception from the class
            problem = raised(error, self._new_raft, self._file, CALLS[event["type"]])
            state = {"role": "", "current_term": 0, "voted_for": "", "commit_index": 0, "peers": []}
        return ProgramResponse(accepted=accepted, actions=self._actions, raised=problem, **state)

    def _handle(self, event: dict[str, Any]) -> bool:
        kind: EventType = event["type"]
        match kind:
            case "start":
                self._check_methods()
                seed = int(event["random"] * SEED_SCALE)
                self._random.seed(seed)
                random.seed(seed)  # keeps runs deterministic even if the class ignores node.random
                self._log = list(event["log"])
                self._raft.__init__(
                    event["me"],
                    list(event["peers"]),
                    self,
                    current_term=event["current_term"],
                    voted_for=event["voted_for"] or None,
                    log=list(event["log"]),
                )
            case "timer":
                self._raft.on_timer()
            case "message":
                self._raft.on_message(event["sender"], event["message"])
            case "command":
                return self._raft.on_command(event["command"]) is not False
            case "read":
                self._raft.on_read(event["read"])
            case "snapshot":
                self._raft.on_snapshot(event["last"])
            case _:
                assert_never(kind)
        return True

    def _check_methods(self) -> None:
        for name in (f"on_{event}" for event in CALLS):
            method = getattr(self._new_raft, name, None)
            if inspect.iscoroutinefunction(method):
                line = method.__code__.co_firstlineno
                raise UnusableError(
                    Text(t"{name} is a coroutine, so calling it does not run it. Remove the async keyword."), line
                )

    def _state(self) -> dict[str, Any]:
        """The attributes, and what has changed in the log since the last call."""
        values = [getattr(self._raft, name, MISSING) for name in NAMES]
        if values != self._values:
            self._attributes = _checked(dict(zip(NAMES, values, strict=True)))
            self._values = [list(value) if isinstance(value, list) else value for value in values]
        state, known, log = dict(self._attributes), self._log, getattr(self._raft, "log", None)
        if self._watch:
            state["lines"] = dict(self._watch.lines)
        if log == known:
            return state
        if not isinstance(log, list) or not log or not isinstance(log[-1], Entry):
            raise UnusableError(Text("log must be a list of Entry objects that starts with the sentinel entry log[0]."))
        if not isinstance(log[-1].command, bytes | Configuration):
            raise UnusableError(
                Text(
                    t"The command of entry {log[-1].index} is {log[-1].command!r:.80}; expected bytes. "
                    t'For a no-op entry, use b"".'
                )
            )
        if not self._has_started and (log[0] != known[0] or log[-1].index != known[-1].index):
            raise UnusableError(
                Text(
                    t"After __init__, the log contains entries {log[0].index} to {log[-1].index}; "
                    t"expected {known[0].index} to {known[-1].index}. Keep the log passed to __init__, "
                    t"including its first entry."
                )
            )
        equal = common_length(known, log)
        if equal in (0, len(log)) or log[equal].index != log[0].index + equal:  # a buggy class may leave gaps
            state["log"] = list(log)
        else:
            state["append"] = log[equal:]
        self._log = list(log)
        return state

    # -- Node ----------------------------------------------------------------------------------------------------------

    def send(self, to: str, message: Message) -> None:
        """Record a message for the node to send.

        It is validated here, so that the traceback points to the student's line.
        """
        if not isinstance(to, str):
            raise TypeError(Text(t"node.send: expected a server name, found {to!r}."))
        self._add(Send(to=to, message=translate.checked(message), lines=self._callers()))

    def set_timer(self, seconds: float) -> None:
        self._add(SetTimer(seconds=float(seconds), lines=self._callers()))

    def random(self, low: float, high: float) -> float:
        return self._random.uniform(low, high)

    def save(self) -> None:
        self._add(Save())

    def answer_read(self, read: int) -> None:
        self._add(RespondToRead(read=read, lines=self._callers()))

    def snapshot(self, to: str) -> None:
        self._add(SendSnapshot(to=to))

    def _add(self, action: Any) -> None:
        """Record an action, preceded by any state change, so that a message sent before its save can be detected."""
        if threading.get_ident() != self._thread:
            lines = lines_of(sys._getframe(2), self._file)
            problem = "Your class calls the node from another thread. Use node.set_timer instead of threads and sleep."
            self._other_thread = self._other_thread or UnusableError(problem, *lines[:1])
            return
        if self._has_started or has_all_attributes(self._raft):
            state = self._state()
            if state != self._reported:
                self._actions.append(StateChange(**state))
                state.pop("log", None)
                state.pop("append", None)
                self._reported = state
        self._actions.append(action)

    def _callers(self) -> list[int]:
        """The line in the class that calls the node, and its callers."""
        return lines_of(sys._getframe(2), self._file) if self._watch else []


def _checked(values: dict[str, Any]) -> dict[str, Any]:
    for name, value in values.items():
        if value is MISSING:
            raise UnusableError(Text(t"Your class has no attribute {name}. The node reads it after each event."))
    values["role"] = role_name(values["role"])
    try:
        attributes = msgspec.convert(values, Attributes)
    except msgspec.ValidationError as error:
        raise UnusableError(Text(t"An attribute of your class has the wrong type: {error}.")) from None
    return {**msgspec.structs.asdict(attributes), "voted_for": attributes.voted_for or ""}
