"""Classifying a violation takes linear work. The test counts executed lines, which do not depend on the load."""

import sys

import pytest
from msgspec.structs import replace

from raftlab.checker.check import check_run
from raftlab.checker.facts import Histories, Run
from tests.unit.histories import recorded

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

    assert run.histories.explanations  # the search has its own step limit, so it is not counted
    previous = sys.gettrace()
    sys.settrace(count)
    try:
        check_run(run)
    finally:
        sys.settrace(previous)
    return lines


@pytest.mark.parametrize("allows_stale_reads", [False, True])
@pytest.mark.parametrize("wrong", WRONG_OUTPUTS)
@pytest.mark.parametrize("writes", ["put", "put cas", "incr", "put append", "put cas append incr"])
def test_work_grows_linearly(writes, wrong, allows_stale_reads):
    small, large = (
        lines_to_check(
            Run(histories=Histories(failed_history(size, writes, wrong)), allows_stale_reads=allows_stale_reads)
        )
        for size in (500, 2000)
    )
    assert large < 6 * small, "linear growth is a factor of 4, and quadratic growth 16"
