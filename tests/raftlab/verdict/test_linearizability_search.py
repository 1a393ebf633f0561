"""The checker against histories with a known result, and against a simple second checker."""

import msgspec
import pytest
from hypothesis import given, settings

from raftlab.base.history import Operation
from raftlab.verdict.linearizability import SearchOutcome, check_history
from tests.raftlab.verdict.histories import operation, recorded
from tests.raftlab.verdict.small_histories import brute_force, small_histories, until

GOOD = {
    "a put without a response explains why a swap failed": [
        operation("a", 1, "put", 0, 1, value="x"),
        operation("b", 1, "put", 2, None, value="y"),
        operation("c", 1, "cas", 5, 6, expected="x", value="z", output=False),
    ],
    "an append without a response before a completed one, shown by the length and the content": [
        operation("a", 1, "append", 0, None, value="ab"),
        operation("b", 1, "append", 5, 6, value="cd", output=4),
        operation("b", 2, "get", 7, 8, output="abcd"),
    ],
    "a swap for something shorter, without a response, before an append": [
        operation("a", 1, "put", 0, None, value="aaaaaaaa"),
        operation("b", 1, "cas", 1, None, expected="aaaaaaaa", value="b"),
        operation("c", 1, "append", 5, 6, value="c", output=2),
        operation("c", 2, "get", 7, 8, output="bc"),
    ],
    "a swap without a response that needs an append without a response": [
        operation("a", 1, "put", 0, 1, value="a"),
        operation("b", 1, "append", 2, None, value="b"),
        operation("c", 1, "cas", 3, None, expected="ab", value="x"),
        operation("d", 1, "get", 10, 11, output="x"),
    ],
    "an increment of something that is no number": [
        operation("a", 1, "put", 0, 1, value="x"),
        operation("a", 2, "incr", 2, 3, value=1, output=None),
        operation("a", 3, "get", 4, 5, output="x"),
    ],
    "a put of the value that is there takes effect after a delete": [
        operation("a", 1, "put", 0, 1, value="x"),
        operation("b", 1, "put", 2, 20, value="x"),
        operation("c", 1, "delete", 2, 10, output=True),
        operation("c", 2, "get", 11, 12),
        operation("c", 3, "get", 21, 22, output="x"),
    ],
    "a failed put did nothing": [
        operation("a", 1, "put", 0, 1, value="x", result="fail"),
        operation("a", 2, "get", 2, 3),
    ],
}

BAD = {
    "a stale read": [
        operation("a", 1, "put", 0, 1, value="x"),
        operation("a", 2, "put", 2, 3, value="y"),
        operation("b", 1, "get", 4, 5, output="x"),
    ],
    "a lost write": [
        operation("a", 1, "put", 0, 1, value="x"),
        operation("b", 1, "get", 2, 3),
    ],
    "an increment applied twice": [
        operation("a", 1, "incr", 0, 1, value=1, output=1),
        operation("b", 1, "get", 2, 3, output="2"),
    ],
    "a deleted value that is still there": [
        operation("a", 1, "put", 0, 1, value="x"),
        operation("a", 2, "delete", 2, 3, output=True),
        operation("a", 3, "get", 4, 5, output="x"),
    ],
    "two swaps of one value": [
        operation("a", 1, "put", 0, 1, value="x"),
        operation("b", 1, "cas", 2, 10, expected="x", value="y", output=True),
        operation("c", 1, "cas", 2, 10, expected="x", value="z", output=True),
    ],
    "a failed put that is read": [
        operation("a", 1, "put", 0, 1, value="x", result="fail"),
        operation("a", 2, "get", 2, 3, output="x"),
    ],
    "a put without a response that takes effect twice": [
        operation("a", 1, "put", 0, None, value="x"),
        operation("b", 1, "get", 1, 2, output="x"),
        operation("b", 2, "put", 3, 4, value="y"),
        operation("b", 3, "get", 5, 6, output="x"),
    ],
    "reads that see two writes in different orders": [
        operation("a", 1, "put", 0, 100, value="x"),
        operation("b", 1, "put", 0, 100, value="y"),
        operation("c", 1, "get", 10, 11, output="x"),
        operation("c", 2, "get", 12, 13, output="y"),
        operation("c", 3, "get", 14, 15, output="x"),
    ],
}


@pytest.mark.parametrize("history", GOOD.values(), ids=GOOD.keys())
def test_linearizable_history_passes(history: list[Operation]) -> None:
    assert all(verdict.outcome is SearchOutcome.LINEARIZABLE for verdict in check_history(history))


@pytest.mark.parametrize("history", BAD.values(), ids=BAD.keys())
def test_history_that_is_not_linearizable_fails(history: list[Operation]) -> None:
    [verdict] = check_history(history)
    assert verdict.outcome is SearchOutcome.NOT_LINEARIZABLE
    assert verdict.explanation is not None


@pytest.mark.parametrize("seed", range(30))
def test_history_of_an_atomic_store_is_linearizable(seed: int) -> None:
    history = recorded(seed, operations=400, clients=2 + seed % 7, keys=1 + seed % 3, unknown=0.02)
    assert {verdict.outcome for verdict in check_history(history)} == {SearchOutcome.LINEARIZABLE}


def test_many_clients_on_one_key_are_decided() -> None:
    """Most of the valid orders are found only because dead ends are recognized (observed_values.py)."""
    history = recorded(1, operations=1500, clients=16, keys=1, ops="put get", unknown=0.01)
    [verdict] = check_history(history, steps_max=100_000)
    assert verdict.outcome is SearchOutcome.LINEARIZABLE


@pytest.mark.parametrize("seed", range(30))
def test_stale_read_is_found(seed: int) -> None:
    history = recorded(seed, operations=300, clients=4, keys=1, ops="put get", unknown=0.02)
    reads = [place for place, read in enumerate(history) if read.op == "get" and read.result == "ok"]
    old = history[reads[len(reads) // 3]].output
    late = reads[len(reads) * 2 // 3]
    history[late] = msgspec.structs.replace(history[late], output=old)
    [verdict] = check_history(history)
    assert verdict.outcome is SearchOutcome.NOT_LINEARIZABLE
    assert verdict.explanation is not None
    assert verdict.explanation.stuck == history[late]


@settings(max_examples=500)
@given(small_histories(right=True, clients=2))
def test_histories_with_a_valid_order_pass(history: list[Operation]) -> None:
    [verdict] = check_history(history)
    assert verdict.outcome is SearchOutcome.LINEARIZABLE


@pytest.mark.slow
@settings(max_examples=700)
@given(small_histories(right=False, clients=2))
def test_search_agrees_with_a_brute_force_search(history: list[Operation]) -> None:
    [verdict] = check_history(history)
    assert (verdict.outcome is SearchOutcome.LINEARIZABLE) == brute_force(history)
    if verdict.explanation is not None:
        completed = sorted(
            (operation for operation in history if operation.result == "ok"),
            key=lambda operation: operation.return_ or 0,
        )
        place = completed.index(verdict.explanation.stuck)
        assert brute_force(until(history, completed[:place]))
        assert not brute_force(until(history, completed[: place + 1]))


def test_long_search_ends_as_undecided() -> None:
    [verdict] = check_history(recorded(1, operations=50, clients=4, keys=1), steps_max=10)
    assert verdict.outcome is SearchOutcome.UNDECIDED
