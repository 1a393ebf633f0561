"""The quick check of periods against the search: both agree, also if responses are wrong."""

import random
from collections import Counter

import msgspec
import pytest
from msgspec import UNSET

from raftlab.base.history import Operation
from raftlab.verdict.linearizability import SearchOutcome, check_history
from raftlab.verdict.linearizability.periods import ContradictionError, Periods
from raftlab.verdict.linearizability.search import Search
from tests.raftlab.verdict.histories import recorded

REGISTER, LIST, ALL = "put get get cas", "append append get get", "put get get cas append incr delete"
BOTH = f"{REGISTER} {LIST}"


def with_mistakes(history: list[Operation], rng: random.Random) -> list[Operation]:
    """Some reads return another value of the history, and some swaps the opposite."""
    values = [operation.output for operation in history if operation.op == "get" and operation.result == "ok"]
    return [
        msgspec.structs.replace(operation, output=rng.choice(values) if operation.op == "get" else not operation.output)
        if operation.result == "ok" and operation.op in ("get", "cas") and rng.random() < 0.2
        else operation
        for operation in history
    ]


def decide(required: list[Operation], optional: list[Operation]) -> bool | None:
    try:
        return Periods(required, optional).is_complete or None
    except ContradictionError:
        return False


def without_lengths(history: list[Operation]) -> list[Operation]:
    """As Jepsen records appends."""
    return [
        msgspec.structs.replace(operation, output=UNSET) if operation.op == "append" else operation
        for operation in history
    ]


@pytest.mark.parametrize("has_lengths", [True, False])
@pytest.mark.parametrize(("ops", "decided_min"), [(REGISTER, 950), (LIST, 500), (BOTH, 500), (ALL, 100)])
def test_periods_agree_with_the_search(ops: str, decided_min: int, has_lengths: bool) -> None:
    found: Counter[bool | None] = Counter()
    for seed in range(1000):
        rng = random.Random(seed)
        history = recorded(seed, rng.randint(2, 14), clients=rng.randint(2, 5), keys=1, unknown=0.15, ops=ops)
        history = with_mistakes(history, rng) if seed % 3 else history
        history = history if has_lengths else without_lengths(history)
        required = [operation for operation in history if operation.result == "ok"]
        optional = [operation for operation in history if operation.result == "unknown" and operation.is_write]
        decided = decide(required, optional)
        found[decided] += 1
        if decided is not None:
            is_linearizable = Search(required, optional, steps_max=1_000_000).run() is SearchOutcome.LINEARIZABLE
            assert decided == is_linearizable, f"seed {seed}: {history}"
    assert min(found[True], found[False]) > 20
    assert found[True] + found[False] >= decided_min


@pytest.mark.parametrize("ops", [REGISTER, ALL])
def test_old_value_in_a_long_history_is_explained(ops: str) -> None:
    """A search would try every order of all operations before the read."""
    history = recorded(7, operations=8000, clients=12, keys=4, unknown=0.005, ops=ops)
    reads = [
        place for place, operation in enumerate(history) if operation.op == "get" and isinstance(operation.output, str)
    ]
    old = history[reads[len(reads) // 2]]
    late = next(place for place in reads[len(reads) * 3 // 4 :] if history[place].key == old.key)
    history[late] = msgspec.structs.replace(history[late], output=old.output)
    broken = [verdict for verdict in check_history(history) if verdict.outcome is not SearchOutcome.LINEARIZABLE]
    assert [verdict.explanation and verdict.explanation.stuck for verdict in broken] == [history[late]]
    assert broken[0].explanation
    assert broken[0].explanation.loss
    assert broken[0].explanation.loss.read == history[late]
    assert len(broken[0].explanation.involved) <= 6
