"""Errors that a scenario raises when the student's class violates a rule or fails to make progress in time."""

import contextlib
from collections.abc import Iterator, Sequence
from string.templatelib import Template

from raft_zmq.errors import RaftLabError
from raftlab.base.rules import Rule
from raftlab.base.texts import Text


class RuleBrokenError(RaftLabError):
    """The class violated the scenario's rule, or another `rule`, given as (text, hint).

    `decided` names the attribute that shows the violation, or is "sent" for a message. `unsafe` means that a
    guarantee can break, because the class wrongly granted, acknowledged, committed or forgot something. `stalls`
    means that a healthy majority can stop for good.
    """

    def __init__(
        self,
        sentence: str,
        decided: str = "",
        rule: tuple[str, str] | None = None,
        *,
        unsafe: bool = False,
        stalls: bool = False,
    ) -> None:
        super().__init__(sentence)
        self.decided = decided
        self.rule = rule
        self.unsafe = unsafe
        self.stalls = stalls
        self.hint = ""  # replaces the rule's hint, which may be about the opposite mistake
        self.lines: list[int] = []  # the offending lines, captured before later events overwrite them
        self.handler: Sequence[tuple[str, int]] = ()  # the same for an MIT solution, with their files


class UnsafeCallError(RuleBrokenError):
    """A single server broke one of the rules that hold after every call, after these events."""

    def __init__(self, sentence: str, invariant: Rule, events: Sequence[str]) -> None:
        super().__init__(sentence, invariant.decided, (invariant.text, invariant.hint), unsafe=True)
        self.invariant = invariant
        self.events = list(events)


class SlowServerError(RuleBrokenError):
    """A server did not do its part when its script expected it. Another design may do it later, or otherwise."""


class StalledError(RuleBrokenError):
    """A running, connected majority did not make progress. `usual_causes` follow from the state that it is stuck in."""

    def __init__(self, sentence: str, usual_causes: Sequence[str]) -> None:
        super().__init__(sentence, stalls=True)
        self.usual_causes = tuple(usual_causes)


class NotApplicableError(RaftLabError):
    """The scenario does not apply to this kind of program, and does not count for or against it."""


class NotRunError(NotApplicableError):
    """The scenario applies, but could not run. It did not fail, and still counts toward the maximum."""


class UnreadableError(NotRunError):
    """The program's RPCs were not recognized."""


class NoLogError(UnreadableError):
    """The program's RPCs have no recognizable field for its log, which is normal until it replicates commands."""


class ExcusedError(NotApplicableError):
    """This program's design rules out a scenario that other programs of its kind must pass."""


class ImpossibleCaseError(ExcusedError):
    """The program can never receive this message, so skipping the case leaves no rule unchecked."""


class TooManyMessagesError(RaftLabError):
    """The class sends an excessive number of messages."""


def expect(
    condition: object,
    otherwise: str | Template,
    *,
    decided: str = "",
    rule: tuple[str, str] | None = None,
    unsafe: bool = False,
    stalls: bool = False,
) -> None:
    """Raise RuleBrokenError with this message unless the condition is true."""
    if not condition:
        raise RuleBrokenError(_message(otherwise), decided, rule, unsafe=unsafe, stalls=stalls)


def expect_progress(
    condition: object, otherwise: str | Template, *, decided: str = "", rule: tuple[str, str] | None = None
) -> None:
    """Like `expect`, for what a server must get done. It costs a point, but is not proof of a bug."""
    if not condition:
        raise SlowServerError(_message(otherwise), decided, rule)


def _message(sentence: str | Template) -> str:
    return Text(sentence) if isinstance(sentence, Template) else sentence


@contextlib.contextmanager
def only_safety() -> Iterator[None]:
    """End the block without a failure if the class departs from the script in a harmless way."""
    try:
        yield
    except RuleBrokenError as error:
        if error.unsafe:
            raise
