"""What a fault did, and what an experiment may conclude from it."""

import json
import math
import time
from types import SimpleNamespace

import pytest

from raft_zmq.errors import RaftLabError
from raftlab.base.texts import Text
from raftlab.clusters.kubernetes.diagnosis.watching import PodsError
from raftlab.clusters.linux.own_stalls import Lateness
from raftlab.clusters.linux.sockets import TcpConnection
from raftlab.experiments.judging.expectations import Evidence, Observed
from raftlab.experiments.judging.judge import check, verdict
from raftlab.experiments.judging.majority import check_majority
from raftlab.experiments.our_nodes.local import Local
from raftlab.experiments.plan import catalog
from raftlab.experiments.plan.experiment_format import Expectations, Experiment, Step
from raftlab.experiments.plan.targets import Effect, TargetedFault, find_leader, links
from raftlab.experiments.platform import Platform
from raftlab.experiments.runner import Runner
from raftlab.experiments.show import NOT_RUN, ResultRow, exit_code, json_output, show_table
from raftlab.servers.network.bypasses import Shortcut, find_shortcuts
from raftlab.servers.network.injector import NetworkFaults
from raftlab.servers.server_yaml.addresses import NodeProgram
from raftlab.verdict.facts import Histories
from raftlab.verdict.findings import WritesUnavailable
from raftlab.verdict.linearizability import Operation

NODES = ("n1", "n2", "n3")
STEP = Step(action="partition", target="leader")


def isolate(node, **fields):
    return TargetedFault(STEP, (node,), links(STEP, (node,), NODES), at_s=1.0, acted_s=(1.0, 5.0), **fields)


def operation(number, op, node, at_s, value=None):
    content = {"value": value} if op == "put" else {"output": value}
    times = {"call": int(at_s * 1e9), "return_": int(at_s * 1e9) + 1000}
    return Operation(client="c", id=number, op=op, key="k", result="ok", node=node, **times, **content)


def writes(node, *times_s):
    return [operation(number, "put", node, at_s, f"v{number}") for number, at_s in enumerate(times_s)]


def judge(fault, late_s=0.0, recovery=("passed", ""), gap="3s", findings=()):
    """The results of an experiment in which clients write all the time."""
    evidence = Evidence(
        histories=Histories(operations=writes("n2", *(number / 2 for number in range(20)))),
        recovery=recovery,
        findings=findings,
        nodes=NODES,
    )
    experiment = Experiment(name="mine", lesson="-", steps=(STEP,), expect=Expectations(write_gap_above=gap))
    results = check(experiment, Observed(evidence, [fault], 1.0, 8.0, {"proxy": late_s}))
    return verdict(results), results[0]


def test_fault_without_effect_proves_nothing():
    assert judge(isolate("n1"))[0] == "failed"
    found, first = judge(isolate("n1", effect=Effect("skipped", "n1 sent no message")))
    assert (found, first.expectation, first.detail) == ("inconclusive", "faults", "partition: n1 sent no message")


@pytest.mark.parametrize(
    ("ending", "late_s", "status"),
    [
        (Effect(what="Kubernetes recreated n1"), 0.0, "failed"),
        (Effect(what="Kubernetes recreated n1"), 0.5, "inconclusive"),
        (Effect("unknown", "n1 did not come back within 180 s"), 0.0, "inconclusive"),
    ],
)
def test_fault_that_missed_its_target_excuses_no_outage_once_it_is_over(ending, late_s, status):
    """A cluster without a leader leaves the fault no target."""
    fault = isolate("n1", effect=Effect("unknown", "leader unknown"))
    injector = SimpleNamespace(end=lambda _: ending)
    platform = SimpleNamespace(starts_nodes=False, active=[fault], now_s=lambda: 5.0, _injector=lambda _: injector)
    Platform.end(platform, fault)

    assert judge(fault, late_s, ("failed", "no write"), findings=(WritesUnavailable(70.0),))[0] == status


def network_effect(step, messages, *shortcuts):
    """What a fault of n1 did while the proxy counted these messages that met a fault."""
    counts = iter([{"n1>n2": 5}, messages])
    proxy = SimpleNamespace(broken=lambda: next(counts), change=lambda *_: "")
    faults = NetworkFaults(proxy, lambda: shortcuts)
    fault = TargetedFault(step, ("n1",), links(step, ("n1",), NODES))
    assert faults.begin(fault) == ""
    return faults.end(fault)


@pytest.mark.parametrize(
    ("action", "did"), [("partition", "blocked"), ("delay", "delayed"), ("drop", "dropped packets from")]
)
def test_network_fault_counts_the_messages_that_it_met(action, did):
    step = Step(action=action, target="leader")
    effect = network_effect(step, {"n1>n2": 205, "n3>n1": 112})
    assert effect.state == "installed"
    assert effect.what.startswith(f"{did} ")
    assert effect.what.endswith("messages involving n1")


def test_partition_without_messages_has_no_effect():
    assert network_effect(STEP, {"n1>n2": 5, "n2>n3": 40}).state == "skipped"


def test_connection_around_the_proxy_makes_a_partition_ineffective():
    """Only if it is between nodes that should be apart."""
    met = {"n1>n2": 205}
    past = network_effect(STEP, met, Shortcut("n3", "n1", "127.0.0.1:6001", "Use {advertise}."))
    assert (past.state, past.what) == (
        "skipped",
        "n3 is connected to n1 at 127.0.0.1:6001, bypassing the lab's proxy. Use {advertise}.",
    )
    assert network_effect(STEP, met, Shortcut("n3", "n2", "127.0.0.1:6002", "")).state == "installed"


def test_late_lab_accuses_no_server():
    found, first = judge(isolate("n1"), late_s=0.5, recovery=("failed", "n2 did not answer"))
    assert (found, first.expectation) == ("inconclusive", "lab")
    assert "proxy 0.50 s" in first.detail


@pytest.mark.parametrize(("late_s", "status"), [(0.5, "passed"), (6.0, "inconclusive")])
def test_lab_that_stood_still_passes_no_server(late_s, status):
    """Its clients may have missed the fault."""
    assert judge(isolate("n1"), late_s, gap="100ms")[0] == status


def test_stop_that_has_just_ended_counts_as_late():
    """The lab can get its answer before the process has noticed the stop."""
    measured = Lateness(in_thread=False)
    time.sleep(0.1)
    assert measured.take() > 0.05


def test_isolated_leader_must_not_acknowledge_writes():
    status, _, (found,) = check_majority(writes("n1", 0.5, 2, 3, 4, 6), [isolate("n1")], NODES)
    assert status == "failed"
    assert (found.id, found.nodes, found.count, found.first.name) == ("write-without-quorum", ("n1",), 3, "c#1")


@pytest.mark.parametrize(
    ("operations", "status"),
    [
        (writes("n2", 2, 3, 4), "passed"),  # the majority
        (writes("n1", 0.9, 5.1, 5.2, 5.3), "passed"),  # before and after the partition
    ],
)
def test_writes_with_a_majority_are_no_mistake(operations, status):
    assert check_majority(operations, [isolate("n1")], NODES)[0] == status


def test_few_writes_without_a_majority_are_not_denied():
    assert check_majority(writes("n1", 2, 3), [isolate("n1")], NODES)[1].startswith("only 2 writes")


def test_writes_that_reach_other_nodes_accuse_nobody():
    """The client program of n1 has asked n3."""
    assert (
        check_majority([*writes("n1", 2, 3, 4), operation(9, "get", "n3", 4.5, "v1")], [isolate("n1")], NODES) is None
    )


def test_follower_that_is_down_separates_nobody():
    kill = TargetedFault(Step(action="kill", target="follower"), ("n3",), acted_s=(1.0, 5.0))
    assert check_majority(writes("n1", 2, 3, 4), [kill], NODES) is None


@pytest.mark.parametrize(
    ("durations_s", "sent", "leader", "state"),
    [
        ({"n2": [0.01] * 14}, {}, "n2", "installed"),
        ({"n1": [0.19, 0.18], "n2": [0.09, 0.08, 0.9], "n3": [0.18]}, {"n1": 99}, "n2", "installed"),
        ({"n1": [0.05], "n2": [0.04]}, {"n1": 40, "n2": 3}, "n1", "installed"),
        ({"n1": [0.05], "n2": [0.04]}, {"n1": 40, "n2": 39}, "n1", "unknown"),
        ({}, {}, "", "unknown"),
    ],
    ids=["only one acknowledges writes", "others forward them", "clients find the leader", "two leaders", "no writes"],
)
def test_leader_is_known_by_writes_and_messages(durations_s, sent, leader, state):
    found, effect = find_leader(durations_s, sent)
    assert (found, effect.state) == (leader, state)


@pytest.mark.parametrize("durations_s", [{"n2": [0.01] * 8}, {"n1": [0.3], "n2": [0.1]}])
def test_leader_may_have_no_client_just_now(durations_s):
    """After a fault, its clients can still wait for other nodes. The followers of etcd acknowledge writes meanwhile."""
    found, effect = find_leader(durations_s, {"n1": 0, "n2": 1, "n3": 20}, forwards=True)
    assert (found, effect.state) == ("n3", "installed")
    assert find_leader(durations_s, {"n1": 18, "n2": 1, "n3": 20}, forwards=True)[1].state == "unknown"


def test_leader_is_unknown_without_any_messages():
    """All pods acknowledge writes, and the lab may not count their messages, or sees only a few."""
    durations_s = {"db-0": [0.2], "db-1": [0.01]}
    for sent in ({}, {"db-0": 2}):
        _, effect = find_leader(durations_s, sent, delayed=False)
        assert effect.state == "unknown"
        assert "cannot see their messages" in effect.what


def test_effect_says_how_the_leader_is_known():
    _, effect = find_leader({"n2": [0.01] * 14}, {})
    assert effect.what == "n2 was the leader: it had just acknowledged 14 writes"

    _, effect = find_leader({"n1": [0.2], "n2": [0.1]}, {})
    assert effect.what == "n2 was the leader: before the fault, it acknowledged writes fastest"


@pytest.mark.parametrize(
    ("statuses", "code"),
    [
        (["passed", "passed", NOT_RUN], 0),
        (["passed", NOT_RUN, NOT_RUN], 1),
        (["passed", "inconclusive"], 1),
    ],
)
def test_all_succeeds_only_if_most_experiments_ran(statuses, code, capsys):
    rows = [ResultRow("one", status) for status in statuses]
    assert exit_code(rows) == code
    show_table(rows, "local")
    assert ("--time-limit" in capsys.readouterr().out) == (statuses.count(NOT_RUN) > 1)


def run_three(monkeypatch, error, failing):
    """The rows of three experiments, of which these raise the error."""

    def run(_runner, one, _repeat):
        if one.name in failing:
            raise error
        return ResultRow(one.name, "passed", folder="run")

    monkeypatch.setattr(Runner, "_run", run)
    runner = Runner(SimpleNamespace(forbids=lambda _step: ""), seed=1, limit_s=60.0, rows=[])
    runner.run_all({name: Experiment(name=name, lesson="x", steps=(), expect=Expectations()) for name in "abc"})
    return {row.name: (row.status, row.why) for row in runner.rows}


@pytest.mark.parametrize(("kind", "name"), [(PodsError, "a"), (RaftLabError, "b")])
def test_experiments_go_on_after_one_that_cannot_run(monkeypatch, capsys, kind, name):
    """For example, because Kubernetes finds no machine for a pod."""
    rows = run_three(monkeypatch, kind("Insufficient cpu"), name)
    assert rows == dict.fromkeys("abc", ("passed", "")) | {name: ("inconclusive", "Insufficient cpu")}
    assert f"Insufficient cpu\nINCONCLUSIVE  {name}" in capsys.readouterr().out


@pytest.mark.parametrize(("kind", "names"), [(PodsError, "abc"), (RaftLabError, "a")])
def test_experiments_end_if_the_nodes_never_work(monkeypatch, kind, names):
    with pytest.raises(kind, match="No such image"):
        run_three(monkeypatch, kind("No such image"), names)


def test_connection_around_the_proxy_is_named():
    nodes = [
        NodeProgram(name, (), "", f"127.0.0.1:{6000 + i}", f"127.0.0.1:{7000 + i}") for i, name in enumerate(NODES)
    ]
    connections = {name: [] for name in NODES}
    for port, to_port in ((40001, 6001), (40002, 7001), (40003, 9999)):  # for nodes, for clients, and an unknown one
        ends = f"127.0.0.1:{port}", f"127.0.0.1:{to_port}"
        connections["n1"].append(TcpConnection(*ends, accepted=False))
        connections["n2"].append(TcpConnection(*reversed(ends), accepted=True))
    own, other = find_shortcuts(nodes, connections)
    assert str(own).startswith("n1 is connected to n2 at 127.0.0.1:6001, bypassing the lab's proxy.")
    assert "{advertise}" in own.advice
    assert (other.address, "{listen2}" in other.advice) == ("127.0.0.1:9999", True)


def test_failure_without_a_cause_is_printed_as_json(capsys):
    """Then the reason is a sentence that can be translated."""
    with json_output([ResultRow("mine", "failed", Text("{leader} leads term {term}.", leader="n1", term=3))]):
        pass
    assert json.loads(capsys.readouterr().out)["experiments"][0]["why"] == "n1 leads term 3."


def test_kill_that_begins_late_also_ends_late(monkeypatch):
    """Otherwise, a busy machine could start the nodes again before anybody has missed them."""
    platform, waits = Local(), []
    platform.control = SimpleNamespace(statuses=dict)
    fault = TargetedFault(catalog.read(catalog.find("leader-killed")).steps[0], at_s=0.0, acted_s=(2.0, math.inf))
    platform.active = [fault]
    monkeypatch.setattr(platform, "wait_until", waits.append)
    platform.end(fault)
    assert waits == [5.0]
