"""The faults that are listed as the evidence of a violation."""

from raftlab.verdict.explaining.fault_words import faults_before
from raftlab.verdict.facts import Fault, Run
from raftlab.verdict.words import utc


def test_active_fault_does_not_hide_the_last_crash():
    spans = [("kill", 1, 2), ("power_failure", 3, 4), ("pause", 5, 6), ("slow_disk", 7, 20)]
    faults = [Fault(ts=utc(at_s), end_ts=utc(end_s), action=action, nodes=("n1",)) for action, at_s, end_s in spans]

    crash, active = faults_before(Run(faults=faults), utc(10))

    assert "without power" in crash
    assert "disk latency" in active


def test_crash_of_an_earlier_run_is_no_evidence():
    crash = Fault(ts=utc(1), end_ts=utc(2), action="kill", nodes=("n1",))
    pause = Fault(ts=utc(300), action="pause", nodes=("n1",))

    (shown,) = faults_before(Run(faults=[crash, pause]), utc(301))

    assert "paused" in shown


def test_fault_that_has_only_just_ended_is_shown():
    healed = Fault(utc(5), "partition", nodes=("n3",), end_ts=utc(9.98))
    active = Fault(utc(9.98), "partition", nodes=("n2",))
    run = Run(faults=[healed, active])

    assert [text[:2] for text in faults_before(run, utc(10))] == ["n3", "n2"]
    assert [text[:2] for text in faults_before(run, utc(11))] == ["n2"]
