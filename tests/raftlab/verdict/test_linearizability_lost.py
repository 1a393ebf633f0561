"""An acknowledged write is called lost exactly if no allowed order of the writes gives the value of a read."""

import itertools
from typing import Any

import pytest
from hypothesis import given, settings

from raftlab.base.history import Operation
from raftlab.verdict.linearizability import Loss, check_history
from tests.raftlab.verdict.histories import operation
from tests.raftlab.verdict.small_histories import small_histories


def find_loss(history: list[Operation]) -> Loss | None:
    [verdict] = check_history(history)
    return verdict.explanation.loss if verdict.explanation else None


def changes(write: Operation) -> bool:
    """Whether the write may have changed the key."""
    rejected = write.output is None if write.op == "incr" else write.output is False
    return (
        write.op != "get" and write.result != "fail" and not (write.result == "ok" and write.op != "put" and rejected)
    )


def change(value: str | None, write: Operation) -> str | None:
    """The new value of the key. It shares no code with the checker's model, on purpose."""
    if write.op == "incr":
        text = value if value is not None else "0"
        return str(int(text) + int(write.value)) if text.removeprefix("-").isdigit() else value
    if write.op == "append":
        return (value or "") + str(write.value)
    if write.op == "cas" and write.result != "ok" and value != write.expected:
        return value
    return None if write.op == "delete" else str(write.value)


def results(required: list[Operation], optional: list[Operation]) -> set[str | None]:
    """The values after every allowed order of all `required` writes and any of the optional ones."""
    found = set()
    for count in range(len(optional) + 1):
        for chosen in itertools.combinations(optional, count):
            for order in itertools.permutations([*required, *chosen]):
                if all(before.call <= after.end for before, after in itertools.combinations(order, 2)):
                    value: str | None = None
                    for write in order:
                        value = change(value, write)
                    found.add(value)
    return found


def split(history: list[Operation], read: Operation) -> tuple[list[Operation], list[Operation]]:
    """The writes that were acknowledged before the read, and those that may have taken effect before it ended."""
    writes = [operation for operation in history if changes(operation) and operation.call <= read.end]
    acknowledged = [write for write in writes if write.end < read.call]
    return acknowledged, [write for write in writes if write not in acknowledged]


@pytest.mark.slow
@settings(max_examples=700)
@given(small_histories(right=False, ops="put cas append incr delete get get get"))
def test_loss_is_claimed_exactly_if_it_is_true(history: list[Operation]) -> None:
    reads = sorted(
        (operation for operation in history if operation.op == "get" and operation.result == "ok"),
        key=lambda write: write.end,
    )
    parts = [(read, *split(history, read)) for read in reads]
    missing = [
        read
        for read, acknowledged, others in parts
        if acknowledged and read.output not in results(acknowledged, others)
    ]
    loss = find_loss(history)
    assert (loss and loss.read.end) == (missing[0].end if missing else None)
    if loss and len(loss.writes) == 1:
        acknowledged, others = split(history, loss.read)
        [lost] = loss.writes
        assert loss.read.output not in results(
            [lost], [*others, *(write for write in acknowledged if write is not lost)]
        )


def puts(*values: str) -> list[Operation]:
    return [
        operation("a", number, "put", 10 * number, 10 * number + 5, value=value) for number, value in enumerate(values)
    ]


def read(output: Any, call: int = 1000) -> Operation:
    return operation("r", call, "get", call, call + 5, output=output)


@pytest.mark.parametrize(
    ("history", "lost"),
    [
        ([*puts("x", "y", "z"), read("x")], ["a#2"]),
        ([*puts("x", "y"), read("nobody wrote this")], ["a#1"]),
        ([*puts("x"), read(None)], ["a#0"]),
        ([operation("a", 1, "put", 0, 50, value="x"), operation("b", 1, "put", 0, 60, value="y"), read("x")], None),
        (
            [
                operation("a", 1, "append", 0, 5, value=",1", output=2),
                operation("a", 2, "append", 6, 9, value=",10", output=5),
                read(",10"),
            ],
            ["a#1"],
        ),
        (
            [operation("a", n, "incr", 9 * n, 9 * n + 5, value=1, output=n) for n in (1, 2)] + [read("1")],
            ["a#2", "a#1"],
        ),
        ([operation("a", n, "incr", 9 * n, 9 * n + 5, value=1, output=1) for n in (1, 2)] + [read("2")], None),
        ([*puts("x"), operation("b", 1, "delete", 1000, 1020, output=False), read(None)], ["a#0"]),
    ],
    ids=[
        "old value",
        "unknown value",
        "missing key",
        "either value",
        "part of a text",
        "one of two",
        "wrong response",
        "late response",
    ],
)
def test_missing_write_is_named(history: list[Operation], lost: list[str] | None) -> None:
    found = find_loss(history)
    assert (found and [write.name for write in found.writes]) == lost


def test_loss_after_another_mistake_is_found() -> None:
    """The first wrong response is that of an append, which cannot prove a loss."""
    wrong = operation("b", 1, "append", 20, 25, value="+", output=1)
    found = find_loss([*puts("x"), wrong, read("+")])
    assert found is not None
    assert [write.name for write in found.writes] == ["a#0"]


@pytest.mark.parametrize(
    ("later", "shown_by"),
    [
        ([read("x", 2000)], "r#2000"),
        ([read("x", 2000), read(None, 3000)], None),
        ([read("x", 2000), operation("b", 1, "put", 3000, 3005, value="y"), read("y", 4000)], "r#2000"),
        ([], None),
    ],
    ids=["old data", "an old leader", "replaced later", "no later read"],
)
def test_write_that_a_later_read_returns_is_not_lost(later: list[Operation], shown_by: str | None) -> None:
    found = find_loss([*puts("x"), read(None), *later])
    assert found is not None
    assert (found.shown_by and found.shown_by.name) == shown_by
