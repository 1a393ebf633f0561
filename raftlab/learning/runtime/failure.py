"""What a scenario raises when the student's class breaks a rule, or does not do its part in time."""

from raft_zmq.errors import RaftLabError
from raftlab.texts import Text


class RuleBrokenError(RaftLabError):
    """The class broke the rule of the scenario, or another `rule`, which has a hint.

    `decided` is the attribute that shows it, or "sent" for a message. An `unsafe` class has granted, acknowledged,
    committed or forgotten something that it must not; any other one has only failed to make progress.
    """

    def __init__(
        self, sentence: str, decided: str = "", rule: tuple[str, str] | None = None, *, unsafe: bool = False
    ) -> None:
        super().__init__(sentence)
        self.decided = decided
        self.rule = rule
        self.unsafe = unsafe
        self.lines: list[int] = []  # that decided it, if others may decide before the end of the scenario


class NotApplicableError(RaftLabError):
    """This kind of program cannot experience the scenario, which then counts neither for nor against it."""


class UnreadableError(NotApplicableError):
    """The lessons cannot read the program's RPCs. The scenario has not failed, but it stays in the maximum."""


class TooManyMessagesError(RaftLabError):
    """The class sends messages forever."""


def expect(
    condition: object,
    otherwise: str,
    *parts: object,
    decided: str = "",
    rule: tuple[str, str] | None = None,
    unsafe: bool = False,
) -> None:
    """Raise RuleBrokenError with this sentence and its parts unless the condition is true."""
    if not condition:
        raise RuleBrokenError(Text(otherwise, *parts) if parts else otherwise, decided, rule, unsafe=unsafe)


class EndlessLoopError(BaseException):
    """A call of the student's class does not end, or prints too much. The class cannot catch it like an Exception."""
