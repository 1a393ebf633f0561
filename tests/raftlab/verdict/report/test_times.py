"""The times of faults and failovers in the report agree with the nodes' logs."""

import pytest

from raftlab.verdict.check import check_run
from raftlab.verdict.facts import Fault
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.report.failovers import rows_of
from raftlab.verdict.report.page import render
from tests.raftlab.verdict.report.faulty_samples import add, inject, read, ts
from tests.raftlab.verdict.report.pages import text_of
from tests.raftlab.verdict.verify_samples import MEMBERS, Sample
from tests.released import extract

LEADER_KILLED = Fault(ts(4.0), "kill", nodes=("raft-0",), end_ts=ts(6.0))  # raft-1 wins term 2 at 4.36 s


def faults_text(folder, run):
    return text_of(render(folder, run, check_run(run)), "faults")


@pytest.mark.parametrize("recorded", [[], [Fault(ts(2.0), "pause", nodes=("raft-1",), end_ts=ts(8.6))]])
def test_pause_lasts_as_long_as_the_node_logged(tmp_path, recorded):
    """The lab may notice its end much later, and `fault_cleared` waits for the node's other faults."""
    sample = Sample()
    inject(sample, "raft-1", 2.0, "pause", duration_s=1.2)
    add(sample, "raft-1", 8.6, "fault_cleared")

    assert "raft-1 was paused from 2.100 s to 3.300 s." in faults_text(tmp_path, read(sample, tmp_path, *recorded))


def test_election_that_the_lab_held_back_has_no_failover_time(tmp_path):
    blocked = Fault(ts(3.9), "drop_vote_requests", nodes=("raft-1",), end_ts=ts(4.25))
    text = faults_text(tmp_path, read(Sample(), tmp_path, blocked, LEADER_KILLED))

    assert "none, because the lab blocked vote requests; raft-1 won term 2 at 4.360 s" in text
    assert "0.36 s" not in text


@pytest.mark.parametrize(("begin_s", "end_s"), [(3.0, 3.9), (4.4, 5.0)])
def test_votes_blocked_at_another_time_leave_the_failover_time(tmp_path, begin_s, end_s):
    blocked = Fault(ts(begin_s), "drop_vote_requests", nodes=("raft-1",), end_ts=ts(end_s))
    assert "0.36 s until raft-1 won term 2" in faults_text(tmp_path, read(Sample(), tmp_path, blocked, LEADER_KILLED))


@pytest.mark.parametrize(
    "faults",
    [
        [Fault(ts(4.0), "delete_pod", nodes=MEMBERS, end_ts=ts(6.0))],  # a leader hands over while its pod shuts down
        [Fault(ts(4.0), "power_failure", nodes=MEMBERS, end_ts=ts(4.2))],
        [LEADER_KILLED, Fault(ts(4.1), "pause", nodes=("raft-2",), end_ts=ts(4.2))],
    ],
)
def test_outage_of_a_majority_has_no_failover_time(tmp_path, faults):
    run = read(Sample(), tmp_path, *faults)

    assert [row.failover_s for row in rows_of(run, 0.0, []) if row.elected] == [None]
    assert "none, because no majority was running" in faults_text(tmp_path, run)


def test_partition_without_a_majority_has_no_failover_time(tmp_path):
    split = Fault(ts(4.0), "partition", target="all", nodes=MEMBERS, end_ts=ts(4.35))
    assert "none, because no majority was connected" in faults_text(tmp_path, read(Sample(), tmp_path, split))


def test_released_run_has_failover_times_only_for_unhindered_elections(tmp_path):
    rows = rows_of(gather(extract("0.4.0-run", tmp_path)), 0.0, [])
    failovers = {row.elected.term: row.failover_s and round(row.failover_s, 2) for row in rows if row.elected}
    assert failovers == {2: 0.27, 3: 0.55, 4: 0.36, 5: None, 6: None, 8: None, 9: None}
