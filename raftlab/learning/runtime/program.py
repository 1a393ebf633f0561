"""A server of a student's program that runs elsewhere: in another process, and in any language.

docs/write-your-own.md specifies the JSON lines. The server gets one line for each event, and responds with one line. It
uses no clock and no random numbers of its own.
"""

from collections import Counter, deque
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from typing import Any, ClassVar, Literal, Protocol

import msgspec

from raft_zmq.errors import RaftLabError
from raftlab.learning import Configuration, Entry, Message, Node
from raftlab.learning.runtime.limits import PRINTED_CHARACTERS_MAX, PRINTED_LINES_MAX
from raftlab.texts import Text


class State(msgspec.Struct, kw_only=True):
    """The attributes that the node reads."""

    role: str
    current_term: int
    voted_for: str
    commit_index: int
    peers: list[str]
    append: list[Entry] = []  # replaces the log from the first of them on
    log: list[Entry] | None = None  # replaces the whole log
    lines: dict[str, list[int]] = {}  # of a class in Python, by attribute: the line that changed it, and its callers


class Change(State, tag="state"):
    """The state between two actions. Only classes in Python report it."""


class Action(msgspec.Struct, kw_only=True):
    """What the node must do."""

    lines: list[int] = []  # of a class in Python: the line of the call, and its callers


class Send(Action, tag="send"):
    """Call `node.send`."""

    to: str
    message: Message


class SetTimer(Action, tag="timer"):
    """Call `node.set_timer`."""

    seconds: float


class Save(Action, tag="save"):
    """Call `node.save`."""


class RespondToRead(Action, tag="read"):
    """Call `node.answer_read`."""

    read: int


class SendSnapshot(Action, tag="snapshot"):
    """Call `node.snapshot`."""

    to: str


class Raised(msgspec.Struct):
    """An exception of a class in Python."""

    problem: Text
    lines: list[int]  # the one that raised it, and its callers
    hint: Text | None = None  # unless the problem names the fix


class Response(State):
    """The state after an event, and what the node must do, in this order."""

    accepted: bool = True  # whether the command is in the log now
    actions: list[Send | SetTimer | Save | RespondToRead | SendSnapshot | Change] = []
    handles: list[Literal["read", "snapshot"]] = []  # events of lessons 5 and 6 that the program knows
    raised: Raised | None = None


class ProgramError(RaftLabError):
    """The server ended, raised an exception, or its response is not valid. `lines` are those of the student's file."""

    def __init__(self, sentence: str, lines: list[int] | None = None, hint: str | None = None) -> None:
        super().__init__(sentence)
        self.lines, self.hint = lines or [], hint or ""


class Channel(Protocol):
    """The connection to one server."""

    def ask(self, event: dict[str, Any]) -> Any:
        """Send an event and return the response. Raises ProgramError."""


Print = Callable[[str], None]  # gets each text that a server prints
Start = Callable[[bool, Print], Channel]  # of a server; whether it reports the lines that decide


class Record:
    """What the servers of one run have done, for its explanation."""

    def __init__(self) -> None:
        self.sends: Counter[tuple[str, str, str, tuple[int, ...]]] = Counter()  # with method, cause and lines
        self.lines: dict[str, list[int]] = {}  # as `Program.lines`, of the server that decided last
        self.time: Callable[[], str] = str  # before each line that the class prints in a cluster
        self._printed: deque[str] = deque(maxlen=PRINTED_LINES_MAX + 1)

    def print(self, server: str, text: str) -> None:
        self._printed.extend(f"{self.time()}{server}: {line:.{PRINTED_CHARACTERS_MAX}}" for line in text.splitlines())

    def printed(self) -> list[str]:
        """The last lines that the class has printed. The first one is … if there were more."""
        lines = list(self._printed)
        return lines if len(lines) <= PRINTED_LINES_MAX else ["…", *lines[1:]]


class Remote:
    """A server as an object in this process. Each program has a class of its own, and so has each run."""

    response: ClassVar[type]  # to each event
    path: ClassVar[Path]
    start: ClassVar[Start]
    watched: ClassVar[bool] = False
    methods: ClassVar[dict[str, int]]  # the first line of each method, if the program is in Python
    record: ClassVar[Record] = Record()

    def __init__(self, me: str, node: Any) -> None:
        self._node = node
        self._channel = type(self).start(self.watched, partial(self.record.print, me))

    @classmethod
    def of(cls, path: Path, start: Start, handles: Iterable[str], methods: dict[str, int]) -> Any:
        """The class of a program. It has only the optional methods for the events that the program handles."""
        known = {f"on_{name}": getattr(cls, f"_on_{name}") for name in handles}
        return cls._with(path=path, start=staticmethod(start), methods=methods, **known)

    @classmethod
    def with_record(cls, *, watched: bool = False) -> Any:
        """The class for a run. `watched` servers report the lines that decide."""
        return cls._with(watched=watched, record=Record())

    @classmethod
    def _with(cls, **attributes: Any) -> Any:
        return type(cls.__name__, (cls,), attributes)

    def _ask(self, event: str, **fields: object) -> Any:
        """Send an event and return the response. Raises ProgramError, also for an exception of the class."""
        response = self._channel.ask({"type": event, **fields})
        self._follow(response, event, fields.get("message"))
        if response.raised:
            raise ProgramError(response.raised.problem, response.raised.lines, response.raised.hint)
        return response

    def _follow(self, response: Any, event: str, received: object) -> None:
        """Do what the server expects of its node after this event."""
        raise NotImplementedError


class Program(Remote):
    """A Raft: `LearnerRaft`."""

    response = Response
    _node: Node

    def __init__(
        self, me: str, peers: list[str], node: Node, current_term: int, voted_for: str | None, log: list[Entry]
    ) -> None:
        self.log = log
        self.role, self.peers, self.commit_index = "follower", peers, log[0].index
        self.current_term, self.voted_for = current_term, voted_for
        self.lines: dict[str, list[int]] = {}  # by attribute or call: the line that decided last, and its callers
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

    def _follow(self, response: Response, event: str, received: object) -> None:
        if not response.raised and not any(isinstance(action, Change) for action in response.actions):
            self._use(response)
        for action in response.actions:
            self._do(action, event, received)
        if not response.raised:
            self._use(response)

    def _use(self, state: State) -> None:
        self._decided(state.lines)
        self.role, self.peers = state.role.lower(), state.peers
        self.current_term, self.voted_for = state.current_term, state.voted_for or None
        if state.log is not None:
            self.log = state.log
        if state.append:
            self.log[state.append[0].index - self.log[0].index :] = state.append
        self.commit_index = state.commit_index

    def _decided(self, lines: dict[str, list[int]]) -> None:
        self.lines.update(lines)
        self.record.lines.update(lines)

    def _do(self, action: Action | Change, event: str, received: object) -> None:
        match action:
            case Change():
                self._use(action)
            case Send():
                self._decided({"sent": action.lines})
                self._count(action, event, received)
                self._node.send(action.to, action.message)
            case SetTimer():
                self._decided({"timer": action.lines})
                self._set_timer(action.seconds)
            case Save():
                self._node.save()
            case RespondToRead():
                self._decided({"response": action.lines})
                self._node.answer_read(action.read)
            case SendSnapshot():
                self._node.snapshot(action.to)

    def _set_timer(self, seconds: float) -> None:
        self._node.set_timer(seconds)

    def _count(self, action: Send, event: str, received: object) -> None:
        """Count a message under the event that it follows. Each request has one reply, so replies count half."""
        sent = type(action.message).__name__
        caused_by = type(received).__name__ if received else ""
        self.record.sends[sent, f"on_{event}", caused_by, tuple(action.lines)] += 1 if sent.endswith("Reply") else 2
