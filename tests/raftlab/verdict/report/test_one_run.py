"""The parts of a report agree with each other: they count the same writes, and describe one run on one clock."""

import re

import pytest
from click.testing import CliRunner

from raftlab.cli.experiment import experiment
from raftlab.experiments import minimize
from raftlab.verdict.check import check_run
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.report.experiment import Tried
from raftlab.verdict.report.logs import describe_state
from raftlab.verdict.report.situations import stories_of
from raftlab.verdict.report.timeline import build_timeline
from tests.raftlab.experiments.shown_bugs import ROWS
from tests.raftlab.verdict.report.pages import whole_text
from tests.support.sampling import sweep

pytestmark = pytest.mark.slow

TELLING = ("votes-twice", "overlapping-faults")  # it stops early, during an election, while a node syncs


@pytest.fixture(scope="module", params=sweep([TELLING, *(row[:2] for row in ROWS)], TELLING), ids=" in ".join)
def folder(request, tmp_path_factory):
    bug, name = request.param
    parent = tmp_path_factory.mktemp("run")
    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.chdir(parent)
        monkeypatch.setattr(minimize, "_first_failed", lambda *given: len(given[-1]))  # every step seems needed
        CliRunner().invoke(experiment, ["run", name, "--bug", bug], catch_exceptions=False)
    (report,) = parent.glob("artifacts/experiments/2*/report.html")
    return report.parent


def test_read_and_unread_writes_add_up(folder):
    text = whole_text((folder / "report.html").read_text())
    counts = re.findall(r"(\d+) acknowledged writes? followed by a read", text)
    counts += re.findall(r"The loss of (\d+) of \d+ acknowledged writes", text)
    assert sum(map(int, counts)) == len(gather(folder).histories.acknowledged_writes)


def test_all_times_count_from_the_first_step(folder):
    assert re.findall(r".{40}\d\d:\d\d:\d\d\.\d", whole_text((folder / "report.html").read_text())) == []


def test_smallest_set_has_only_faults_that_began(folder):
    run = gather(folder)
    began = {
        f"{fault.action.replace('_', ' ')} of {minimize.TARGETS.get(fault.target, fault.target)}"
        for fault in run.faults
    }
    named = {re.sub(r" \(\d+ times\)", "", fault) for fault in run.simulated.smallest_faults}
    assert named == began


def test_logs_at_the_violation_have_the_states_of_the_picture(folder):
    run = gather(folder)
    verdict = check_run(run)
    story, *_ = stories_of(run, verdict, build_timeline(folder, run, verdict), Tried())
    drawn = {
        row.node: [bar for bar in row.bars if bar.left <= story.picture.violation][-1] for row in story.picture.rows
    }
    for row in (row for table in story.logs for row in table.rows):
        assert row.state.startswith(describe_state(drawn[row.node].kind, drawn[row.node].term)), row.node
