"""Histories from files, and errors in them."""

import json
from typing import Any

import pytest

from raftlab.verdict.linearizability import HistoryError, read_history

GOOD: dict[str, Any] = {
    "client": "c1",
    "id": 1,
    "op": "put",
    "key": "k",
    "value": "v",
    "expected": None,
    "call": 10,
    "return": 20,
    "result": "ok",
    "output": None,
}


def read(*lines: dict[str, Any] | str) -> list[Any]:
    texts = [line if isinstance(line, str) else json.dumps(line) for line in lines]
    return read_history((f"history.jsonl:{number}", text) for number, text in enumerate(texts, start=1))


def test_operations_are_sorted_by_call() -> None:
    history = read({**GOOD, "id": 2, "call": 15}, GOOD, {**GOOD, "id": 3, "return": None, "result": "unknown"})
    assert [operation.name for operation in history] == ["c1#1", "c1#3", "c1#2"]


def test_unknown_operation_may_take_effect_after_its_return() -> None:
    """Other programs write the time at which the client gave up."""
    (operation,) = read({**GOOD, "result": "unknown"})
    assert operation.return_ is None


@pytest.mark.parametrize(
    ("line", "problem"),
    [
        ("{", "not a valid operation"),
        ({**GOOD, "op": "swap"}, "swap"),
        ({**GOOD, "call": "ten"}, "$.call"),
        ({**GOOD, "return": 9}, "return at or after call 10, found 9"),
        ({**GOOD, "return": None}, "expected a return time"),
        ({**GOOD, "value": None}, "a string value, found None"),
        ({**GOOD, "op": "cas", "output": None}, "(bool), found None"),
        ({key: value for key, value in {**GOOD, "op": "cas"}.items() if key != "expected"}, "`expected`"),
        ({key: value for key, value in {**GOOD, "op": "get"}.items() if key != "output"}, "found none"),
        ({**GOOD, "op": "incr", "value": "x"}, "a 64-bit integer value, found 'x'"),
        ({**GOOD, "op": "append", "output": True}, "(int), found True"),
    ],
)
def test_error_names_the_line_and_the_problem(line: dict[str, Any] | str, problem: str) -> None:
    with pytest.raises(HistoryError) as raised:
        read({**GOOD, "id": 0}, line)
    assert str(raised.value).startswith("history.jsonl:2: ")
    assert problem in str(raised.value)
    assert raised.value.exit_code == 1


def test_duplicate_record_is_reported_with_both_lines() -> None:
    with pytest.raises(HistoryError, match=r"history\.jsonl:2: .*c1#1 is already recorded at history\.jsonl:1"):
        read(GOOD, GOOD)
