"""The color of a run of the workflow for GitHub Actions."""

import contextlib
import os
import subprocess
import sys

import pytest
import yaml

from raft_zmq.errors import RaftLabError
from raftlab.experiments.show import NOT_RUN, ResultRow, json_output
from raftlab.servers.server_yaml.github_workflow import TEMPLATE
from tests import ROOT

WARNING = "::warning title=Not checked::"


@pytest.mark.parametrize(
    ("statuses", "error", "code", "printed"),
    [
        (["passed", "passed"], None, 0, ""),
        (["passed", NOT_RUN, NOT_RUN], None, 0, f"{WARNING}b, c"),
        (["passed", "inconclusive"], None, 0, f"{WARNING}b"),
        (["passed"], KeyboardInterrupt(), 0, f"{WARNING}The run was interrupted."),
        (["passed"], KeyError("n4"), 1, f"{WARNING}The lab raised KeyError: 'n4'"),
        (["passed", "failed", NOT_RUN], None, 1, f"{WARNING}c"),
        (["inconclusive"], None, 1, f"{WARNING}a"),
        ([], RaftLabError("n1 ended.\nIt printed nothing."), 1, f"{WARNING}n1 ended."),
    ],
)
def test_lack_of_time_is_only_a_warning(tmp_path, capsys, statuses, error, code, printed):
    rows = [*map(ResultRow, "abc", statuses, strict=False)]
    with contextlib.suppress(RaftLabError, KeyboardInterrupt, KeyError), json_output(rows):
        if error:
            raise error
    (tmp_path / "result.json").write_text(capsys.readouterr().out)
    steps = yaml.safe_load(TEMPLATE.read_text())["jobs"]["experiments"]["steps"]
    (script,) = (step["run"] for step in steps if step.get("shell") == "python")
    environment = {**os.environ, "GITHUB_STEP_SUMMARY": "page.md"}
    done = subprocess.run([sys.executable, "-c", script], cwd=tmp_path, env=environment, capture_output=True, text=True)
    assert (done.returncode, done.stdout.strip(), done.stderr) == (code, printed, "")


@pytest.mark.parametrize("file", [TEMPLATE, ".github/workflows/make.yml", ".github/workflows/scheduled.yml"])
def test_workflow_allows_user_namespaces(file):
    jobs = yaml.safe_load((ROOT / file).read_text())["jobs"].values()
    (steps,) = (job["steps"] for job in jobs if "uses" not in job)  # the other jobs call make.yml

    assert any("apparmor_restrict_unprivileged_userns=0" in step.get("run", "") for step in steps)
