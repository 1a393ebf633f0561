"""Situations in made-up runs and in those of released versions. test_lab_report.py has the lab's own."""

import re

import msgspec
import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from raftlab.clusters.log_command.command import log
from raftlab.experiments.fault_scenario.phases import PHASES
from raftlab.experiments.plan import catalog
from raftlab.experiments.show import ResultRow
from raftlab.servers.own_deployment.summary import write_summary
from raftlab.verdict.check import check_run
from raftlab.verdict.explaining.outcomes import QUESTIONS
from raftlab.verdict.explaining.situations import CLIENT_SCENARIO, WITHOUT_FAULTS, situations_of
from raftlab.verdict.facts import Fault, FaultScenario, Reached, Run
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.report.page import render
from raftlab.verdict.report.situations import ABOUT_LOGS
from raftlab.verdict.verdict import Gap, NodeCoverage
from tests.raftlab.verdict.report.faulty_samples import add, put, ts
from tests.raftlab.verdict.report.pages import stories_of, text_of
from tests.raftlab.verdict.verify_samples import Sample
from tests.released import extract
from tests.support.sampling import sweep


def page_of(folder, operations, **scenario):
    sample = Sample()
    sample.operations = operations
    run = replace(gather(sample.write(folder)), fault_scenario=FaultScenario(ts(2), ts(3.5), **scenario))
    return render(folder, run, check_run(run))


def test_client_scenario_follows_with_its_fault(tmp_path):
    operations = [put("a", 3.6, 3.7), put("a", 4.0, 4.4)]
    page = page_of(tmp_path, operations, reached=[Reached("x", "y", (), ts(2), ts(3))])

    client = text_of(page, "story-2")
    assert client.startswith("The client's scenario 1.600 s to 2.400 s")  # counted from the first fault
    assert "kill raft-0" in client
    assert "raft-1 heard from no leader, and won term 2 at 2.360 s" in client


def test_log_begins_the_client_scenario_when_the_report_does(tmp_path):
    reached = [Reached("x", "y", (), ts(2), ts(3))]
    page = page_of(tmp_path, [put("a", 3.6, 3.7), put("a", 4.0, 4.4)], reached=reached)
    (tmp_path / "situations.json").write_bytes(msgspec.json.encode(FaultScenario(ts(2), ts(3.5), reached)))

    assert "1.600 s to" in text_of(page, "story-2")
    assert "Situation 2: The client's scenario (at 1.600 s)" in CliRunner().invoke(log, [str(tmp_path)]).output


@pytest.mark.parametrize(("return_s", "count"), [(None, "none"), (2.3, "1")])
def test_isolated_server_is_said_to_acknowledge_nothing(tmp_path, return_s, count):
    sample = Sample()
    sample.operations = [replace(put("a", *times), node="n1") for times in ((1.9, 2.15), (2.2, return_s), (3.2, 3.3))]
    (tmp_path / "n1.out").touch()
    isolation = Fault(ts(2), "partition", nodes=("n1",), end_ts=ts(3), acted=(ts(2.1), ts(3)))
    run = replace(gather(sample.write(tmp_path)), logs=[], outputs={"n1": tmp_path / "n1.out"}, faults=[isolation])
    run.zero_ts = ts(0)

    *_, story = stories_of(render(tmp_path, run, check_run(run))).values()
    assert f"n1 was sent 1 write while it was partitioned (from 2.100 s), and acknowledged {count}." in story
    assert "writes from 2.150 s" not in story, "that write began before the partition"
    assert "3.300 s to 3.300 s" not in story


def test_situations_come_before_the_hidden_timeline(tmp_path):
    page = page_of(tmp_path, [], reached=[Reached("x", "y", (), ts(2), ts(3))])
    assert page.index("<h1>") < page.index('id="story-1"') < page.index('id="run-view" class="card" hidden')


def test_report_is_dated_by_its_faults_and_not_by_the_logs_of_earlier_runs(tmp_path):
    assert "2026-05-04 12:00:02 UTC" in page_of(tmp_path, [])


def test_report_knows_the_titles_of_the_labs_situations():
    titles = {situation.title.capitalize() for phase in PHASES for situation in phase.situations}
    assert titles >= ABOUT_LOGS
    assert QUESTIONS.keys() - catalog.names() == {*titles, CLIENT_SCENARIO}


def test_situation_that_was_cut_short_tells_only_the_faults_that_happened(tmp_path):
    planned = Reached("x", "", (), ts(4), ts(5), action="Isolated the new leader.")

    story = text_of(page_of(tmp_path, [], stopped_in=planned), "story-1")

    assert "kill raft-0" in story
    assert "Isolated the new leader." not in story


def test_experiment_tells_each_fault(tmp_path):
    run = replace(gather(Sample().write(tmp_path)), zero_ts=ts(0))
    stories = stories_of(render(tmp_path, run, check_run(run)))

    assert list(stories) == ["✓ 1. Delay raft-2", "✓ 2. Kill raft-0"]
    assert "What the lab did raft-0 was killed at 4.300 s" in stories["✓ 2. Kill raft-0"]
    assert "4.360 s raft-1 became leader of term 2" in stories["✓ 2. Kill raft-0"]


def test_shutdown_after_an_experiment_without_steps_is_not_its_story(tmp_path):
    sample = Sample()
    sample.operations = [put("a", 0.1, 0.2)]  # before the kill that the logs show
    run = replace(gather(sample.write(tmp_path)), zero_ts=ts(0))

    assert [chapter.title for chapter in situations_of(run)] == [WITHOUT_FAULTS]


def test_stage_of_a_deployment_has_its_story(tmp_path):
    (stage := tmp_path / "stage").mkdir()
    (stage / "experiment.json").write_bytes(msgspec.json.encode({"zero_ts": ts(0)}))
    (stage / "verdict.json").write_bytes(msgspec.json.encode(check_run(gather(Sample().write(stage)))))
    write_summary(
        tmp_path, [ResultRow("nodes", "passed"), ResultRow("kill", "passed", folder=str(stage))], [], "make lab"
    )

    stories = stories_of((tmp_path / "report.html").read_text())
    assert "raft-0 was killed at 4.300 s" in stories["✓ kill"]
    assert "What the lab did" not in stories["✓ nodes"]


def test_stage_without_a_fault_has_no_times_and_does_not_open_the_report(tmp_path, monkeypatch):
    run = gather(Sample().write(tmp_path))
    operations = [replace(operation, node="service/kv") for operation in run.histories.operations]
    calm = Run(histories=replace(run.histories, operations=operations))
    runs = {"calm": calm, "kill": run}
    for name in runs:
        (tmp_path / name).mkdir()
        (tmp_path / name / "verdict.json").write_bytes(msgspec.json.encode(check_run(runs[name])))
    monkeypatch.setattr("raftlab.servers.own_deployment.summary.gather", lambda folder: runs[folder.name])

    write_summary(tmp_path, [ResultRow(name, "passed", folder=str(tmp_path / name)) for name in runs], [], "make lab")

    page = (tmp_path / "report.html").read_text()
    story = stories_of(page)["✓ calm"]
    assert re.search(r"Through service/kv, the nodes acknowledged \d+ writes?\.", story)
    assert "no fault" not in story
    assert 'id="choice-2" checked' in page


def test_gap_in_a_log_is_unknown_and_not_stopped(tmp_path):
    sample = Sample()
    sample.logs["raft-2"] = [line for line in sample.logs["raft-2"] if line["ts"] < ts(3)]
    add(sample, "raft-2", 3, "node_stopped", reason="SIGTERM")
    run = replace(gather(sample.write(tmp_path)), zero_ts=ts(0))
    verdict = check_run(run)
    covered = NodeCoverage(node="raft-2", begin=ts(0), end=ts(3), gaps=(Gap(ts(3), "", "its pod is gone"),))
    verdict = replace(verdict, coverage=replace(verdict.coverage, nodes=(covered,)))

    *_, kill = stories_of(render(tmp_path, run, verdict)).values()
    assert "raft-2 unknown" in kill
    assert "The state of raft-2 is unknown: no log after 3.000 s (its pod is gone)." in kill
    assert "stopped" not in kill


def test_scenario_that_reached_nothing_says_why(tmp_path):
    page = page_of(tmp_path, [], missed=["The scenario did not run to its end."])
    assert text_of(page, "missed").endswith("The scenario did not run to its end.")


@pytest.mark.slow
@pytest.mark.parametrize("version", sweep(["0.1.0-1", "0.1.0-2", "0.2.0-1", "0.3.0-2", "0.4.0"], "0.1.0-1", "0.4.0"))
def test_released_run_tells_its_faults(tmp_path, version):
    folder = extract(f"{version}-run", tmp_path)
    run = gather(folder)
    page = render(folder, run, check_run(run))

    stories = stories_of(page)
    assert any(
        re.search("was killed|has logged nothing since", story) and "log line" in story for story in stories.values()
    )
    if version == "0.4.0":  # it has situations, but not their times
        assert stories["✓ Repair of a diverged log"].endswith("raft-1 deleted its entries 5735 to 5747.")
