"""How the tests of experiments treat a stall of the machine, and a kill at an unlucky moment."""

import json
import subprocess
from contextlib import nullcontext

import pytest

from raftlab.experiments.judging.expectations import LAB, Result
from raftlab.verdict.check import check_run
from raftlab.verdict.reading.gather import gather
from tests.raftlab.experiments import verdicts
from tests.raftlab.servers.running import run_experiment
from tests.raftlab.verdict.verify_samples import Sample

STALL = Result(LAB, "inconclusive", "too slow to check everything (longest stall: proxy 2.50 s)")
PASSED, FAILED = Result("lost_writes", "passed", ""), Result("lost_writes", "failed", "")
NO_EFFECT = Result("faults", "inconclusive", "")


@pytest.mark.parametrize(
    ("runs", "error", "message"),
    [
        ([[STALL, PASSED], [STALL, PASSED], [PASSED]], None, None),
        ([[STALL, PASSED]] * 3, pytest.fail.Exception, r"(?s)stalled in all 3 runs.*run 3: .*proxy 2.50 s"),
        ([[STALL, FAILED]], AssertionError, "failed"),
        ([[NO_EFFECT, PASSED]], AssertionError, "faults"),
    ],
)
def test_only_a_stall_is_repeated(monkeypatch, tmp_path, runs, error, message):
    remaining = list(runs)
    monkeypatch.setattr(verdicts, "run", lambda *_: remaining.pop(0))
    with pytest.raises(error, match=message) if error else nullcontext():
        assert verdicts.assert_passes("leader-killed", nullcontext, tmp_path).name.endswith("-run-3")
    assert remaining == []


@pytest.mark.parametrize("outputs", [["{}\nINCONCLUSIVE", "PASSED"], ["{}\nFAILED"], ["INCONCLUSIVE"]])
def test_command_is_repeated_only_after_a_stall(monkeypatch, tmp_path, outputs):
    remaining = [output.format(f"inconclusive  lab  {STALL.detail}") for output in outputs]
    monkeypatch.setattr(subprocess, "run", lambda *_, **__: subprocess.CompletedProcess([], 0, remaining.pop(0)))
    assert run_experiment(tmp_path, "leader-killed")[1].split()[-1] == outputs[-1].split()[-1]
    assert remaining == []


def test_term_that_a_killed_node_stored_but_never_logged_is_no_gap(monkeypatch, tmp_path):
    """A node logs a term after it has synced it. Only in logs saved by hand does such a jump suggest a missing run."""
    monkeypatch.setattr(verdicts, "run", lambda *_: [PASSED])
    folder = verdicts.assert_passes("leader-killed", nullcontext, tmp_path)

    sample = Sample()
    restarted = sample.logs["raft-2"][0] | {"ts": "2026-05-04T12:00:30.000000Z", "term": 7, "last_log_index": 700}
    (sample.write(folder) / "raft-2-later.log").write_text(json.dumps(restarted))

    assert [gap for node in check_run(gather(folder)).coverage.nodes for gap in node.gaps] == []
