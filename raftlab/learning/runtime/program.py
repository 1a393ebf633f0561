"""A proxy for a student's server, which may run in another process and be written in any language.

docs/reference/json-protocol.md specifies the JSON lines protocol. The server receives one line per event and
responds with one line. It must not use its own clock or random numbers.
"""

from collections import Counter, deque
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from typing import Any, ClassVar, Literal, Protocol, assert_never

import msgspec

from raft_zmq.errors import RaftLabError
from raftlab.base.texts import Text, said
from raftlab.learning import Configuration, Entry, Message, Node
from raftlab.learning.runtime import translate
from raftlab.learning.runtime.attributes import role_name
from raftlab.learning.runtime.limits import PRINTED_CHARACTERS_MAX, PRINTED_LINES_MAX


class ReportedState(msgspec.Struct, kw_only=True):
    """The attributes that the node reads."""

    role: str
    current_term: int
    voted_for: str
    commit_index: int
    peers: list[str]
    append: list[Entry] = []  # overwrites the log from the first entry's index on
    log: list[Entry] | None = None  # replaces the whole log
    lines: dict[str, list[int]] = {}  # Python only, by attribute: the line that changed it, and its callers


class StateChange(ReportedState, tag="state"):
    """The state between two actions. Only Python classes report it."""


class ProgramAction(msgspec.Struct, kw_only=True):
    """An action for the node to perform."""

    lines: list[int] = []  # Python only: the line of the call, and its callers


class Send(ProgramAction, tag="send"):
    """Call `node.send`."""

    to: str
    message: Message


class SetTimer(ProgramAction, tag="timer"):
    """Call `node.set_timer`."""

    seconds: float


class Save(ProgramAction, tag="save"):
    """Call `node.save`."""


class RespondToRead(ProgramAction, tag="read"):
    """Call `node.answer_read`."""

    read: int


class SendSnapshot(ProgramAction, tag="snapshot"):
    """Call `node.snapshot`."""

    to: str


class Raised(msgspec.Struct):
    """An exception raised by a Python class."""

    problem: Text
    lines: list[int]  # the line that raised it, and its callers
    hint: Text | None = None  # omitted if the problem already gives the fix


class ProgramResponse(ReportedState):
    """The state after an event, and the actions for the node to perform, in order."""

    accepted: bool = True  # whether the command is in the log now
    actions: list[Send | SetTimer | Save | RespondToRead | SendSnapshot | StateChange] = []
    handles: list[Literal["read", "snapshot"]] = []  # the optional events that the program supports
    raised: Raised | None = None


class ProgramError(RaftLabError):
    """The server exited, raised an exception or sent an invalid response. `lines` refer to the student's file."""

    def __init__(self, sentence: str, lines: list[int] | None = None, hint: str | None = None) -> None:
        super().__init__(sentence)
        self.lines, self.hint = lines or [], hint or ""


class Channel(Protocol):
    """The connection to one server."""

    def ask(self, event: dict[str, Any]) -> Any:
        """Send an event and return the response. Raises ProgramError."""


Print = Callable[[str], None]  # receives a server's printed output
Start = Callable[[bool, Print], Channel]  # starts a server; the flag enables line tracing

SEPARATOR = "-" * 20


class RunRecord:
    """What the servers did during one run, used to explain a failure."""

    def __init__(self, *, keeps_output: bool = False) -> None:
        self.sends: Counter[tuple[str, str, str, tuple[int, ...]]] = Counter()  # with method, cause and lines
        self.lines: dict[str, list[int]] = {}  # as `Program.lines`, for the server that acted last
        self.now_s: Callable[[], float] | None = None  # the clock of a cluster, for its printed lines
        self._printed: deque[str] = deque(maxlen=None if keeps_output else PRINTED_LINES_MAX + 1)
        self._is_new_case = False

    def begin_case(self) -> None:
        """Separate what is printed next from the output of the scenario's earlier servers."""
        self._is_new_case = bool(self._printed)

    def print(self, server: str, text: str) -> None:
        if self._is_new_case and text:
            self._printed.append(SEPARATOR)
            self._is_new_case = False

        time = f"{self.now_s():6.2f} s  " if self.now_s else ""
        self._printed.extend(f"{time}{server}: {line:.{PRINTED_CHARACTERS_MAX}}" for line in text.splitlines())

    def printed(self) -> list[str]:
        """The lines that the class printed, starting with … if truncated."""
        lines = list(self._printed)
        return ["…", *lines[1:]] if len(lines) == self._printed.maxlen else lines


class Remote:
    """The local proxy for a server. A subclass is created for each program and for each run."""

    response: ClassVar[type]  # the type of each event's response
    path: ClassVar[Path]
    start: ClassVar[Start]
    watched: ClassVar[bool] = False
    methods: ClassVar[dict[str, int]]  # the first line of each method, if the program is in Python
    record: ClassVar[RunRecord] = RunRecord()

    def __init__(self, me: str, node: Any) -> None:
        self._node = node
        self._channel = type(self).start(self.watched, partial(self.record.print, me))

    @classmethod
    def of(cls, path: Path, start: Start, handles: Iterable[str], methods: dict[str, int]) -> Any:
        """Create the subclass for a program. It defines only the optional methods that the program supports."""
        known = {f"on_{name}": getattr(cls, f"_on_{name}") for name in handles}
        return cls._with(path=path, start=staticmethod(start), methods=methods, **known)

    @classmethod
    def with_record(cls, *, watched: bool = False, keeps_output: bool = False) -> Any:
        """Create the subclass for a run. `watched` servers report which lines changed their state."""
        return cls._with(watched=watched, record=RunRecord(keeps_output=keeps_output))

    @classmethod
    def _with(cls, **attributes: Any) -> Any:
        return type(cls.__name__, (cls,), attributes)

    def _ask(self, event: str, **fields: object) -> Any:
        """Send an event and return the response. Raises ProgramError, including when the class raises."""
        response = self._channel.ask({"type": event, **fields})
        self._follow(response, event, fields.get("message"))
        if response.raised:
            raise ProgramError(response.raised.problem, response.raised.lines, response.raised.hint)
        return response

    def _follow(self, response: Any, event: str, received: object) -> None:
        """Perform the actions that the server requested in response to this event."""
        raise NotImplementedError


class Program(Remote):
    """The proxy for a Raft. Implements `LearnerRaft`."""

    response = ProgramResponse
    timer_scale = 1.0  # a server has no other clock, so it behaves the same if all its timers run faster or slower
    _node: Node

    def __init__(
        self, me: str, peers: list[str], node: Node, current_term: int, voted_for: str | None, log: list[Entry]
    ) -> None:
        self.log = log
        self.role, self.peers, self.commit_index = "follower", peers, log[0].index
        self.current_term, self.voted_for = current_term, voted_for
        self.lines: dict[str, list[int]] = {}  # by attribute or call: the last responsible line and its callers
        super().__init__(me, node)
        self._ask(
            "start",
            me=me,
            peers=peers,
            current_term=current_term,
            voted_for=voted_for or "",
            log=log,
            random=self._random(),
        )

    def on_timer(self) -> None:
        self._ask("timer", random=self._random())

    def on_message(self, sender: str, message: Message) -> None:
        self._ask("message", sender=sender, message=message, random=self._random())

    def on_command(self, command: bytes | Configuration) -> bool:
        return bool(self._ask("command", command=command).accepted)

    def _on_read(self, read: int) -> None:
        self._ask("read", read=read)

    def _on_snapshot(self, last: Entry) -> None:
        self._ask("snapshot", last=last)

    def _random(self) -> float:
        return self._node.random(0.0, 1.0)

    def _follow(self, response: ProgramResponse, event: str, received: object) -> None:
        """Adopt the state in the response, and perform its actions.

        The final state applies to all actions, unless the response also has the states between them.
        """
        has_changes = StateChange in map(type, response.actions)
        if not response.raised and not has_changes:
            self._use(response)
        for action in response.actions:
            self._do(action, event, received)
        if not response.raised and has_changes:
            self._use(response)

    def _use(self, state: ReportedState) -> None:
        for name, lines in state.lines.items():
            self._decided(name, lines)
        self.role, self.peers = role_name(state.role), state.peers
        self.current_term, self.voted_for = state.current_term, state.voted_for or None
        if state.log:  # a real log has its sentinel, so an empty one is only a language's zero value
            self.log = state.log
        if state.append:
            self.log[state.append[0].index - self.log[0].index :] = state.append
        self.commit_index = state.commit_index

    def _decided(self, name: str, lines: list[int]) -> None:
        self.lines[name] = self.record.lines[name] = lines

    def _do(
        self, action: Send | SetTimer | Save | RespondToRead | SendSnapshot | StateChange, event: str, received: object
    ) -> None:
        match action:
            case StateChange():
                self._use(action)
            case Send():
                self._decided("sent", action.lines)
                self._count(action, event, received)
                self._send(action)
            case SetTimer():
                self._decided("timer", action.lines)
                self._set_timer(action.seconds)
            case Save():
                self._node.save()
            case RespondToRead():
                self._decided("response", action.lines)
                self._node.answer_read(action.read)
            case SendSnapshot():
                self._node.snapshot(action.to)
            case _:
                assert_never(action)

    def _send(self, action: Send) -> None:
        """Send a message, or raise ProgramError if its entries are malformed.

        Only a Python class has had the message checked in its own call.
        """
        try:
            translate.check_entries(action.message)
        except ValueError as error:
            raise ProgramError(said(error)) from None
        self._node.send(action.to, action.message)

    def _set_timer(self, seconds: float) -> None:
        self._node.set_timer(seconds * self.timer_scale)

    def _count(self, action: Send, event: str, received: object) -> None:
        """Attribute a message to the event that caused it. Replies count half, because every request needs one."""
        sent = type(action.message).__name__
        caused_by = type(received).__name__ if received else ""
        self.record.sends[sent, f"on_{event}", caused_by, tuple(action.lines)] += 1 if sent.endswith("Reply") else 2
