"""Lesson 8 accepts a correct service, and each scenario finds the mistake that it is made for."""

import csv
import json
import re
from functools import partial

import pytest
from click.testing import CliRunner

from raftlab.cli import raftlab
from raftlab.learning.lessons.child import in_child
from raftlab.learning.lessons.explain import HIDDEN
from raftlab.learning.lessons.grade import SEEDS, SERVICE_LESSON, examine, run_all
from raftlab.learning.runtime.kinds import SERVICE
from raftlab.learning.runtime.load import import_class
from tests import ROOT
from tests.raftlab.learning.rafts.endless_loops import OUT_OF_CPU_TIME, without_wait

SOLUTION = ROOT / "examples" / "my_service.py"
MISTAKES = {
    "committed_commands": ('if request.op == "append" else ""', 'if request.op == "put" else ""'),
    "repeated_request": ("if request.number > number:", "if request.number > 0:"),
    "response_of_the_first_time": ("        return response\n", "        return self.values[request.key]\n"),
    "late_copy": ("if request.number > number:", "if request.number != number:"),
    "clients_count_for_themselves": ("request.client", '"all"'),
    "after_a_snapshot": ("self.values, self.last])", "self.values, {}])"),
    "read_waits": ("if read_index <= self.applied:", "if True:"),
}


def results(file, secret=""):
    """With the service in this process, which is much faster."""
    return list(run_all(partial(examine, import_class(file, SERVICE.method)), [SERVICE_LESSON], secret=secret))


def results_in_child(file):
    with in_child(file, kind=SERVICE) as examine_in_child:
        return list(run_all(examine_in_child, [SERVICE_LESSON]))


def test_secret_costs_the_solution_no_point():
    assert [result.scenario for result in results(SOLUTION, "a secret") if result.failure or result.unreadable] == []


def test_service_that_forgets_idle_clients_fails(tmp_path):
    forgets = "        self.last = dict(list(self.last.items())[-1024:])\n        return response\n"
    file = tmp_path / "my_service.py"
    file.write_text(SOLUTION.read_text().replace("        return response\n", forgets))

    assert [result.scenario for result in results(file) if result.failure] == ["LateCopy"]


@pytest.mark.parametrize("scenario", list(SERVICE_LESSON.scenarios())[:-SEEDS], ids=lambda scenario: scenario.name)
def test_a_scenario_finds_its_mistake(scenario, tmp_path):
    old, new = MISTAKES[scenario.run.__name__]
    file = tmp_path / "my_service.py"
    source = SOLUTION.read_text()
    assert old in source
    file.write_text(source.replace(old, new))
    failure = examine(import_class(file, SERVICE.method), SERVICE_LESSON, scenario).failure
    assert re.search("expected|must wait", failure.problem)
    assert failure.line


def test_the_first_failure_is_explained(tmp_path):
    file = tmp_path / "my_service.py"
    assert CliRunner().invoke(raftlab, ["new", "--service", str(file)]).exit_code == 0
    file.write_text(file.read_text().replace('        return ""\n', "        return self.unknown\n", 1))
    graded = CliRunner().invoke(raftlab, ["grade", str(file)])
    assert graded.exit_code == 1
    assert "Your class raised AttributeError" in graded.output
    assert f"{file}:18" in graded.output
    assert "0 of 11 points" in graded.output


def test_only_one_scenario_runs():
    graded = CliRunner().invoke(raftlab, ["grade", str(SOLUTION), "--only", "Random57"])
    assert graded.exit_code == 0
    assert "passed  Random57" in graded.output


def test_a_file_without_a_service_is_explained_once(tmp_path):
    file = tmp_path / "my_service.py"
    file.write_text(SOLUTION.read_text().replace("class MyService:", "class MyService"))
    graded = CliRunner().invoke(raftlab, ["grade", str(file)])
    assert str(graded.exception) == f"Cannot import {file}, line 8: SyntaxError: expected ':'"
    assert "FAILED" not in graded.output


def test_the_line_of_an_endless_call_is_named(tmp_path):
    file = tmp_path / "my_service.py"
    file.write_text(SOLUTION.read_text().replace("        self.applied = index\n", without_wait("while True: pass", 8)))
    first, *_, last = results_in_child(file)
    assert first.failure.problem == OUT_OF_CPU_TIME
    assert first.failure.code == "while True: pass"
    assert "did not run" in last.failure.problem


def test_a_service_that_waits_does_not_stop_the_grading(tmp_path, late_after_output):
    """It uses no processor time."""
    file = tmp_path / "my_service.py"
    waits = "        print('waits'); __import__('time').sleep(99)\n"
    file.write_text(SOLUTION.read_text().replace("        self.applied = index\n", waits))
    first, *_, last = results_in_child(file)
    assert "did not return" in first.failure.problem
    assert "sleep(99)" in first.failure.code
    assert "did not run" in last.failure.problem


def test_a_hidden_scenario_does_not_name_the_response(tmp_path):
    old, new = MISTAKES["repeated_request"]
    file = tmp_path / "my_service.py"
    file.write_text(SOLUTION.read_text().replace(old, new))
    failures = [result.failure for result in results(file, "a secret") if result.failure]
    assert failures
    assert {failure.problem for failure in failures} == {HIDDEN}


@pytest.mark.parametrize(("source", "points"), [(SOLUTION.read_text(), 11), ("class MyService", 0)])
def test_result_for_a_platform(source, points, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "my_service.py").write_text(source)
    graded = CliRunner().invoke(raftlab, ["grade", "my_service.py", "--lesson", "8", "--platform", "gradescope"])
    assert graded.exit_code == 0, graded.output
    (lesson,) = json.loads((tmp_path / "results.json").read_text())["tests"]
    assert (lesson["number"], lesson["score"], lesson["max_score"]) == ("8", points, 11)


@pytest.mark.nightly
def test_table_of_a_class(tmp_path, monkeypatch):
    """Each submission gets its points, its Raft in the same folder does not matter, and nothing is printed."""
    folder, table = tmp_path / "class", tmp_path / "marks.csv"
    (folder / "Ana García_1_file_").mkdir(parents=True)
    (folder / "Ana García_1_file_" / "service (2).py").write_text(f"{SOLUTION.read_text()}\nprint('hello')\n")
    (folder / "Ana García_1_file_" / "helper.py").write_text("A = 1\n")
    old, new = MISTAKES["read_waits"]
    (folder / "=1+1.py").write_text(SOLUTION.read_text().replace(old, new))
    (folder / "syntax.py").write_text("class MyService\n    def apply(self):")
    command = ["grade", str(folder), "--table", str(table)]
    assert "Add: --lesson 8" in str(CliRunner().invoke(raftlab, command).exception)
    (folder / "Ana García_1_file_" / "my_raft.py").write_text((ROOT / "examples" / "my_raft.py").read_text())
    first = CliRunner().invoke(raftlab, [*command, "--lesson", "8"])
    assert first.exit_code == 0, first.output
    rows = {row["submission"]: row for row in csv.DictReader(table.read_text("utf-8-sig").splitlines())}
    full = SERVICE_LESSON.points
    assert (
        rows["Ana García_1_file_"]["8. The service above Raft"] == rows["Ana García_1_file_"]["possible"] == str(full)
    )
    assert 0 < int(rows["'=1+1.py"]["points"]) < full
    assert "8.ReadWaits" in rows["'=1+1.py"]["broken rules"]
    assert "SyntaxError" in rows["syntax.py"]["first problem"]
    assert "8.ReadWaits" in table.with_suffix(".html").read_text()
    second = CliRunner().invoke(raftlab, [*command, "--lesson", "8"])
    assert second.output.count("unchanged") == 2, "syntax.py did not run, so it is tried again"
