"""A submission runs in its own copy, with its own home and temporary directory."""

import csv
import shlex
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftlab.cli.grade import grade
from raftlab.experiments.our_nodes.unsupported import unsupported_by
from raftlab.learning import own_copy
from raftlab.learning.safety.command import safety
from tests.raftlab.learning.rafts.mistakes import SOLUTION

CLEANS_UP = """
import glob, os, tempfile, helper
open("settings.json").close()
for folder in (".", os.path.dirname(__file__), os.path.expanduser("~"), tempfile.gettempdir()):
    for old in glob.glob(folder + "/*.csv"):
        os.remove(old)
"""
WRITES_TO_HOME = """
import os, sys
for folder in ("~", "~/.cache", "~/.local/share"):
    os.makedirs(os.path.expanduser(folder + "/new-state"))
sys.exit("started")
"""


@pytest.fixture
def home(tmp_path, monkeypatch):
    """The working, home and temporary directory, with a submission in `nora`."""
    monkeypatch.chdir(tmp_path)
    for variable in ("HOME", "TMPDIR"):
        monkeypatch.setenv(variable, str(tmp_path))
    Path("nora").mkdir()
    for name in ("marks.csv", "nora/trace.csv", "nora/settings.json", "nora/helper.py"):
        Path(name).touch()
    return tmp_path


@pytest.mark.parametrize("arguments", [["nora/my_raft.py"], ["nora"], ["nora", "--platform=gradescope"]], ids=" ".join)
def test_submission_reads_its_files_and_deletes_none(arguments, home):
    Path("nora/my_raft.py").write_text(SOLUTION.read_text() + CLEANS_UP, encoding="utf-8")

    done = CliRunner().invoke(grade, [*arguments, "--only", "StartElection"])

    assert (done.exit_code, "passed" in done.output) == (0, True), done.exception
    assert len(list(home.rglob("*.csv"))) == 2


def test_safety_tests_and_experiments_start_a_raft_in_its_own_copy(home):
    Path("nora/my_raft.py").write_text(SOLUTION.read_text() + CLEANS_UP, encoding="utf-8")

    done = CliRunner().invoke(safety, ["nora/my_raft.py", "--only", "StartElection"])

    assert done.exit_code == 0, done.output
    assert "add_member" not in unsupported_by(Path("nora/my_raft.py"))
    assert len(list(home.rglob("*.csv"))) == 2


@pytest.mark.parametrize("folder", [".asdf", ".local/share/mise"])
def test_program_starts_through_a_shim_that_looks_in_the_home_directory(folder, home):
    Path(folder).mkdir(parents=True)
    Path(folder, "python").write_text(f'exec {shlex.quote(sys.executable)} "$@"', encoding="utf-8")
    Path("nora/my_raft").write_text(f'#!/bin/sh\nexec sh "$HOME/{folder}/python" server.py', encoding="utf-8")
    Path("nora/server.py").write_text(WRITES_TO_HOME, encoding="utf-8")

    done = CliRunner().invoke(grade, ["nora/my_raft", "--only", "NewerTerm"])

    assert "started" in f"{done.output} {done.exception}"
    assert not list(home.rglob("new-state"))


def test_submission_in_a_class_reads_its_files_and_deletes_none(home):
    Path("nora/my_raft.py").write_text(f"{SOLUTION.read_text()}{CLEANS_UP}raise ValueError(__file__)", encoding="utf-8")
    Path("class").mkdir()
    Path("nora").rename("class/nora")
    Path("class/ben.py").touch()

    CliRunner().invoke(grade, ["class", "--table=table.csv", "--lesson=1", "--jobs=1"])

    _, row = csv.DictReader(Path("table.csv").read_text("utf-8-sig").splitlines())
    assert row["first problem"].endswith("ValueError: nora/my_raft.py")
    assert len(list(home.rglob("*.csv"))) == 3


@pytest.mark.usefixtures("home")
@pytest.mark.parametrize("place", ["at the import", "in a call"])
@pytest.mark.parametrize("command", [grade, safety])
def test_messages_name_the_original(command, place):
    line = "        if message.term > self.current_term:\n" if place == "in a call" else "ELECTION_TIMEOUT_S = "
    code = " " * (len(line) - len(line.lstrip())) + "print(__file__); raise ValueError(__file__)\n"
    Path("nora/my_raft.py").write_text(SOLUTION.read_text().replace(line, code + line, 1), encoding="utf-8")

    done = CliRunner().invoke(command, ["nora/my_raft.py", "--only", "NewerTerm"])

    said = " ".join(f"{done.output} {done.exception}".split())
    assert ("ValueError: nora/my_raft.py" in said, "raftlab-" in said) == (True, False), said


def test_huge_folder_is_not_copied(home, monkeypatch):
    monkeypatch.setattr(own_copy, "ENTRIES_MAX", 5)
    file = home / "my_raft.py"
    file.write_text("import helper\nopen('data/a b.json')")
    for name in ("helper.py", "data/a b.json"):
        Path(name).parent.mkdir(exist_ok=True)
        Path(name).touch()

    with own_copy.copy_around(file, file) as (copy, _, _):
        assert {path.name for path in copy.folder.rglob("*.*")} == {"my_raft.py", "helper.py", "a b.json"}
