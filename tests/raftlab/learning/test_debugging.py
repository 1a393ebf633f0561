"""`grade` and `safety` give the same means to debug: the printed lines, and a report of a failed cluster's run."""

import json
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftlab.cli import raftlab
from raftlab.learning.runtime.limits import PRINTED_LINES_MAX
from raftlab.verdict.reading.gather import gather
from tests.raftlab.learning.rafts.mistakes import EXAMPLE, named
from tests.support.sampling import nightly

NOTES = 2 * PRINTED_LINES_MAX  # at each start of a server
START = "        self.me = me\n"


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def run(command, source, *options):
    assert source.count(START) == 1
    printing = source.replace(START, f"{START}        for n in range({NOTES}): print('note', n)\n")
    Path("my_raft.py").write_text(printing, encoding="utf-8")
    return CliRunner().invoke(raftlab, [command, "my_raft.py", *options])


@pytest.mark.parametrize("command", ["grade", "safety"])
def test_single_scenario_keeps_all_printed_lines(command):
    result = run(command, EXAMPLE, "--only", "StartElection")

    assert result.exit_code == 0
    assert all(f"n1: note {number}\n" in result.output for number in range(NOTES))
    assert not Path("artifacts").exists()


def test_result_can_go_to_a_file_while_printed_lines_do_not():
    Path("my_raft.py").write_text(f"{EXAMPLE}print('imported')\n", encoding="utf-8")
    command = [sys.executable, "-m", "raftlab", "grade", "my_raft.py", "--only", "StartElection"]

    with Path("result.txt").open("wb") as file:
        done = subprocess.run(command, stdout=file, stderr=subprocess.PIPE, check=False)

    assert (done.returncode, done.stderr) == (0, b"imported\n")
    assert b"imported" not in Path("result.txt").read_bytes()


@pytest.mark.parametrize("command", ["grade", "safety"])
def test_printed_lines_do_not_push_the_failure_off_the_screen(command):
    output = run(command, named("counts its own vote after its removal").source(), "--only", "RemoveLeader").output

    assert output.rindex("n1: note") < output.index("FAILED")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("mistake", "scenario"),
    [
        nightly("votes only for members of its configuration", "ChangeEveryServer"),
        ("ignores the reply to a snapshot because its round is 0", "SnapshotInstall"),
    ],
)
def test_failed_cluster_has_a_report_and_printed_lines_with_times(mistake, scenario):
    result = run("safety", named(mistake).source(), "--only", scenario)
    report = Path("artifacts/safety/my_raft", scenario, "report.html")

    assert result.exit_code == 1
    assert "0.00 s  n1: note 0\n" in result.output
    assert str(report) in result.output
    assert "within 10 s" in report.read_text(encoding="utf-8")


@pytest.mark.slow
def test_report_of_a_random_run_with_membership_changes_has_its_faults():
    first_entry = 'self.append_as_leader(b"")'
    fails_in_term_3 = EXAMPLE.replace(first_entry, f"assert self.current_term < 3; {first_entry}")

    run("grade", fails_in_term_3, "--lesson", "7", "--only", "Random4")

    faults = gather(Path("artifacts/lessons/my_raft/Random4")).faults
    assert {fault.action for fault in faults} >= {"partition", "duplicate"}


@pytest.mark.nightly
def test_all_scenarios_show_the_last_lines_of_the_root_cause():
    output = run("safety", named("keeps match_index from an earlier term").source()).output

    assert output.count("n1: note") == PRINTED_LINES_MAX
    assert output.count("FAILED") == 1


def test_json_names_the_failed_scenario_and_writes_no_report():
    crashes = EXAMPLE.replace("self.voted_for = candidate", "1 / 0")

    result = run("safety", crashes, "--only", "InitialElection", "--json")

    assert json.loads(result.stdout)["failed"] == ["InitialElection"]
    assert not Path("artifacts").exists()


def test_crash_in_a_cluster_shows_the_message_that_caused_it():
    crashes = EXAMPLE.replace("self.voted_for = candidate", "1 / 0")

    output = " ".join(run("safety", crashes, "--only", "ReElection").output.split())

    assert "receives RequestVote(term=1" in output


def test_passed_scenarios_are_only_counted():
    assert run("safety", EXAMPLE, "--only", "StartElection").output.endswith("\nPassed 1 scenario.\n")
