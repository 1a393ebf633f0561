"""A failed history takes no quadratic work. The tests count executed lines, which do not depend on the load."""

import sys

import pytest
from msgspec.structs import replace

from raftlab.verdict.check import check_run
from raftlab.verdict.facts import Histories, Run
from tests.raftlab.verdict.histories import operation, recorded
from tests.support.sampling import sweep

pytestmark = pytest.mark.slow

ALL_WRITES = "put cas append incr"
WRONG_OUTPUTS = {"stale": lambda earlier: earlier.output, "absent": lambda _: None, "unwritten": lambda _: "999999"}


def failed_history(size, writes, wrong):
    history = recorded(seed=1, operations=size, clients=2, keys=1, ops=f"get {writes}")
    reads = [read for read in history if read.op == "get" and read.output]
    early, late = reads[len(reads) // 3], reads[len(reads) * 2 // 3]
    return [replace(late, output=WRONG_OUTPUTS[wrong](early)) if made is late else made for made in history]


def lines_to_check(run):
    lines = 0

    def count(*_):
        nonlocal lines
        lines += 1
        return count

    previous = sys.gettrace()
    sys.settrace(count)
    try:
        check_run(run)
    finally:
        sys.settrace(previous)
    assert run.histories.explanations
    return lines


@pytest.mark.parametrize("allows_stale_reads", [False, True])
@pytest.mark.parametrize("wrong", WRONG_OUTPUTS)
@pytest.mark.parametrize("writes", sweep(["put", "put cas", "incr", "put append", ALL_WRITES], ALL_WRITES))
def test_classification_grows_linearly(writes, wrong, allows_stale_reads):
    histories = [Histories(failed_history(size, writes, wrong)) for size in (500, 2000)]
    assert all(failed.explanations for failed in histories)  # not counted: their bisection takes O(n log n)
    small, large = (
        lines_to_check(Run(histories=failed, allows_stale_reads=allows_stale_reads)) for failed in histories
    )
    assert large < 6 * small, "linear growth is a factor of 4, and quadratic growth 16"


def lost_append(size):
    parts = [f"<{number}>" for number in range(size)]
    yield from ({"op": "append", "value": part} for part in parts)
    yield {"op": "get", "output": "".join(parts).replace("<5>", "")}


def stale_and_lost_keys(size):
    for key in map(str, range(size)):
        yield {"op": "put", "key": key, "value": key}
        yield {"op": "get", "key": key}
        if int(key) < size / 2:
            yield {"op": "get", "key": key, "output": key}


@pytest.mark.parametrize("steps", sweep([lost_append, stale_and_lost_keys], lost_append))
def test_work_grows_linearly_with_appends_and_keys(steps):
    def lines(size):
        history = [operation("c", at, call=2 * at, back=2 * at + 1, **step) for at, step in enumerate(steps(size))]
        return lines_to_check(Run(histories=Histories(history)))

    assert lines(2000) < 5 * lines(500)
