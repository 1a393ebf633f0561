"""What the course requires of the apply channel."""

from raftlab.learning.lessons.mit.simulation import Applied, Restored
from raftlab.learning.runtime.failure import RuleBrokenError
from raftlab.rules import EQUAL_STATES, STATE_MACHINE_SAFETY, Rule
from raftlab.texts import Text


class InvariantBrokenError(RuleBrokenError):
    """The solution broke a rule that holds in every scenario."""

    def __init__(self, invariant: Rule, sentence: str) -> None:
        super().__init__(sentence, rule=(invariant.text, ""), unsafe=True)
        self.invariant = invariant


def check_order(name: str, last_applied: int, event: Applied | Restored) -> None:
    """Commands follow each other without gaps. As in the course's tester, any intact snapshot may come in between."""
    if isinstance(event, Applied) and event.index != last_applied + 1:
        problem = Text("{0} applies index {1} after index {2}.", name, event.index, last_applied)
        raise InvariantBrokenError(STATE_MACHINE_SAFETY, problem)
    if isinstance(event, Restored) and event.index != event.content_index:
        problem = Text("{0} returns a snapshot for index {1} that the service did not take there.", name, event.index)
        raise InvariantBrokenError(EQUAL_STATES, problem)
