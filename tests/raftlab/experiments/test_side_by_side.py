"""`all` runs experiments side by side, and ends with what it did and did not cover."""

import os
import threading
from contextlib import ExitStack
from types import SimpleNamespace

import pytest

from raftlab.experiments import runner
from raftlab.experiments.plan.experiment_format import Expectations, Experiment
from raftlab.experiments.platform import ServerFailedError
from raftlab.experiments.runner import Runner, possible_jobs, run_apart
from raftlab.experiments.show import NOT_RUN, ResultRow, coverage, overall, show_coverage
from raftlab.verdict.findings import NodeCrashed


def run_all(names, jobs):
    running = Runner(SimpleNamespace(running=ExitStack(), forbids=lambda _: ""), seed=1, limit_s=600.0, rows=[])
    running.run_all({name: Experiment(name=name, lesson="x", steps=(), expect=Expectations()) for name in names}, jobs)
    return running.rows


def test_experiments_after_the_first_run_at_the_same_time(monkeypatch, capsys):
    both = threading.Barrier(2, timeout=30)

    def run_with_another(name, _):
        both.wait()
        return ResultRow(name, "passed", folder="run"), f"output of {name}\n"

    monkeypatch.setattr(Runner, "_run", lambda _, experiment, __: ResultRow(experiment.name, "passed", folder="run"))
    monkeypatch.setattr(runner, "run_apart", run_with_another)
    assert [row.name for row in run_all("abc", jobs=2)] == ["a", "b", "c"]
    assert capsys.readouterr().out.endswith("output of b\noutput of c\n")


def test_server_that_fails_at_its_start_gets_a_verdict_once(monkeypatch):
    def crash(*_):
        raise ServerFailedError(NodeCrashed("n2", 2))

    monkeypatch.setattr(Runner, "_run", crash)
    first, second = rows = run_all("ab", jobs=2)
    assert (first.findings[0].id, second.status, overall(rows)) == ("node-crashed", NOT_RUN, "failed")


@pytest.mark.slow
def test_row_comes_from_the_other_process(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    row, output = run_apart("three-writes", "raftlab experiment run three-writes --seed 1")
    assert (row.status, row.reached) == ("passed", ["read_after_write"])
    assert "PASSED  three-writes" in output


@pytest.mark.parametrize(("cores", "load", "jobs"), [(2, 0.1, 1), (4, 0.3, 2), (4, 3.0, 1), (64, 0.0, 4)])
def test_only_idle_cores_count(monkeypatch, cores, load, jobs):
    monkeypatch.setattr(os, "process_cpu_count", lambda: cores)
    monkeypatch.setattr(os, "getloadavg", lambda: (load, 0, 0))
    assert (possible_jobs(2), possible_jobs(0)) == (jobs, 1)


def test_coverage_names_what_was_left_out_and_why(capsys):
    rows = [
        ResultRow("a", "passed", reached=["rollback"]),
        ResultRow("b", "inconclusive", reached=["backlog"], missed=["snapshot_catch_up"]),
        ResultRow("c", NOT_RUN, "Out of time."),
    ]
    show_coverage(coverage(rows, {"d": "No failover.", "e": "No failover."}, ["cas: not described"]))
    assert capsys.readouterr().out.splitlines()[1:] == [
        "Covered: rollback",
        "Not covered:",
        "  - b: Not reached: snapshot_catch_up.",
        "  - c: Out of time.",
        "  - d, e: No failover.",
        "  - cas: not described",
    ]
