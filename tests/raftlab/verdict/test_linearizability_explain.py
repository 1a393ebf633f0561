"""The explanation of a violation: few operations, the value before them, and the writers."""

import pytest
from msgspec import UNSET

from raftlab.base.history import Operation
from raftlab.verdict.explaining.client_words import describe
from raftlab.verdict.explaining.finding_text import not_linearizable
from raftlab.verdict.linearizability import Explanation, check_history
from raftlab.verdict.words import utc
from tests.raftlab.verdict.histories import operation, recorded


def explain(history: list[Operation]) -> Explanation:
    [explanation] = [verdict.explanation for verdict in check_history(history) if verdict.explanation]
    return explanation


def with_stale_read(before: int) -> list[Operation]:
    """`before` puts, then a read that returns the last value but one."""
    puts = [operation("a", number, "put", 10 * number, 10 * number + 5, value=f"v{number}") for number in range(before)]
    stale = operation("b", 1, "get", 10 * before, 10 * before + 5, output=f"v{before - 2}")
    return [*puts, stale]


def test_stale_read_is_explained_with_both_writers() -> None:
    explanation = explain([*with_stale_read(100), operation("b", 2, "get", 1100, 1110, output="v99")])
    assert [operation.name for operation in explanation.involved] == ["a#98", "a#99"]
    assert (explanation.value, explanation.stuck.name) == ("v99", "b#1")
    violation = not_linearizable(explanation, lambda moment_ns: utc(moment_ns))
    assert violation.what == "Client b read 'v98', but key k had the value 'v99'."
    assert violation.why == (
        "All responses before b#1 (00:16:40.000 to 00:16:45.000) are consistent with an ordering that ends "
        "with this value.",
        "a#98 (00:16:20.000 to 00:16:25.000): client a wrote 'v98'.",
        "a#99 (00:16:30.000 to 00:16:35.000): client a wrote 'v99'.",
    )


def test_conflicting_swaps_are_both_named() -> None:
    explanation = explain(
        [
            operation("a", 1, "put", 0, 1, value="x"),
            operation("b", 1, "cas", 2, 10, expected="x", value="y", output=True),
            operation("c", 1, "cas", 2, 12, expected="x", value="z", output=True),
            operation("d", 1, "get", 20, 21, output="y"),
        ]
    )
    assert (explanation.stuck.name, explanation.value) == ("c#1", "y")
    assert [operation.name for operation in explanation.involved] == ["a#1", "b#1"]


def test_first_wrong_response_of_a_long_history_is_found() -> None:
    history = recorded(3, operations=600, clients=6, keys=1, unknown=0.01)
    end = max(operation.return_ or operation.call for operation in history)
    history.append(operation("z", 1, "get", end + 1, end + 2, key="k0", output="never written"))
    assert explain(history).stuck.name == "z#1"


def test_earlier_read_proves_the_newer_value() -> None:
    """The newer write has no response yet, and a later write proves nothing."""
    explanation = explain(
        [
            operation("a", 1, "put", 0, 10, value="old"),
            operation("b", 1, "put", 20, 100, value="new"),
            operation("c", 1, "get", 30, 40, output="new"),
            operation("d", 1, "get", 50, 60, output="old"),
            operation("a", 2, "put", 51, 55, value="later"),
        ]
    )
    assert (explanation.stuck.name, explanation.value) == ("d#1", "new")
    assert [operation.name for operation in explanation.involved] == ["a#1", "b#1", "c#1"]
    assert explanation.loss is None


def test_counter_that_returns_a_number_twice_is_named() -> None:
    increments = [
        operation("a", number, "incr", 9 * number, 9 * number + 5, value=1, output=number) for number in (1, 2, 3)
    ]
    explanation = explain([*increments, operation("b", 1, "incr", 50, 60, value=1, output=3)])
    assert (explanation.stuck.name, explanation.value) == ("b#1", "3")
    assert explanation.involved[-1] == increments[-1]


def test_value_that_needs_a_long_search_is_left_out(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftlab.verdict.linearizability.explain.STEPS_MAX", 1)
    writes = [
        operation("a", number, "append", 10 * number, 10 * number + 5, value="x", output=number) for number in (1, 2)
    ]
    explanation = explain([*writes, operation("b", 1, "get", 50, 60, output="never written")])
    assert explanation.value is UNSET
    violation = not_linearizable(explanation, lambda moment_ns: utc(moment_ns))
    assert (
        violation.what
        == "Client b read 'never written', which is inconsistent with every ordering of the operations on key k."
    )


@pytest.mark.slow
def test_long_chain_of_appends_is_shortened() -> None:
    appends = [
        operation("a", number, "append", 9 * number, 9 * number + 5, value="x", output=number)
        for number in range(1, 50)
    ]
    explanation = explain([*appends, operation("b", 1, "get", 900, 901, output="x" * 48)])
    assert explanation.involved == tuple(appends[-3:])


def test_explainable_write_is_not_reported() -> None:
    explanation = explain(
        [
            operation("a", 1, "put", 0, 1, value="start"),
            operation("a", 2, "get", 2, 3, output="start"),
            operation("b", 1, "put", 4, 50, value="aaaaaaaa"),
            operation("c", 1, "cas", 5, 50, expected="aaaaaaaa", value="b", output=True),
            operation("d", 1, "get", 6, 50, output="zzz"),
            operation("e", 1, "append", 7, 50, value="c", output=2),
        ]
    )
    assert explanation.stuck.name == "d#1"


def test_operation_without_response_has_no_result():
    assert describe(operation("c1", 1, "get", 0, None)) == "client c1 asked to read the key, no response"
    assert describe(operation("c1", 1, "get", 0, 1)) == "client c1 read that the key does not exist"


@pytest.mark.parametrize(
    ("expected", "end", "output", "words"),
    [
        (None, 1, False, "found that the key exists, so it did not write 'b'"),
        (None, 1, True, "created the key with 'b'"),
        (None, None, None, "asked to create the key with 'b', no response"),
        ("", 1, False, "did not find '', so it did not write 'b'"),
    ],
)
def test_cas_that_expects_no_value_creates_the_key(expected, end, output, words):
    cas = operation("c1", 1, "cas", 0, end, expected=expected, value="b", output=output)

    assert describe(cas) == f"client c1 {words}"
