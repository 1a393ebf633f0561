"""Check the course's requirements for the apply channel."""

from raftlab.base.rules import EQUAL_STATES, STATE_MACHINE_SAFETY, Rule
from raftlab.base.texts import Text
from raftlab.learning.lessons.mit.simulation import AppliedCommand, Restored
from raftlab.learning.runtime.failure import RuleBrokenError


class InvariantBrokenError(RuleBrokenError):
    """The solution violated a rule that applies in every scenario."""

    def __init__(self, invariant: Rule, sentence: str) -> None:
        super().__init__(sentence, rule=(invariant.text, ""), unsafe=True)
        self.invariant = invariant


def check_order(name: str, last_applied: int, event: AppliedCommand | Restored) -> None:
    """Raise InvariantBrokenError for a command that is applied out of order, or a snapshot with the wrong index.

    Commands must be applied in order without gaps. As in the course's tester, any valid snapshot may intervene.
    """
    if isinstance(event, AppliedCommand) and event.index != last_applied + 1:
        problem = Text(t"{name} applies index {event.index} after index {last_applied}.")
        raise InvariantBrokenError(STATE_MACHINE_SAFETY, problem)
    if isinstance(event, Restored) and event.index != event.content_index:
        problem = Text(
            t"{name} delivers a snapshot for index {event.index}, "
            t"but the service did not take that snapshot at that index."
        )
        raise InvariantBrokenError(EQUAL_STATES, problem)
