"""Set aside responses that server.yaml may describe incorrectly, so that they cannot cause a false failure.

A response is ambiguous if it differs from those whose meaning the history proves: a write succeeded if a read returns
it, and a key is missing if nobody has written it. If the history is valid only without the ambiguous responses, the
result is inconclusive.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from functools import cached_property
from typing import NamedTuple

import msgspec

from raftlab.base.history import Operation
from raftlab.verdict.linearizability import KeyVerdict, SearchOutcome, check_history
from raftlab.verdict.words import counted, listed, shortened

STATUS = re.compile(r"status \d+")
# A number, address or ID that varies between responses
VARIABLE = re.compile(r"[^\s\"'{}\[\]:,=]*\d[^\s\"'{}\[\]:,=]*")
PROVEN_MIN = 5  # responses that establish the usual form
FORMS_SHARE_MAX = 0.25  # if equivalent responses vary more than this, a new form means nothing

ASK = {
    "done": "counts as success, but no read returns the written value",
    "not done": "counts as a definite failure, but reads return the written value",
    "missing": "is treated as a missing key, even though the key had been written",
}


class Weighed(NamedTuple):
    """The verdict for each key, the operations with ambiguous responses neutralized, and questions for the user.

    `questions` affect the result; `other_questions` affect only secondary conclusions.
    """

    verdicts: list[KeyVerdict]
    operations: Sequence[Operation]
    questions: Sequence[str] = ()
    other_questions: Sequence[str] = ()


def weigh(operations: Sequence[Operation]) -> Weighed:
    """Check a history, then recheck the failing keys without the ambiguous responses."""
    verdicts = check_history(operations)
    if not any(operation.answer for operation in operations):
        return Weighed(verdicts, operations)

    responses = AmbiguousResponses(operations)
    broken = {verdict.key for verdict in verdicts if verdict.outcome is SearchOutcome.NOT_LINEARIZABLE}
    credible = (operation for operation in responses.credible if operation.key in broken)
    again = {verdict.key: verdict for verdict in check_history(credible)}

    decided = {key for key, verdict in again.items() if verdict.outcome is not SearchOutcome.NOT_LINEARIZABLE}
    others = {operation.key for operation in operations} - decided
    return Weighed(
        [again.get(verdict.key, verdict) for verdict in verdicts],
        responses.credible,
        responses.questions(decided),
        responses.questions(others),
    )


class AmbiguousResponses:
    """The ambiguous responses of a history."""

    def __init__(self, operations: Sequence[Operation]) -> None:
        self._operations = operations
        self._found = {
            str(operation.output) for operation in operations if operation.op == "get" and operation.result == "ok"
        }
        self._begins: dict[str, int] = {}  # when the first write of each key began
        for operation in operations:  # in the order of their calls
            if operation.is_write:
                self._begins.setdefault(operation.key, operation.call)

    @cached_property
    def credible(self) -> list[Operation]:
        """All operations, with ambiguous responses treated as unknown outcomes."""
        return [
            msgspec.structs.replace(operation, result="unknown", return_=None, output=None)
            if self._meaning(operation)
            else operation
            for operation in self._operations
        ]

    def _meaning(self, one: Operation) -> str:
        """How an ambiguous response is currently interpreted; "" if the response is not ambiguous."""
        if one.op == "put" and one.result == "fail":
            return "not done" if self._is_shown(one) else ""
        if one.result != "ok" or not one.answer:
            return ""
        if one.op == "put":
            return "done" if not self._is_shown(one) and self._is_new(one, self._of_done) else ""
        return "missing" if one.found is None and self._is_written(one) and self._is_new(one, self._of_missing) else ""

    def _is_shown(self, write: Operation) -> bool:
        return str(write.value) in self._found

    def _is_written(self, read: Operation) -> bool:
        """Whether a write of the key had begun before the response."""
        return self._begins.get(read.key, read.end) < read.end

    @cached_property
    def _of_done(self) -> Counter[str]:
        """The forms of responses to writes that are known to have succeeded."""
        return Counter(
            _form(operation)
            for operation in self._operations
            if operation.op == "put" and operation.result == "ok" and self._is_shown(operation)
        )

    @cached_property
    def _of_missing(self) -> Counter[str]:
        """The forms of responses about keys that nobody had written."""
        reads = (
            operation
            for operation in self._operations
            if operation.op == "get" and operation.result == "ok" and operation.found is None
        )
        return Counter(_form(read) for read in reads if not self._is_written(read))

    def _is_new(self, one: Operation, forms: Counter[str]) -> bool:
        if forms.total() < PROVEN_MIN or len(forms) > max(1, FORMS_SHARE_MAX * forms.total()):
            return False
        return _form(one) not in forms

    def questions(self, keys: Iterable[str]) -> list[str]:
        """Questions about the ambiguous responses on these keys, one per form."""
        chosen = {*keys}
        groups: dict[tuple[str, str], list[Operation]] = defaultdict(list)
        for operation in self._operations:
            if operation.key in chosen and (meaning := self._meaning(operation)):
                groups[meaning, _form(operation)].append(operation)
        return [self._question(meaning, group) for (meaning, _), group in groups.items()]

    def _question(self, meaning: str, group: Sequence[Operation]) -> str:
        one = group[0]
        what = counted(len(group), "write" if one.is_write else "read")
        usual = self._of_done if meaning == "done" else self._of_missing
        others = [other for other in self._operations if other.op == one.op and _form(other) in usual]
        compared = ""
        if meaning != "not done" and others:
            compared = f" For comparison, another response with this meaning is `{shortened(others[0].answer)}`."

        nodes = listed(sorted({each.node for each in group}))
        return (
            f"What does the response `{shortened(one.answer)}` mean? {nodes} sent it for {what}, such as {one.name}. "
            f"It {ASK[meaning]}.{compared} Describe it in server.yaml, or handle it in the client program."
        )


def _form(one: Operation) -> str:
    """The response with its variable parts (words that contain a digit) masked. The status code is kept."""
    status = STATUS.match(one.answer)
    end = status.end() if status else 0
    return one.answer[:end] + VARIABLE.sub("#", one.answer[end:])
