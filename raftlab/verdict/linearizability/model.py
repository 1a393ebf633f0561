"""The model of one key: the effect and the output of each operation.

A key's state is its value, or None if it does not exist. The model is independent of the nodes' key-value store, so
that each can be tested against the other.
"""

from typing import assert_never

from msgspec import UNSET

from raftlab.base.history import Operation, Output

State = str | None

INTEGER_MIN = -(2**63)
INTEGER_MAX = 2**63 - 1
INTEGER_DIGITS_MAX = 20  # with the sign


def effect(state: State, operation: Operation) -> tuple[State, Output]:
    """Return the new state and the output; a failed `incr` returns None and changes nothing."""
    value = operation.value
    match operation.op:
        case "get":
            return state, state
        case "delete":
            return None, UNSET if operation.output is UNSET else state is not None
        case "cas":
            return (str(value), True) if state == operation.expected else (state, False)
        case "append":
            longer = f"{state or ''}{value}"
            return longer, UNSET if operation.output is UNSET else len(longer.encode())
        case "incr":
            number = integer(state)
            if number is None or not INTEGER_MIN <= number + int(value or 0) <= INTEGER_MAX:
                return state, None
            total = number + int(value or 0)
            return str(total), UNSET if operation.output is UNSET else total
        case "put":
            return str(value), operation.output  # it has no output to check
        case _:
            assert_never(operation.op)


def integer(state: State) -> int | None:
    """Return the value as a number: 0 if the key does not exist, None if the value is not a decimal integer."""
    if state is None:
        return 0
    digits = state.removeprefix("-")
    return int(state) if len(state) <= INTEGER_DIGITS_MAX and digits.isascii() and digits.isdigit() else None
