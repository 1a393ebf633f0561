"""The commands print what `make lab` shows, so the roles only pass it on."""

import json
import shlex
import subprocess

import click
import pytest
from click.testing import CliRunner

from client.scenario_log import ScenarioLog
from raftlab.experiments.run_folder import link_to
from raftlab.learning.safety import command as safety_command
from raftlab.verdict.command import verify
from raftlab.verdict.parsers.client_log import summary_of_pass
from raftlab.verdict.printed_verdict import wrap_command
from raftlab.verdict.report.command import report
from raftlab.verdict.safety_tests import SafetyTests
from raftlab.verdict.verdict import Violation
from tests.raftlab.verdict.verify_samples import Sample


def safety(monkeypatch, *options, **results):
    monkeypatch.setattr(safety_command, "run_tests", lambda *_: SafetyTests(code="the engine", **results))
    return CliRunner().invoke(safety_command.safety, options).output


def test_brief_pass_has_only_its_limits_and_the_verdict(tmp_path):
    Sample().write(tmp_path)
    (tmp_path / "safety-tests.json").write_text('{"code": "a.py", "passed": ["A"], "not_tested": ["Snapshots."]}')

    result = CliRunner().invoke(report, [str(tmp_path), "--verdict=brief"])

    unread, *rest = result.output.splitlines()
    assert unread.startswith("Not tested: The loss of")
    assert (result.exit_code, rest) == (0, ["Not tested: Snapshots.", "VERDICT: passed, 14 of 14 checks passed"])
    assert json.loads((tmp_path / "verdict.json").read_text())["ok"]


def test_anything_but_a_pass_is_printed_in_full_and_gets_its_report(tmp_path):
    (Sample().write(tmp_path) / "raft-2.log").unlink()

    result = CliRunner().invoke(report, [str(tmp_path), "--verdict=brief"])

    assert (result.exit_code, result.output) == (1, CliRunner().invoke(verify, [str(tmp_path)]).output)
    assert (tmp_path / "report.html").exists()


def test_steps_of_the_client_are_shown_only_on_request(capsys):
    with ScenarioLog("client", "", "").step("kill the leader", ""):
        pass
    log = click.unstyle(capsys.readouterr().out) + "RESULT: passed, 1 of 1 steps passed\n"

    step, result = summary_of_pass(log, shows_steps=True).splitlines()

    assert step.startswith("1: kill the leader ")
    assert step.endswith("s")
    assert summary_of_pass(log, shows_steps=False) == result == "1 of 1 steps passed"


def test_safety_tests_end_with_the_root_cause(monkeypatch):
    violations = [Violation(what="The cause.")]
    output = safety(monkeypatch, passed=["Figure8"], not_tested=["Disks."], violations=violations)

    assert output.index("Disks.") < output.index("Passed 1 scenario.") < output.index("The cause.")
    assert output.rstrip().endswith("The cause.")


@pytest.mark.parametrize(
    ("causes", "printed"),
    [(("One.",), "Usual cause: One."), (("One.", "Two."), "Usual causes:\n- One.\n- Two.")],
)
def test_simulated_failure_names_every_usual_cause(monkeypatch, causes, printed):
    output = safety(monkeypatch, "--json", violations=[Violation(what="W.", usual_causes=causes, repeat="raftlab")])
    assert json.loads(output)["summary"].endswith(f"W.\n{printed}\nTo repeat it, run:\n raftlab")


def test_wrapped_command_keeps_its_quoted_words():
    words = ["raftlab", "safety", "/home/a student/the  second try/my raft.py", "--only", "it's Figure 8"]
    lines = wrap_command(shlex.join(["printf", "%s,", *words]), width=30)

    assert len(lines) > 2
    assert subprocess.check_output(["sh", "-c", "\n ".join(lines)], text=True).split(",")[:-1] == words


def test_link_follows_the_newest_experiment(tmp_path):
    for name in ("first", "second"):
        link_to(tmp_path / "experiments" / name, tmp_path / "latest")

    assert str((tmp_path / "latest").readlink()) == "experiments/second"
