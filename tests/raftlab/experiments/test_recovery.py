"""After the last fault, a server must accept writes again, and each node that kept its data must respond."""

import pytest

from raftlab.experiments.judging.recovery import NodeResponses, Recovery, damage, of_pods, of_processes, with_primaries
from raftlab.verdict.findings import NodeCrashed, NodeUnresponsive, SplitBrain, WritesUnavailable

NOW_NS = 30 * 10**9


def responses(has_written=True, **fields):
    """The last fault ended 20 s ago, and the nodes have had 15 s to respond."""
    return NodeResponses(now_s=30.0, ended_s=10.0, asked_s=15.0, has_written=has_written, **fields)


@pytest.mark.parametrize("judge", [of_processes, of_pods])
def test_server_that_writes_and_responds_has_recovered(judge):
    found = judge(responses())
    assert (found.status, found.findings, [*found.broken]) == ("passed", (), [])


@pytest.mark.parametrize("judge", [of_processes, of_pods])
def test_server_that_accepts_no_write_fails(judge):
    found = judge(responses(has_written=False))

    assert (found.status, found.findings) == ("failed", (WritesUnavailable(20.0, NOW_NS),))
    assert "20 s" in found.detail


def test_running_process_that_does_not_respond_fails():
    found = of_processes(responses(silent=["n2"]))

    assert (found.status, found.findings, found.broken) == (
        "failed",
        (NodeUnresponsive(("n2",), 15.0, NOW_NS),),
        ["n2"],
    )
    assert "n2 kept running" in found.detail


def test_process_that_exited_has_crashed_and_does_not_hang():
    found = of_processes(responses(silent=["n2"], exit_codes={"n2": 3}, exited_s={"n2": 12.0}))

    assert (found.status, found.findings, found.broken) == ("failed", (NodeCrashed("n2", 3, at_ns=12 * 10**9),), ["n2"])
    assert found.detail == "n2 exited with code 3"


def test_crash_fails_even_if_the_node_responded_before():
    found = of_processes(responses(exit_codes={"n2": 3}))
    assert (found.status, found.findings) == ("failed", (NodeCrashed("n2", 3, at_ns=NOW_NS),))


@pytest.mark.parametrize(("exit_codes", "broken"), [({}, []), ({"n2": 3}, ["n2"])])
def test_process_without_its_data_need_not_rejoin(exit_codes, broken):
    found = of_processes(responses(silent=["n2"], without_data=["n2"], exit_codes=exit_codes))

    assert (found.status, found.findings, found.broken) == ("passed", (), broken)
    assert "except n2" in found.detail


def test_silent_pod_may_still_be_starting():
    found = of_pods(responses(silent=["n2"]))

    assert found.status == "inconclusive"
    assert "n2 did not respond for 15 s" in found.detail


def test_pod_without_its_volume_passes_but_is_reported():
    seen = responses(silent=["n2"], without_data=["n2"], not_rejoined=["n2"])

    assert of_pods(seen).status == "passed"
    assert "n2 did not rejoin" in of_pods(seen).detail
    assert damage(responses()) == ""


def test_one_primary_is_no_split_brain():
    assert with_primaries(Recovery("passed", ""), ["n1"], True, 30.0).status == "passed"


def test_two_primaries_with_different_data_are_a_split_brain():
    found = with_primaries(Recovery("passed", ""), ["n1", "n2"], True, 30.0)
    assert (found.status, found.findings) == ("failed", (SplitBrain(("n1", "n2"), NOW_NS),))


def test_two_primaries_with_the_same_data_may_be_forwarding():
    assert with_primaries(Recovery("passed", ""), ["n1", "n2"], False, 30.0).status == "inconclusive"


def test_two_primaries_do_not_excuse_a_failure():
    failure = Recovery("failed", "n3 exited with code 3")
    assert with_primaries(failure, ["n1", "n2"], False, 30.0) == failure
