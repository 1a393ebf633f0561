"""The top of the report: what was deployed, each fault exactly once, and each failover."""

import pytest
from msgspec.structs import replace

from raftlab.verdict.check import check_run
from raftlab.verdict.explaining.fault_words import describe, faults_of
from raftlab.verdict.facts import Fault
from raftlab.verdict.report.deployment import describe_deployment
from raftlab.verdict.report.failovers import failovers_of
from raftlab.verdict.report.page import render
from raftlab.verdict.report.timeline import build_timeline
from tests.raftlab.verdict.report.faulty_samples import add, inject, read, ts
from tests.raftlab.verdict.report.pages import text_of
from tests.raftlab.verdict.verify_samples import MEMBERS, Sample, digest


@pytest.mark.parametrize("is_recorded", [False, True])
@pytest.mark.parametrize("action", ["kill", "power_failure"])
def test_node_that_logs_after_the_request_dies_once_and_later(tmp_path, action, is_recorded):
    sample = Sample()
    inject(sample, "raft-0", 4.0, action)
    add(sample, "raft-0", 4.05, "applied", index=40, entry_term=1, digest=digest(40))
    recorded = [Fault(ts(3.9), action, nodes=("raft-0",), end_ts=ts(5.9))] if is_recorded else []
    run = read(sample, tmp_path, *recorded)

    assert [(fault.action, fault.ts) for fault in faults_of(run)] == [("delay", ts(2.5)), (action, ts(4.1))]
    states = build_timeline(tmp_path, run, check_run(run)).nodes[0].states
    assert next(state.at for state in states if state.role == "down") == pytest.approx(4.1)


@pytest.mark.parametrize("recorded", [[], [Fault(ts(7.1), "partition", nodes=("raft-1",), end_ts=ts(7.5))]])
def test_partition_that_all_nodes_log_and_renew_is_one_fault(tmp_path, recorded):
    sample = Sample()
    for node in MEMBERS:
        peers = ["raft-0", "raft-2"] if node == "raft-1" else ["raft-1"]
        inject(sample, node, 7.2, "partition", peers)
        inject(sample, node, 7.6, "partition", peers)
        add(sample, node, 7.7, "fault_cleared")

    found = [(fault.action, *fault.nodes) for fault in faults_of(read(sample, tmp_path, *recorded))]
    assert found == [("delay", "raft-2"), ("kill", "raft-0"), ("partition", "raft-1")]


def test_failover_counts_from_the_fault_that_ended_the_leadership(tmp_path):
    survived = Fault(ts(2.1), "pause", nodes=("raft-0",), end_ts=ts(2.2))
    fatal = Fault(ts(4.0), "kill", nodes=("raft-0",), end_ts=ts(6.0))
    run = read(Sample(), tmp_path, survived, fatal)

    assert [failover.fault for failover in failovers_of(run, faults_of(run))] == [fatal]
    assert [failover.fault for failover in failovers_of(run, [survived])] == [None]
    faults = text_of(render(tmp_path, run, check_run(run)), "faults")
    assert faults.count("raft-0 was killed") == 1
    assert "0.36 s until raft-1 won term 2" in faults


def test_deployment_has_only_what_the_files_show(tmp_path):
    sample = Sample()
    assert describe_deployment(tmp_path, read(sample, tmp_path)) == (
        "3 nodes (raft-0, raft-1 and raft-2). Version: raft-zmq 0.1.0."
    )

    sample.change("raft-0", "node_started", {}, implementation="mine.py")
    (tmp_path / "cluster").mkdir()
    (tmp_path / "cluster/versions.yaml").write_text(
        "clientVersion:\n  gitVersion: v1.35.0\nserverVersion:\n  major: '1'\n  gitVersion: v1.37.0\n\nWARNING: a: b\n"
    )
    text = describe_deployment(tmp_path, read(sample, tmp_path))
    assert text.endswith("on Kubernetes v1.37.0. Version: raft-zmq 0.1.0. Raft implementation: mine.py.")


def test_versions_of_an_upgrade_are_listed_oldest_first(tmp_path):
    sample = Sample()  # one node starts twice, and keeps 0.1.0 in its other start
    for node, version in {"raft-0": "1.0.0", "raft-1": "0.10.0+0a1b2c3d", "raft-2": "0.9.0+2415d676"}.items():
        sample.change(node, "node_started", {}, version=version)

    text = describe_deployment(tmp_path, read(sample, tmp_path))
    assert text.endswith("Version: raft-zmq 0.1.0, 0.9.0+2415d676, 0.10.0+0a1b2c3d and 1.0.0.")


def test_clients_that_follow_each_other_share_a_row(tmp_path):
    sample = Sample()
    sample.operations = [
        replace(sample.operations[0], client=f"{burst}-{client}", call=10 * burst, return_=10 * burst + 5)
        for burst in range(4)
        for client in range(2)
    ]
    run = read(sample, tmp_path)
    assert len(build_timeline(tmp_path, run, check_run(run)).clients) == 2
    assert "by 8 clients (up to 2 at a time)" in render(tmp_path, run, check_run(run))


def test_report_says_what_tested_a_check_and_what_was_not_tested(tmp_path):
    run = read(Sample(), tmp_path)
    verdict = check_run(run)
    check = replace(verdict.checks[0], tested_by=("a failover", "a restart"))
    page = render(tmp_path, run, replace(verdict, checks=(check,), not_tested=("No pod was deleted.",)))

    assert "No pod was deleted." in text_of(page, "coverage")
    assert "Tested by: a failover; a restart" in page


def test_gap_in_a_log_is_shown_and_makes_the_failover_time_unknown(tmp_path):
    sample = Sample()
    sample.logs["raft-2"] = [line for line in sample.logs["raft-2"] if line["ts"] >= ts(7)]
    run = read(sample, tmp_path)

    page = render(tmp_path, run, check_run(run))
    assert "raft-2: no log before 12:00:07.000" in page
    assert "unknown; raft-1 won term 2" in page


def test_leader_from_before_the_judged_period_is_known(tmp_path):
    run = read(Sample(), tmp_path)
    for log in run.logs:
        log.earlier_events = [line for line in log.events if line.ts < ts(2)]
        log.events = log.events[len(log.earlier_events) :]

    states = build_timeline(tmp_path, run, check_run(run)).nodes[0].states
    assert "leader" in [state.role for state in states]
    assert [failover.elected.node for failover in failovers_of(run, faults_of(run))] == ["raft-1"]


def test_logged_partition_has_its_direction_and_ends_with_its_last_renewal(tmp_path):
    sample = Sample()
    inject(sample, "raft-1", 7.2, "partition", ["raft-0"], duration_s=30.0, direction="to")
    inject(sample, "raft-1", 7.5, "partition", ["raft-0", "raft-2"], duration_s=0.001)

    _, _, partition = faults_of(read(sample, tmp_path))
    assert describe(partition) == "Messages from raft-0 to raft-1 were lost from 12:00:07.200 to 12:00:07.500."


def test_fault_that_all_nodes_log_at_once_is_one_fault(tmp_path):
    sample = Sample()
    for number, node in enumerate(MEMBERS):
        inject(sample, node, 7.2 + number / 1000, "slow_disk", duration_s=1.0)

    _, _, slow_disk = faults_of(read(sample, tmp_path))
    assert slow_disk.nodes == MEMBERS
