"""Which faults a foreign server gets, and what the result says if it does not work again after the last one."""

import threading
from contextlib import nullcontext
from random import Random
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from raft_zmq import waiting
from raft_zmq.errors import RaftLabError
from raftlab.experiments.judging.recovery import Recovery, with_primaries
from raftlab.experiments.plan import catalog
from raftlab.experiments.plan.experiment_format import Step
from raftlab.experiments.plan.targets import Effect, TargetedFault, choose
from raftlab.servers.clients.workload import Clients, Setup
from raftlab.servers.network.bypasses import Shortcut
from raftlab.servers.platforms import server_platform
from raftlab.servers.platforms.server_platform import ForeignServer

NODES = ["n1", "n2", "n3"]
HANGS = "n1 kept running, but gave no valid response for 10 s"


@pytest.mark.parametrize(
    ("more", "action", "detail"),
    [
        ("", "kill", HANGS),
        ("", "lose_disk", f"{HANGS}. n3 had restarted without data"),
        ("in_memory: true", "kill", f"{HANGS}. n3 had restarted without data"),
    ],
)
def test_data_that_a_node_lost_is_named(tmp_path, more, action, detail):
    """Some leaders stop on purpose if a follower has forgotten its log."""
    assert recovery(describe(tmp_path, more), action, answering=("n2", "n3")) == ("failed", detail)


@pytest.mark.parametrize(("more", "is_reused"), [("", True), ("in_memory: true", False)])
def test_next_experiment_gets_no_node_that_has_lost_its_data(tmp_path, monkeypatch, more, is_reused):
    monkeypatch.setattr(server_platform.LivePlatform, "save", lambda *_: None)
    platform = describe(tmp_path, more)
    platform.faults = [TargetedFault(Step(action="kill", target="leader"), ("n1",))]
    platform._processes, platform._is_intact = SimpleNamespace(ended=dict), False

    platform.save([SimpleNamespace(kind="lost_writes", status="passed", findings=(), value="")])

    assert platform._is_intact == is_reused


@pytest.mark.parametrize(("stops_s", "status"), [(6.5, "failed"), (7.5, "failed"), (99, "passed")])
def test_node_that_stops_soon_after_the_fault_fails(tmp_path, monkeypatch, stops_s, status):
    """The leader of openraft does so when it notices that a follower has forgotten its log. The last reads take 2 s."""
    monkeypatch.setattr(server_platform, "wait", lambda is_done, *_: is_done())
    platform, times_s = describe(tmp_path), [7.0]
    platform._forwards = True
    recovery(platform, "kill", answering=NODES)
    platform.now_s = lambda: times_s[-1]
    platform._clients.answered = lambda: {"n1": min(stops_s, times_s[-1]), "n2": 9.0, "n3": 9.0}
    platform._clients.stop, platform._clients.probe = lambda _: times_s.append(9.0), list
    platform.stop_clients()
    assert platform._recovery[0] == status


@pytest.mark.parametrize(
    ("primaries", "have_diverged", "status", "found"),
    [
        (["n1"], True, "passed", []),
        (NODES[:2], False, "inconclusive", []),
        (NODES[:2], True, "failed", ["split-brain"]),
    ],
)
def test_two_primaries_at_the_end_are_no_pass(primaries, have_diverged, status, found):
    result = with_primaries(Recovery("passed", ""), primaries, have_diverged, 1.0)
    assert (result.status, [finding.id for finding in result.findings]) == (status, found)


def test_silent_node_without_data_is_not_said_to_answer(tmp_path):
    assert recovery(describe(tmp_path), "lose_disk", answering=("n1", "n2")) == (
        "passed",
        "all nodes responded at the end, except n3, which had restarted without data",
    )


def test_standstill_does_not_shorten_the_wait_before_a_node_returns_without_data(tmp_path, monkeypatch):
    """Until the others have written again, its vote could elect a node that lacks acknowledged writes."""
    times_s = [0.0]  # in the first pause, the whole machine stands still for a minute

    def sleep(pause_s):
        times_s.append(max(60.0, times_s[-1] + pause_s))

    monkeypatch.setattr(waiting, "time", SimpleNamespace(monotonic=lambda: times_s[-1], sleep=sleep))
    platform, fault = describe(tmp_path), TargetedFault(Step(action="lose_disk", target="leader"), ("n1",), end_s=1.0)
    platform.active, platform.now_s, platform.wait_until = [fault], lambda: times_s[-1], lambda _: None
    platform._clients = SimpleNamespace(acknowledged=lambda: {"n2": 63.0 if times_s[-1] >= 63.0 else 0.5})
    platform.injectors = [SimpleNamespace(actions={"lose_disk"}, end=lambda _: Effect())]
    platform.end(fault)
    assert 63.0 <= fault.acted_s[1] < 64.0


@pytest.mark.parametrize("action", ["slow_disk", "failing_disk", "power_failure"])
def test_server_in_memory_gets_no_disk_faults(tmp_path, action):
    """They have no effect, so `all` would never pass."""
    step = Step(action=action, target="follower")
    assert not describe(tmp_path).forbids(step)
    assert "keeps nothing on disk" in describe(tmp_path, "in_memory: true").forbids(step)


@pytest.mark.parametrize("leader", NODES)
def test_bridge_always_cuts_a_link_of_the_leader(tmp_path, leader):
    """Followers send each other nothing, so a leader in the middle would leave the partition without effect."""
    platform = describe(tmp_path)
    platform.faults, platform.active, platform.leader = [], [], lambda: leader
    platform.injectors = [SimpleNamespace(actions={"partition"}, begin=lambda _: "")]
    fault = choose(Step(action="partition", target="bridge"), NODES, "", [], 0.0, Random(1))
    platform.begin(fault)
    assert any(leader in link for link in fault.links)


def test_leader_is_unknown_if_nodes_connect_around_the_proxy(tmp_path):
    """In NATS, the only node whose messages the proxy carried looked like the leader, and was cut off in its place."""
    platform = describe(tmp_path)
    platform.active = []
    platform._last_leader = "n1"
    platform._cluster = SimpleNamespace(shortcuts=lambda: [Shortcut("n1", "n3", "127.0.0.1:1", "")])
    platform._clients = SimpleNamespace(writes=lambda _: {"n1": [0.009], "n2": [0.09], "n3": [0.007]})
    platform.leader()
    assert platform._led.state == "unknown"
    assert "bypassing the lab's proxy" in platform._led.what


@pytest.mark.parametrize("target", ["minority", "majority"])
def test_side_of_the_leader_must_be_known(tmp_path, target):
    """The minority must include it. In the majority, its writes without the others would go unnoticed."""
    platform = describe(tmp_path)
    platform.faults, platform.active, platform.now_s = [], [], lambda: 0.0
    platform.injectors = [SimpleNamespace(actions={"partition"}, begin=lambda _: "")]
    platform._led = Effect("unknown", "nobody knows who led")
    fault = choose(Step(action="partition", target=target), NODES, "n1", [], 0.0, Random(1))
    platform.begin(fault)
    assert fault.effect.state == "unknown"


@pytest.mark.parametrize(
    ("earlier", "is_active", "status"),
    [
        ("pause", False, "failed"),
        ("kill", False, "failed"),
        ("kill", True, "passed"),
        ("failing_disk", False, "passed"),
    ],
)
def test_crash_counts_even_if_a_later_step_restarts_the_node(tmp_path, earlier, is_active, status):
    """In a long run, some step restarts every node sooner or later."""
    platform = describe(tmp_path)
    platform.faults = [TargetedFault(Step(action=earlier, target="n3"), ("n3",))]
    platform.active = platform.faults[:is_active]
    platform._processes = SimpleNamespace(ended=lambda: {"n3": 2})
    platform.injectors = [SimpleNamespace(actions={"restart"}, begin=lambda _: "")]
    platform.begin(TargetedFault(Step(action="restart", target="n3"), ("n3",)))
    assert recovery(platform, "restart", NODES)[0] == status


def test_cluster_is_replaced_after_an_error(tmp_path, monkeypatch):
    """Otherwise, all later experiments would meet the same broken nodes."""
    platform, started = describe(tmp_path), []
    cluster = SimpleNamespace(names=NODES)
    platform._deployment.start = lambda _: started.append(cluster) or nullcontext(cluster)
    monkeypatch.setattr(server_platform, "begin", Mock(side_effect=RaftLabError("n1 ended")))
    with platform:
        for _ in range(2):
            with pytest.raises(RaftLabError):
                platform.prepare(catalog.read(catalog.find("leader-killed")), 1, tmp_path)
    assert len(started) == 2


def test_clients_of_an_interrupted_experiment_end(tmp_path):
    """They would write the keys of the next one, whose history would not have these writes."""
    clients = Clients(Setup({"n1": "n1"}, ["sh", "-c", """while read line; do echo '{"ok":true}'; done"""]))
    before = {*threading.enumerate()}
    clients.begin(str(tmp_path / "first"), "a")
    clients.start(2, 1, 1)
    working = {*threading.enumerate()} - before
    clients.begin(str(tmp_path / "second"), "b")
    clients._open.close()
    assert [thread.is_alive() for thread in working] == [False, False]


def describe(folder, more=""):
    (folder / "server.yaml").write_text(f"node: cat {{peers}}\nclient: cat\n{more}")
    platform = ForeignServer(server=folder / "server.yaml")
    platform._names, platform._start_s = NODES, 0.0
    return platform


def recovery(platform, action, answering):
    """The result after a fault of n3, if only these nodes answer."""
    platform._clients = SimpleNamespace(
        answered=lambda: dict.fromkeys(answering, 9.0), acknowledged=lambda: {"n2": 9.0}
    )
    platform._processes = SimpleNamespace(ended=dict)
    platform._ended_s, platform._asked_s, platform.now_s = 7.0, 7.0, lambda: 17.0
    platform.faults = [TargetedFault(Step(action=action, target="follower"), ("n3",), end_s=5.0)]
    return platform._deployment.check_recovery(platform._responses())[:2]


def test_first_response_may_arrive_during_the_query():
    """Another thread adds it while the lab reads which nodes have responded."""

    class Nodes(dict):
        def __contains__(self, name):
            lab._history.answered_s["n2"] = 2.0
            return True

    lab = Clients(Setup(Nodes(), ["cat"]))
    lab._history = SimpleNamespace(answered_s={"n1": 1.0})
    assert lab.answered() == {"n1": 1.0}
