"""`python -m client`: output and exit codes of its commands."""

import functools
import json
import urllib.request

import msgspec
import pytest

from client.cli import client
from raft_zmq.wire.client_messages import Done, Write
from raft_zmq.wire.commands import Outcome
from tests.client.bench_samples import KEYS
from tests.raft_zmq.client.fake_nodes import FakeNode, Follower, Leader
from tests.support.waiting import TIMEOUT_S


@pytest.fixture
def leader(node: FakeNode) -> Leader:
    return Leader(node)


@pytest.fixture
def config(leader, client_yaml) -> str:
    return client_yaml


@pytest.fixture
def run(run_command):
    return functools.partial(run_command, client)


@pytest.mark.parametrize("before", [True, False])
def test_config_stands_before_or_behind_the_command(run, config, before, monkeypatch):
    monkeypatch.setenv("CLIENT_CONFIG", "/nowhere/client.yaml")
    given = ("--config", config)
    load = ("bench", "--clients", "2", "--seconds", "0.5", "--warmup-s", "0.1", "--json")
    code, out, _ = run(*given, *load) if before else run(*load, *given)
    assert code == 0
    assert list(json.loads(out)) == KEYS
    assert out.count("\n") == 1


def test_bench_for_people(run, config):
    code, out, _ = run("--config", config, "bench", "--seconds", "1", "--warmup-s", "0", "--op", "mixed")
    assert code == 0
    assert "p50_ms" in out
    assert "errors_by_kind    none" in out


def test_two_workloads_share_no_name(run, config, tmp_path):
    clients, keys = [], []
    for name in ("1", "2"):
        history = tmp_path / name
        command = ("workload", "--seconds", "0.2", "--history", str(history), "--seed", "7")
        code, out, _ = run("--config", config, *command)
        assert code == 0
        lines = [json.loads(line) for line in history.read_text().splitlines()]
        assert f"{len(lines)} operations in {history}: {len(lines)} ok." in out
        assert "To repeat the same operations, use --seed 7" in out
        clients.append({line["client"] for line in lines})
        keys.append({line["key"] for line in lines})
    assert not clients[0] & clients[1]
    assert not keys[0] & keys[1]


def test_workload_pauses_between_operations(run, config, tmp_path):
    load = ("--clients", "2", "--keys", "1", "--seconds", "0.3", "--pause-s", "0.2")
    assert run("--config", config, "workload", *load, "--history", str(tmp_path / "h"))[0] == 0
    assert 3 <= len((tmp_path / "h").read_text().splitlines()) <= 5  # two of each client, and the last read


def test_run_takes_its_names_from_the_environment(run, config, tmp_path, monkeypatch):
    monkeypatch.setenv("CLIENT_NAME", "c7")
    monkeypatch.setenv("CLIENT_DNS_NAME", "c7.raft.svc")
    history = ("--history", str(tmp_path / "h.jsonl"))
    code, out, _ = run("run", "--config", config, "--writes", "1", *history)
    assert code == 0
    assert out.startswith("listening  http://c7.raft.svc:")
    assert "client     c7\n" in out
    assert (tmp_path / "h.jsonl").stat().st_size


def test_run_that_finds_no_leader_ends_with_1(run, config, node):
    Follower(node)
    code, out, err = run("run", "--config", config, "--deadline-s", "1")
    assert code == 1
    assert "RESULT: failed, 0 of 1 steps passed" in out
    assert err.startswith("client: Some steps failed")


def test_follow_without_a_writer_exits_1(run, tmp_path, monkeypatch):
    monkeypatch.setattr("raftlab.clusters.workload.history.FOLLOW_START_S_MAX", 0.0)
    assert run("follow", str(tmp_path / "h")) == (1, "", "")


@pytest.mark.parametrize(
    "command", [("bench", "--seconds", "0.2"), ("workload", "--seconds", "0.2", "--timeout-s", "0.1")]
)
def test_no_response_ends_with_3(run, config, node, tmp_path, command):
    Follower(node)
    more = ("--history", str(tmp_path / "h")) if command[0] == "workload" else ("--warmup-s", "0")
    code, _, err = run("--config", config, *command, *more)
    assert code == 3
    assert "got a response" in err


def test_bench_exits_1_if_all_operations_failed(run, config, leader):
    failed = msgspec.msgpack.encode(Outcome(error="it cannot be done"))
    leader.responders[Write] = lambda request: (
        Done(request.request_id, failed) if leader.replica.last_applied else leader.respond(request)
    )
    code, out, err = run("--config", config, "bench", "--clients", "1", "--seconds", "2", "--warmup-s", "0", "--json")
    figures = json.loads(out)
    assert (code, figures["ops"]) == (1, 0)
    assert f"No request succeeded. Errors: {figures['errors']} operation_failed" in err


@pytest.mark.parametrize(
    ("arguments", "problem"),
    [
        (("run",), "--config"),
        (("run", "--config", "/nowhere/client.yaml"), "/nowhere/client.yaml"),
        (("run", "--config", "CONFIG", "--history", "/nowhere/history"), "--history"),
        (("workload", "--seconds", "1"), "--history"),
        (("workload", "--config", "CONFIG", "--history", "CONFIG"), "exists and is not a history"),
        (("bench", "--clients", "0"), "--clients"),
        (("follow",), "HISTORY"),
    ],
)
def test_invalid_usage_prints_one_line_and_exits_2(run, config, arguments, problem, monkeypatch):
    monkeypatch.delenv("CLIENT_CONFIG", raising=False)
    code, out, err = run(*(config if word == "CONFIG" else word for word in arguments))
    assert (code, out) == (2, "")
    assert err.startswith("client")
    assert err.count("\n") == 1
    assert problem in err


def test_progress_is_served_during_the_run(run, config, monkeypatch):
    pages = []

    class Reader:
        def __init__(self, client, plan, log, history) -> None:
            self.url = log.url

        def run(self) -> bool:
            with urllib.request.urlopen(f"{self.url}/progress", timeout=TIMEOUT_S) as response:
                pages.append(json.load(response))
            return True

    monkeypatch.setattr("client.cli.ClientScenario", Reader)
    assert run("run", "--config", config, "--name", "c7")[0] == 0
    assert (pages[0]["name"], pages[0]["state"], pages[0]["steps"]) == ("c7", "running", [])
