"""Try cas, append and incr before the experiments, so that a wrong description is not blamed on the server."""

from collections.abc import Callable, Iterator, Sequence
from typing import assert_never

from raftlab.servers.clients.responses import ServerAnswer
from raftlab.servers.server_yaml.server_format import MoreOperation
from raftlab.servers.smoke_test.first_responses import SAID_MAX, WRONG_S, Problem

Ask = Callable[[str, str, str, str], ServerAnswer]  # takes an operation, key, value, and the expected value for a cas
Read = Callable[[str, str], str | None]  # waits for a key to have this value, and returns the last value read

FIXES = {
    "cas": 'Correct `swapped` or `mismatch` of `cas` in server.yaml, or "swapped" in the client program.',
    "append": "Correct `append` in server.yaml or in the client program.",
    "incr": "Correct `incr` in server.yaml or in the client program.",
}


def try_operations(operations: Sequence[MoreOperation], key: str, ask: Ask, read: Read) -> Problem | None:
    """Report the first operation that does not behave as described. Each uses its own key, prefixed with `key`."""
    for op in operations:
        if wrong := next(_mistakes(op, f"{key}{op}", ask, read), ""):
            return Problem(f"{op} does not work as described: {wrong}. {FIXES[op]}", WRONG_S)
    return None


def _mistakes(op: MoreOperation, key: str, ask: Ask, read: Read) -> Iterator[str]:
    # Each request consists of a value, the expected value for a cas, and the correct output.
    requests: list[tuple[str, str, bool | str | None]]
    if op == "cas":
        requests, final = [("b1", "a1", True), ("c1", "a1", False)], "b1"
        if (answer := ask("put", key, "a1", "")).result != "ok":
            yield f"the preceding put returned `{answer.said[:SAID_MAX]}`"
    elif op == "append":
        requests, final = [("a1_", "", None), ("b1_", "", None)], "a1_b1_"
    elif op == "incr":
        requests, final = [("1", "", "1"), ("1", "", "2")], "2"
    else:
        assert_never(op)
    for value, expected, output in requests:
        answer = ask(op, key, value, expected)
        found = {"cas": answer.swapped, "incr": answer.value}.get(op)
        if answer.result != "ok":
            yield f"the node responded `{answer.said[:SAID_MAX]}`, which does not count as success"
        if found not in (output, None):
            yield f"the result should be {output}, but the response `{answer.said[:SAID_MAX]}` counts as {found}"
    if (stored := read(key, final)) != final:
        yield f"the key should then have the value {final!r}, but has {stored!r}"
