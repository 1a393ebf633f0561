"""The evidence of a run stays in order when the system clock is set."""

import json
import subprocess
import sys
import time

import pytest

from raftlab.base import steady_clock
from raftlab.clusters.processes import NodeProcesses
from raftlab.clusters.workload.history import now_ns
from raftlab.verdict.times import to_unix_s
from raftlab.verdict.words import utc

HOUR_NS = 3600 * 10**9


@pytest.fixture(params=[-HOUR_NS, HOUR_NS])
def before_jump_ns(request, monkeypatch):
    before_ns = now_ns()
    real_ns = time.time_ns
    monkeypatch.setattr(time, "time_ns", lambda: real_ns() + request.param)
    monkeypatch.setattr(time, "time", lambda: time.time_ns() / 1e9)
    return before_ns


def test_history_neither_jumps_nor_stands_still(before_jump_ns):
    assert 0 < now_ns() - before_jump_ns < HOUR_NS / 2


def test_logged_event_gets_the_time_of_the_history(before_jump_ns, tmp_path):
    nodes = NodeProcesses(tmp_path)
    nodes.begin(str(tmp_path), ["n1"], ".log")

    nodes.store("n1", f'{{"ts":"{utc(time.time())}","event":"became_leader"}}'.encode())

    logged_s = to_unix_s(json.loads((tmp_path / "n1.log").read_text())["ts"])
    assert logged_s == pytest.approx(before_jump_ns / 1e9, abs=60)


def test_helper_that_starts_after_a_jump_shares_the_clock():
    program = "import time; time.time_ns = lambda: 0; from raftlab.base.steady_clock import now_ns; print(now_ns())"
    before_ns = now_ns()

    printed = subprocess.check_output([sys.executable, "-c", program], env=steady_clock.environment())

    assert before_ns < int(printed) < now_ns()
