"""A run passes only with the Raft and the number of nodes that the lab was asked for."""

import json

from raftlab.verdict.check import check_run
from raftlab.verdict.checks.requested import as_requested
from raftlab.verdict.facts import Request, Run
from raftlab.verdict.reading.gather import gather
from tests.raftlab.verdict.logged import event, logs, places, started

BUILT_IN = started(implementation="built-in", members=["n1", "n2"])
MINE = started(implementation="mine.py", members=["n1", "n2"])


def asked_for(request, **events_by_node):
    return Run(logs=logs(**events_by_node).logs, request=request)


def test_one_node_with_another_raft_fails_the_verdict():
    verdict = check_run(asked_for(Request(raft="mine.py"), n1=[MINE], n2=[BUILT_IN]))

    assert verdict.result == "failed"
    assert verdict.violations[0].what == "The lab was asked to test mine.py, but n2 ran the built-in Raft."


def test_another_number_of_nodes_fails():
    assert places(as_requested(asked_for(Request(nodes=3), n1=[MINE], n2=[MINE]))) == [("", 0, "n1.log:1")]


def test_earlier_deployments_and_removed_nodes_do_not_count():
    shrinks = event("membership_changed", 1, index=9, voters=["n2"], outgoing=[], learners=[])

    assert (
        as_requested(asked_for(Request(raft="mine.py", nodes=1), n1=[BUILT_IN], n2=[BUILT_IN, MINE, shrinks])) is None
    )


def test_raft_that_no_node_names_is_unknown():
    checked = as_requested(asked_for(Request(raft="mine.py"), n1=[started()]))

    assert checked.missing
    assert not checked.violations


def test_logs_that_were_only_collected_are_not_compared():
    assert as_requested(logs(n1=[MINE], n2=[BUILT_IN])) is None


def test_inconclusive_run_is_repeated_with_its_data(tmp_path):
    """Only a violation may have damaged the data. Without one, the remedy is the command that the user entered."""
    with_new_data = "make lab lab_converge=false"
    as_entered = "make lab lab_converge=true"
    (tmp_path / "n1.log").touch()  # an empty log makes the run inconclusive
    (tmp_path / "repeat.txt").write_text(with_new_data)
    (tmp_path / "request.json").write_text(json.dumps({"command": as_entered}))

    assert [remedy.command for remedy in check_run(gather(tmp_path)).remedies] == [as_entered]
