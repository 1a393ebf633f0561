"""Random histories of a few operations, and a checker that tries every order."""

import itertools
from typing import Any

import msgspec
from hypothesis import strategies as st

from raftlab.base.history import Operation
from raftlab.verdict.linearizability.model import State, effect
from tests.raftlab.verdict.histories import operation


def brute_force(history: list[Operation]) -> bool:
    """Try each subset of the writes without a response in each possible order."""
    required = [operation for operation in history if operation.result == "ok"]
    optional = [operation for operation in history if operation.result == "unknown" and operation.is_write]
    return any(
        _explains(order)
        for count in range(len(optional) + 1)
        for chosen in itertools.combinations(optional, count)
        for order in itertools.permutations([*required, *chosen])
    )


def until(history: list[Operation], completed: list[Operation]) -> list[Operation]:
    """The history up to the last of these responses."""
    end = max((operation.return_ or 0 for operation in completed), default=-1)
    return [
        operation
        if operation in completed
        else msgspec.structs.replace(operation, result="unknown", return_=None, output=msgspec.UNSET)
        for operation in history
        if operation.call <= end and operation.result != "fail"
    ]


def _precedes(first: Operation, second: Operation) -> bool:
    is_same_client = first.client == second.client and first.id < second.id and second.result == "ok"
    return first.end < second.call or (first.end == second.call and is_same_client)


def _explains(order: tuple[Operation, ...]) -> bool:
    state: State = None
    for place, current in enumerate(order):
        if any(_precedes(later, current) for later in order[place + 1 :]):
            return False
        state, output = effect(state, current)
        if current.result == "ok" and output != current.output:
            return False
    return True


# Swaps, appends and increments can turn these values into each other.
TEXTS = ["", "1", "2", "12", "100", "a", "ab", "b", "aaaa"]
texts = st.sampled_from(TEXTS)


def arguments(draw: st.DrawFn, op: str, held: State) -> dict[str, Any]:
    """Arguments for an operation on a key with the value `held`."""
    if op == "cas":
        return {"value": draw(texts), "expected": draw(st.just(held) | st.none() | texts)}
    if op == "incr":
        return {"value": draw(st.sampled_from([1, 2, -95]))}
    return {"value": draw(texts)} if op in ("put", "append") else {}


def wrong_outputs(op: str) -> st.SearchStrategy[Any]:
    return {
        "put": st.none(),
        "get": st.none() | texts | st.sampled_from(["3", "1a", "aba"]),
        "cas": st.booleans(),
        "append": st.integers(0, 5),
        "incr": st.none() | st.integers(-2, 5),
        "delete": st.booleans(),
    }[op]


@st.composite
def small_histories(
    draw: st.DrawFn, right: bool, ops: str = "put cas append incr get delete", clients: int = 6
) -> list[Operation]:
    """Up to six operations, which took effect one after the other. Unless it is `right`, some responses are random."""
    history = []
    state: State = None
    for number in range(draw(st.integers(1, 6))):
        no_response = draw(st.booleans())
        op = draw(st.sampled_from([op for op in ops.split() if not (no_response and op in ("get", "delete"))]))
        moment = 10 * number
        call = moment - draw(st.sampled_from([0, 5, 15, 25]))
        back = None if no_response else moment + draw(st.sampled_from([0, 5, 15, 25]))
        output = draw(st.sampled_from([None, msgspec.UNSET]))  # other programs do not record lengths and sums
        asked = operation(f"c{number % clients}", number, op, call, back, output=output, **arguments(draw, op, state))
        state, output = effect(state, asked)
        if not right and draw(st.integers(0, 3)) == 0:
            output = draw(wrong_outputs(op))
        history.append(msgspec.structs.replace(asked, output=None if no_response else output))
    return sorted(history, key=lambda operation: operation.call)
