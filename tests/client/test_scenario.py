"""The scenario against correct and faulty nodes, and its output."""

import json
from types import SimpleNamespace

import msgspec
import pytest

from client import cluster_steps
from client.scenario import ClientPlan, ClientScenario
from client.scenario_log import LoggedStep, ScenarioLog
from raft_zmq.client.client import RaftClient
from raft_zmq.client.survey import Surveyed
from raft_zmq.errors import RaftLabError
from raft_zmq.host import REAL_HOST
from raft_zmq.wire.client_messages import Done, Read, Status
from raft_zmq.wire.commands import Outcome
from raft_zmq.wire.invocations import Invocation
from raftlab.clusters.workload.history import HistoryWriter
from tests.raft_zmq.client.fake_nodes import FakeNode, Follower, Leader, config
from tests.raft_zmq.node_status import STATUS


def run_scenario(tmp_path, node: FakeNode, kill_leader: str = "") -> tuple[bool, list[LoggedStep]]:
    log = ScenarioLog("client", "http://client:1", node.address)
    plan = ClientPlan(tag="t", writes=3, burst_clients=2, burst_s=0.1, kill_leader=kill_leader, deadline_s=20)
    with HistoryWriter(tmp_path / "history.jsonl") as history, RaftClient(config(node)) as client:
        return ClientScenario(client, plan, log, history).run(), log.steps


def test_every_step_passes_with_a_correct_node(node, tmp_path, capsys):
    Leader(node)
    passed, steps = run_scenario(tmp_path, node)
    text = capsys.readouterr().out
    assert passed, text
    assert text.endswith(f"RESULT: passed, {len(steps)} of {len(steps)} steps passed\n")
    assert len(steps) >= 14
    assert "\x1b" not in text
    assert "sent 3 times with the same session and sequence number → [1, 1, 1]" in text
    lines = [json.loads(line) for line in (tmp_path / "history.jsonl").read_text().splitlines()]
    assert {line["client"] for line in lines} >= {"client-t", "tb-0", "tb-1"}
    assert sum(line["op"] == "put" and line["client"] == "client-t" for line in lines) == 3


@pytest.mark.parametrize(
    ("command", "problem"),
    [
        ("true", "a is the leader of term 1, "),
        ("echo No node $LEADER. >&2; exit 2", "`echo No node $LEADER. >&2; exit 2` failed: No node a."),
    ],
)
def test_leader_that_survives_fails_the_step(node, tmp_path, command, problem):
    Leader(node)
    _, steps = run_scenario(tmp_path, node, kill_leader=command)
    (failed,) = (step for step in steps if not step.passed)
    assert failed.title == "kill the leader a while 2 clients run"
    assert failed.got.startswith(problem)


def test_lost_writes_are_detected(node, tmp_path):
    Leader(node).responders[Read] = lambda request: Done(request.request_id, msgspec.msgpack.encode(Outcome()))
    _, steps = run_scenario(tmp_path, node)
    found = {step.title: step.got for step in steps if not step.passed}
    assert found["read the keys"] == "get t/k01 returned None, expected 't-value-1'"


def test_run_continues_after_a_failed_step(capsys):
    log = ScenarioLog("", "", "")
    assert not log.result(), "a run without steps has not passed"
    with log.step("one", "yes") as step:
        step.check(False, "no")
    with log.step("two", "yes") as step:
        raise RaftLabError("never")
    with log.step("three", "yes") as step:
        step.check(True, "yes")
    assert not log.result()
    assert [step.passed for step in log.steps] == [False, False, True]
    text = capsys.readouterr().out
    assert "FAILED: step 2, two: never" in text
    assert text.endswith("RESULT: failed, 1 of 3 steps passed\n")


def test_operation_is_unknown_after_ctrl_c(tmp_path):
    def interrupted(*_: object) -> None:
        raise KeyboardInterrupt

    log = ScenarioLog("client", "", "")
    with pytest.raises(KeyboardInterrupt), HistoryWriter(tmp_path / "h") as history:
        ClientScenario(SimpleNamespace(query=interrupted, host=REAL_HOST), ClientPlan(tag="t"), log, history)._execute(
            Invocation("get", "n")
        )
    (line,) = map(json.loads, (tmp_path / "h").read_text().splitlines())
    assert (line["op"], line["result"], line["return"]) == ("get", "unknown", None)


@pytest.mark.parametrize(
    ("change", "passed", "got"),
    [
        (lambda a, b: Follower(b, term=2), True, "redirect to a"),
        (lambda a, b: (Leader(b, term=2), Follower(a, term=2, leader=b)), True, "redirect to b"),
        (lambda a, b: Leader(b), False, "the follower executed the read itself"),
    ],
    ids=["no leader", "elected", "not elected"],
)
def test_election_does_not_fail_the_redirect(nodes, connect, change, passed, got):
    """The follower changes just before the read. If it knows no leader then, it does so a moment later."""
    a, b, _ = nodes
    Leader(a)
    follower = Follower(b, leader=a)

    def respond(request):
        if isinstance(request, Status):
            return follower(request)
        change(a, b)
        response = b.responder(request)
        if isinstance(b.responder, Follower):
            b.responder.leader = a
        return response

    b.responder = respond
    log = ScenarioLog("client", "", "")
    cluster_steps.redirect(connect(a, b), log)
    assert [(step.passed, step.got) for step in log.steps] == [(passed, got)]


def test_nodes_may_return_later_than_a_response(node, host):
    """A killed pod starts again after 12 s or more, and a request waits 10 s at most."""
    leader = Leader(node)
    begun_s = host.now_s()

    def silent_at_first(request):
        return leader.respond(request) if host.now_s() > begun_s + 0.5 else None

    leader.responders[Status] = silent_at_first
    log = ScenarioLog("client", "http://client:1", node.address)
    with RaftClient(config(node), timeout_s=0.1) as client:
        cluster_steps.compare(client, log, begun_s + 60)
    assert [step.passed for step in log.steps] == [True]


def test_nodes_do_not_agree_while_one_is_silent():
    leader = Surveyed("n1", "a:1", msgspec.structs.replace(STATUS, last_applied=STATUS.commit_index))

    assert cluster_steps._agree([leader])
    assert not cluster_steps._agree([leader, Surveyed("n2", "b:1", None)])
