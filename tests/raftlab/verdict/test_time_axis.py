"""The operations of clients are placed on the time axis of the node logs."""

from pathlib import Path

import msgspec
import pytest

from raft_zmq.events import BecameLeader
from raftlab.verdict.facts import Run
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.times import unix_s, utc_offset_s
from tests.raftlab.verdict.verify_samples import Sample


def moved(run: Run, to_s: float) -> Run:
    """Let the first operation begin at this time of the clients' clock."""
    delta = round(to_s * 1e9) - run.histories.operations[0].call
    run.histories.operations = [
        msgspec.structs.replace(
            operation, call=operation.call + delta, return_=operation.return_ and operation.return_ + delta
        )
        for operation in run.histories.operations
    ]
    return run


@pytest.fixture
def run(tmp_path: Path) -> Run:
    return gather(Sample().write(tmp_path))


def begin_s(run: Run) -> float:
    """Unix time of the first log line."""
    return unix_s(run.logs[0].events[0])


def test_unix_times_stay(run: Run) -> None:
    begin = begin_s(run)
    assert utc_offset_s(moved(run, begin + 1)) == (0.0, True)


def test_times_of_another_clock_begin_with_first_entry(run: Run) -> None:
    begin = begin_s(run)
    run.histories.operations = run.histories.operations[:40]
    offset, exact = utc_offset_s(moved(run, 1e9))
    assert not exact
    assert 1e9 + offset == pytest.approx(begin + 2, abs=0.01)


def test_writes_that_a_leader_lacks_ended_after_its_election(run: Run) -> None:
    offset, _ = utc_offset_s(moved(run, 1e9))
    writes = sorted(
        operation.return_ for operation in run.histories.operations if operation.is_write and operation.result == "ok"
    )
    elected = max(run.of(BecameLeader), key=unix_s)
    assert writes[elected.event.last_log_index] / 1e9 + offset == pytest.approx(unix_s(elected))
