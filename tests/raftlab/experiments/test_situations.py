"""A run passes only if its evidence shows the situations that it declares. No test here has a clock."""

import random

import pytest
from msgspec.structs import replace

from raftlab.experiments.judging.expectations import Evidence, Observed
from raftlab.experiments.judging.judge import check
from raftlab.experiments.judging.situations import (
    SITUATIONS,
    Election,
    Install,
    Limits,
    Observations,
    find_installs,
    proof,
)
from raftlab.experiments.plan.experiment_format import SITUATION_NAMES, Expectations, Experiment, Step
from raftlab.experiments.plan.targets import Effect, TargetedFault
from raftlab.experiments.steps import LINGER_S, play
from raftlab.verdict.facts import Histories
from raftlab.verdict.findings import NodeCrashed
from tests.raftlab.experiments.operations import NODES, get, operation, put


def fault(action="pause", nodes=("n1",), target="leader", **fields):
    """It acts from 10 s to 20 s."""
    times = {"at_s": 10.0, "end_s": 20.0, "acted_s": (10.0, 20.0)}
    return TargetedFault(Step(action=action, target=target), nodes, **({"unseats": True} | times | fields))


SPLIT = ("n2", "n3"), "majority"
MAJORITY = fault("kill", *SPLIT, stops_majority=True)
DELETED = fault("restart", acted_s=(10.0, 10.0))  # a pod, which Kubernetes starts again
DOWN = get("n1", 11, result="fail")
FOLLOWER = fault(target="follower", unseats=False)


@pytest.mark.parametrize(
    ("name", "injected", "operations", "without"),
    [
        ("failover", fault(), [put("n2", 12)], [put("n2", 9.999), put("n2", 21), put("n2", 12, result="unknown")]),
        ("failover", fault("partition"), [put("n2", 12)], [put("n1", 12), put("service/db", 12), get("n2", 12)]),
        ("failover", fault(), [put("n2", 12)], [operation("cas", "n2", 12, output=False)]),
        ("failover", fault("kill"), [DOWN, put("n2", 12)], [DOWN, put("n2", 22)]),  # n2 may forward it to n1
        ("failover", DELETED, [DOWN, put("n2", 22)], [DOWN, get("n1", 21), put("n2", 22)]),
        ("failover", DELETED, [get("n1", 10.5), DOWN, put("n2", 12)], [get("n1", 10.5), put("n2", 10.6)]),
        (
            "old_leader_read",
            fault(),
            [put("n2", 12), get("n1", 19.8, result="unknown")],
            [put("n2", 12), get("n2", 19)],
        ),
        (
            "old_leader_read",
            fault(),
            [put("n2", 12), get("n1", 16, took_s=4)],
            [put("n2", 12), get("n1", 11, took_s=9)],
        ),
        (
            "old_leader_read",
            fault(),
            [put("n2", 12), get("n1", 19.8)],
            [put("n2", 12), get("n1", 13, result="unknown")],
        ),
        ("write_during_fault", FOLLOWER, [put("n2", 15)], [put("n2", 9), put("n2", 19, took_s=2)]),
        ("write_after_fault", fault(), [put("n1", 21)], [put("n1", 19, took_s=2)]),
        ("write_without_quorum", MAJORITY, [put("n1", 11, result="unknown")], [get("n1", 11), put("n1", 9.5)]),
        ("write_without_quorum", fault("partition"), [put("n1", 11, result="unknown")], [put("n2", 11)]),
        ("write_without_quorum", MAJORITY, [put("n1", 11, result="fail")], [put("n2", 11, result="fail")]),
        ("write_without_quorum", fault("partition", *SPLIT, stops_majority=True), [put("n1", 11)], [put("n2", 11)]),
        ("backlog", FOLLOWER, [put("n2", 15)] * 60, [put("n2", 15)] * 59),
        ("concurrent_writes", None, [put("n1", 1), put("n1", 1.005)], [put("n1", 1), put("n1", 1, key="other")]),
        ("read_elsewhere", None, [put("n1", 1), get("n2", 1.02)], [put("n1", 1), get("n1", 1.02), get("n2", 2)]),
        ("read_elsewhere", None, [put("n1", 1), get("n2", 1.02, result="fail")], [put("n1", 1), get("n2", 1.005)]),
        ("read_elsewhere", None, [put("", 1), get("", 1.02, client="d")], [put("", 1), get("", 1.02)]),
        ("read_elsewhere", None, [put("n1", 1), get("service/db", 1.02, client="d")], [put("n1", 1), get("n1", 1.02)]),
        ("read_after_write", None, [put("n1", 1), get("n1", 2)], [get("n1", 1), put("n1", 2)]),
    ],
)
def test_situation_needs_its_evidence(name, injected, operations, without):
    assert proof(name, Observations(operations, None), [injected])
    assert not proof(name, Observations(without, None), [injected])


@pytest.mark.parametrize("injected", [FOLLOWER, fault(effect=Effect("unknown", "leader unknown"))])
def test_no_failover_unless_the_fault_hit_the_leader(injected):
    assert not proof("failover", Observations([put("n2", 12)], None), [injected])


@pytest.mark.parametrize(("election", "is_reached"), [((11, "n2"), True), ((11, "n1"), False), ((21, "n2"), False)])
def test_failover_of_nodes_with_logs_needs_an_election(election, is_reached):
    seen = Observations([put("", 12), put("", 22)], [Election(*election, term=2)])
    assert bool(proof("failover", seen, [fault()])) == is_reached


@pytest.mark.parametrize(("target", "is_reached"), [("all", True), ("ring", False), ("bridge", False)])
def test_ring_and_bridge_leave_a_quorum(target, is_reached):
    injected = fault("partition", NODES, target, stops_majority=True)
    assert bool(proof("write_without_quorum", Observations([put("n1", 11)], None), [injected])) == is_reached


@pytest.mark.parametrize(("output", "synced_s", "is_reached"), [("a", -60, False), (None, -60, True), ("a", 9, True)])
def test_writes_that_survive_without_a_sync_are_stored_elsewhere(output, synced_s, is_reached):
    """The data directory contains only an unsynced log of messages, for example."""
    injected = fault("power_failure", NODES, "all", unsynced={"n1": synced_s}, synced_s={"n1": synced_s})
    seen = Observations([put("n1", 5, value="a"), get("n1", 31, output=output)], None)
    assert bool(proof("rollback", seen, [replace(injected, stops_majority=True)])) == is_reached


def test_election_may_follow_the_restart_of_a_killed_leader():
    assert proof("failover", Observations([put("", 22)], [Election(21, "n2", 2)]), [fault("lose_disk")])


@pytest.mark.parametrize(
    ("fields", "is_reached"),
    [
        ({"unsynced": {"n1": 0.0}}, True),
        ({"synced_s": {"n1": 9.9}}, True),
        ({"synced_s": {"n1": -60.0}}, False),  # its data is outside {data}
        ({"unsynced": {"n1": 0.0}, "effect": Effect("skipped", "n2 kept unsynced data")}, False),
    ],
)
def test_rollback_needs_a_watched_disk(fields, is_reached):
    assert bool(proof("rollback", Observations([], None), [fault("power_failure", **fields)])) == is_reached


@pytest.mark.parametrize(
    ("install", "reader", "is_reached"),
    [((21, "n1"), "n1", True), ((21, "n1"), "n2", False), ((21, "n2"), "n2", False), ((5, "n1"), "n1", False)],
)
def test_snapshot_counts_only_if_the_lagging_node_serves_reads(install, reader, is_reached):
    seen = Observations([get(reader, 30)], None, [Install(*install)])
    assert bool(proof("snapshot_catch_up", seen, [FOLLOWER])) == is_reached


@pytest.mark.parametrize(
    ("line", "message", "is_install"),
    [
        ("raft: Installed remote snapshot", "", True),
        ("etcdserver: applying snapshot at index 0...", "", True),
        ("Getting a snapshot from leader 0x1", "", True),
        ("triggering snapshot, local-member-applied-index 7", "", False),
        ("error while restoring snapshot", "", False),
        ("full sync done", "full sync", True),
        ("restored snapshot", "full sync", False),
    ],
)
def test_output_shows_an_installed_snapshot(tmp_path, line, message, is_install):
    (output := tmp_path / "n1.out").write_text(f"1970-01-01T00:00:21.000000Z {line}\n")
    assert bool([*find_installs({"n1": output}, message, [FOLLOWER])]) == is_install
    assert not [*find_installs({"n1": output}, message, [fault("kill")])], "a restart loads the node's own snapshot"


def test_file_format_knows_each_situation():
    assert {*SITUATION_NAMES} == {*SITUATIONS}


def judge(operations, faults=(), evidence=(), **fields):
    """What did not pass. The first step began at 10 s, and the final reads at 30 s."""
    steps = tuple(fault.step for fault in faults)
    experiment = Experiment(**({"name": "mine", "lesson": "-", "steps": steps, "expect": Expectations()} | fields))
    evidence = Evidence(histories=Histories(operations), nodes=NODES, **({"recovery": ("passed", "")} | dict(evidence)))
    results = check(experiment, Observed(evidence, faults, 10.0, 30.0, limits=Limits()))
    return {result.expectation: (result.status, result.detail) for result in results if result.status != "passed"}


COMPLETE = [put("n1", 5), get("n1", 31)]


@pytest.mark.parametrize(
    ("operations", "missed"),
    [
        (COMPLETE, []),
        ([put("n1", 5, result="fail"), put("n1", 25), get("n1", 31)], ["reach: warm_up"]),
        ([put("n1", 5), get("n1", 29), get("n1", 31, result="unknown")], ["reach: final_reads"]),
        ([*COMPLETE, put("n1", 30.1), put("n2", 30.2)], ["reach: one_primary"]),
        ([*COMPLETE, put("n1", 30.1), put("n2", 30.2), put("n1", 30.3, result="fail")], []),
        ([*COMPLETE, put("n1", 30.1), operation("cas", "n2", 30.2, output=False)], []),  # a replica can compare
    ],
)
def test_each_phase_must_complete(operations, missed):
    assert [*judge(operations)] == missed


def test_nodes_that_forward_writes_are_no_split_brain():
    assert not judge([*COMPLETE, put("n1", 30.1), put("n2", 30.2)], evidence={"forwards": True})


@pytest.mark.parametrize(
    ("until", "fix"), [({}, "Add `until: failover`"), ({"until": "failover"}, "failover_timeout_s")]
)
def test_missed_situation_names_the_setting(until, fix):
    killed = replace(fault("kill"), step=Step(action="kill", **until))
    status, detail = judge(COMPLETE, [killed], reach=("failover",))["reach: failover"]
    assert (status, fix in detail) == ("inconclusive", True)


def test_file_without_situations_keeps_its_meaning():
    assert not judge(COMPLETE, [fault("kill")])


def test_paused_node_that_responds_was_not_paused():
    """So the leader's writes had a quorum, and prove nothing against it."""
    paused = fault("pause", ("n2", "n3"), "majority", stops_majority=True)
    writes = [*COMPLETE, *(put("n1", at_s) for at_s in (11, 12, 13))]
    assert judge(writes, [paused])["writes_need_majority"][0] == "failed"
    ((name, (status, detail)),) = judge([*writes, get("n2", 15, key="other")], [paused]).items()
    assert (name, status) == ("faults", "inconclusive")
    assert detail.startswith("pause: n2 answered 1 request during the fault.")


@pytest.mark.parametrize(
    ("answer", "missed"), [("status 421", "faults"), ("connection refused", "writes_need_majority")]
)
def test_paused_node_that_rejects_a_request_was_not_paused(answer, missed):
    writes = [*COMPLETE, *(put("n1", at_s) for at_s in (11, 12, 13)), get("n2", 15, result="fail", answer=answer)]
    assert [*judge(writes, [fault("pause", *SPLIT, stops_majority=True)])] == [missed]


def test_step_must_reach_its_own_situation():
    first = replace(FOLLOWER, step=Step(action="pause", target="follower"))
    second = TargetedFault(Step(action="delay", until="write_during_fault"), ("n2",), at_s=21.0, acted_s=(21.0, 25.0))
    assert [*judge([*COMPLETE, put("n2", 15)], [first, second])] == ["reach: write_during_fault"]
    assert not judge([*COMPLETE, put("n2", 22)], [first, second])


def test_crash_fails_even_if_it_left_the_fault_without_effect():
    crashed = {"recovery": ("failed", "n1 exited with code 2"), "findings": (NodeCrashed("n1", 2),)}
    found = judge(COMPLETE, [fault(effect=Effect("skipped", "n1 did not run"))], crashed)
    assert found["works_again"][0] == "failed"


@pytest.mark.parametrize(
    ("reads", "missed"),
    [
        ([get("n2", 31, output=None)], []),  # it may only lag
        ([get("n2", 31, output=None), get("n2", 40, output="a")], []),
        ([get("n2", 31, output=None), get("n2", 40, output=None)], ["reach: convergence"]),
    ],
)
def test_replica_that_never_catches_up_does_not_pass_as_stale(reads, missed):
    operations = [put("n1", 5, value="a"), *reads, get("n1", 40, output="a")]
    assert [*judge(operations, evidence={"allows_stale_reads": True})] == missed


def test_one_of_several_equal_steps_is_enough():
    missed = fault(effect=Effect("skipped", "no process"))
    assert not judge(COMPLETE, [fault(), missed])
    assert [*judge(COMPLETE, [FOLLOWER, missed])] == ["faults"]


def test_time_for_which_a_fault_was_held_is_no_write_gap():
    writes, expect = [*COMPLETE, put("n2", 19), put("n2", 25)], Expectations(write_gap_below="8s")
    assert judge(writes, [fault()], expect=expect)["write_gap_below: 8s"][0] == "failed"
    assert not judge(writes, [fault(held_s=7.0)], expect=expect)


class SlowCluster:
    """It fails over after this time."""

    def __init__(self, failover_s):
        self.time_s, self.failover_s, self.events = 0.0, failover_s, []

    def now_s(self):
        return self.time_s

    def node_ids(self):
        return [*NODES]

    def leader(self):
        return "n1"

    leader_now = leader

    def can_hold(self, _):
        return True

    def probe(self, node_id):
        self.events.append((round(self.time_s), f"read {node_id}"))

    def seen(self):
        at_s = self.began_s + self.failover_s
        return Observations([put("n2", at_s)] if self.time_s > at_s else [], None)

    def play(self, *steps):
        def begin(one):
            self.began_s = self.time_s
            self.events.append((round(self.time_s), f"{one.step.action} {one.nodes[0]}"))

        def end(_):
            self.events.append((round(self.time_s), "end"))

        for wait_s in play(steps, self, 0.0, random.Random(1), begin, end):
            self.time_s += wait_s
        return self.events


@pytest.mark.parametrize(
    ("failover_s", "durations_s"),
    [
        pytest.param(1, [2, 2], id="within the default duration of 2 s"),
        pytest.param(8, [8 + LINGER_S, 8 + LINGER_S], id="late"),
        pytest.param(99, [2 + 10, 2], id="never, so only the first step waits for the timeout of 10 s"),
    ],
)
def test_step_is_held_until_its_situation_or_one_timeout(failover_s, durations_s):
    step = Step(action="kill", until="failover")
    first_s, second_s = durations_s

    events = SlowCluster(failover_s).play(step, step)

    assert events == [(0, "kill n1"), (first_s, "end"), (first_s, "kill n1"), (first_s + second_s, "end")]


def test_step_that_cannot_cause_a_failover_is_not_held():
    assert SlowCluster(8).play(Step(action="kill", target="n3", until="failover")) == [(0, "kill n3"), (2, "end")]


class Leaderless(SlowCluster):
    def leader(self):
        self.time_s += 8
        return "n1"


def test_step_with_a_named_node_does_not_wait_for_a_leader():
    steps = [Step(action="kill", target="n1"), Step(action="kill", target="n2", at="1s")]
    assert Leaderless(0).play(*steps) == [(0, "kill n1"), (1, "kill n2"), (2, "end"), (3, "end")]


def test_step_that_waited_for_a_leader_is_late():
    begun = []
    list(play([Step(action="kill")], Leaderless(0), 0.0, random.Random(1), begun.append, lambda _: None))
    assert [one.late_s for one in begun] == [8]


def test_step_without_until_has_its_duration():
    assert SlowCluster(8).play(Step(action="kill")) == [(0, "kill n1"), (2, "end")]


def test_old_leader_gets_a_read_before_it_resumes():
    events = SlowCluster(5).play(Step(action="pause", until="old_leader_read"))
    assert events == [(0, "pause n1"), (6, "read n1"), (6, "end")]


def test_other_follower_had_no_fault_before():
    steps = Step(action="pause", target="follower"), Step(action="pause", target="other_follower")
    assert {what for _, what in SlowCluster(0).play(*steps)} == {"pause n2", "pause n3", "end"}
