"""What a scenario raises when the learner's class breaks a rule, or does not do its part in time."""

from raft_zmq.errors import RaftLabError
from raftlab.texts import Text


class RuleBrokenError(RaftLabError):
    """The class broke the rule of the scenario, or another `rule`, which has a hint.

    `decided` is the attribute that shows it, or "sent" for a message.
    """

    def __init__(self, sentence: str, decided: str = "", rule: tuple[str, str] | None = None) -> None:
        super().__init__(sentence)
        self.decided = decided
        self.rule = rule
        self.lines: list[int] = []  # that decided it, if others may decide before the end of the scenario


class NotApplicableError(RaftLabError):
    """This kind of program cannot experience the scenario, which then counts neither for nor against it."""


class TooManyMessagesError(RaftLabError):
    """The class sends messages without end."""


def expect(
    condition: object, otherwise: str, *parts: object, decided: str = "", rule: tuple[str, str] | None = None
) -> None:
    """Raise RuleBrokenError with this sentence and its parts unless the condition is true."""
    if not condition:
        raise RuleBrokenError(Text(otherwise, *parts) if parts else otherwise, decided, rule)


class EndlessLoopError(BaseException):
    """A call of the learner's class does not end, or prints too much. The class cannot catch it like an Exception."""
