"""The API that the web page calls to run its cluster. Requests and responses are JSON."""

from typing import Any

import msgspec

from raft_zmq.core.interface import RaftFactory
from raft_zmq.core.raft import Raft
from raft_zmq.errors import SettingsError
from raftlab.base.texts import Text, to_json
from raftlab.browser.playground import own_raft
from raftlab.browser.playground.experiment_file import experiment_file
from raftlab.browser.playground.plan import ActionName, PlaygroundPlan
from raftlab.browser.playground.recording import Playground, Records
from raftlab.browser.playground.situations import COURSE, QuizQuestion

_encode = msgspec.json.Encoder(enc_hook=to_json).encode


class Question(msgspec.Struct, frozen=True):
    """A course task, as the page shows it."""

    number: int  # zero-based
    count: int  # total number of tasks
    know: Text  # background for the question
    ask: Text
    choices: tuple[str, ...]
    many: bool


class QuizAnswer(msgspec.Struct, frozen=True):
    """The correct answer, and whether the visitor chose it."""

    right: bool
    answer: tuple[str, ...]
    why: Text


class Update(msgspec.Struct, kw_only=True):
    """New records. If `restarted`, they begin at time 0 and replace all others."""

    restarted: bool
    records: Records
    plan: PlaygroundPlan
    own_raft: bool  # whether a server runs the visitor's class
    line: int  # where that class raised an exception, if it did
    task: Question | None = None
    answer: QuizAnswer | None = None


class Bridge:
    """One visitor's cluster."""

    def __init__(self) -> None:
        self._make_raft: RaftFactory = Raft
        self._playground = Playground(PlaygroundPlan())
        self._task: QuizQuestion | None = None

    def start(self, plan: str, until_s: float) -> str:
        """Start a new run and simulate it up to `until_s`. Raises msgspec.ValidationError."""
        decoded = msgspec.json.decode(plan, type=PlaygroundPlan)
        if decoded.bug:
            self._make_raft = Raft  # the bug is in the built-in Raft
        self._playground = Playground(decoded, self._make_raft)
        self._playground.advance(until_s)
        return self._update(restarted=True)

    def advance(self, until_s: float) -> str:
        self._playground.advance(until_s)
        return self._update()

    def act(self, at_s: float, name: ActionName, *servers: str) -> str:
        """Perform an action at this time, discarding everything that happened later."""
        playground = self._playground
        earlier = at_s < playground.now_s
        if earlier:
            before = tuple(action for action in playground.plan.actions if action.at_s <= at_s)
            self._playground = Playground(msgspec.structs.replace(playground.plan, actions=before), self._make_raft)
        self._playground.advance(at_s)
        self._playground.act(name, *servers)
        return self._update(restarted=earlier)

    def use_raft(self, source: str, everywhere: bool = False) -> str:
        """Start a new run with the visitor's Raft ("" for the built-in one), or return why it cannot start."""
        try:
            make_raft = own_raft.factory(source, everywhere) if source else Raft
            self._playground = Playground(PlaygroundPlan(), make_raft)
        except SettingsError as error:
            return _encode(own_raft.problem_of(error)).decode()
        self._make_raft = make_raft
        return self._update(restarted=True)

    def task(self, number: int) -> str:
        """Put the cluster into a task's situation. A number that is too high selects the last task."""
        self._make_raft = Raft
        number = min(number, len(COURSE) - 1)
        task = self._task = COURSE[number].for_course()
        self._playground = task.run.cluster
        choices = tuple(map(str, task.choices()))
        know, ask = Text(task.know, **task.parts), Text(task.ask, **task.parts)
        return self._update(restarted=True, task=Question(number, len(COURSE), know, ask, choices, task.many))

    def answer(self, chosen: str) -> str:
        """Compare the visitor's choices with what happens in a copy, then play it out."""
        assert self._task is not None, "the page asks first"
        found = self._task.answer()
        right = set(found) == msgspec.json.decode(chosen, type=set[str])
        self._playground.world.play(self._task.show())
        why = Text(self._task.why, **self._task.parts)
        return self._update(answer=QuizAnswer(right, tuple(map(str, found)), why))

    def experiment(self) -> str:
        """The run as an experiment file."""
        return experiment_file(self._playground.plan, self._playground.now_s, self._playground.leaders)

    def digest(self) -> str:
        """A hash of every event and message so far, which identifies the run."""
        return self._playground.digest()

    def _update(self, restarted: bool = False, **fields: Any) -> str:
        records = self._playground.take_records()
        plan, is_own = self._playground.plan, self._make_raft is not Raft
        line = own_raft.line_of(self._playground.raised)
        update = Update(restarted=restarted, records=records, plan=plan, own_raft=is_own, line=line, **fields)
        return _encode(update).decode()
