"""The random workload and the history that it records."""

import json
import random
import threading

import pytest

from raft_zmq.client.engine import Engine
from raft_zmq.errors import NotDoneError, OutcomeUnknownError, RejectedError
from raft_zmq.wire.client_messages import Rejected, Request, Write
from raft_zmq.wire.invocations import Invocation
from raftlab.clusters.workload.clients import Keys, Workload, run
from raftlab.clusters.workload.history import HistoryWriter, result_of
from raftlab.verdict.linearizability import SearchOutcome, check_history, read_history
from tests.raft_zmq.client.fake_nodes import FakeNode, Leader, config
from tests.support.waiting import TIMEOUT_S

FIELDS = ["client", "id", "op", "key", "value", "expected", "call", "return", "result", "output"]


def record(node: FakeNode, path, stop: threading.Event | None = None, **sizes) -> list[dict]:
    plan = {"tag": "t", "clients": 4, "keys": 5, "seconds": 0.3, "seed": "1", "timeout_s": 5.0}
    engine = Engine(config(node))
    try:
        with HistoryWriter(path) as history:
            run(engine, Workload(**{**plan, **sizes}), history, stop)
    finally:
        engine.close()
    return [json.loads(line) for line in path.read_text().splitlines()]


def test_writers_never_read(node, tmp_path):
    Leader(node)
    records = record(node, tmp_path / "history.jsonl", clients=2, writers=1)
    assert {line["client"] for line in records if line["op"] == "get"} == {"t-1", "t-reader"}
    assert "t-0" in {line["client"] for line in records}


def test_history_of_a_correct_node(node, tmp_path):
    Leader(node)
    path = tmp_path / "history.jsonl"
    records = record(node, path, seconds=1.0)
    assert is_linearizable(records)
    assert all(list(line) == FIELDS for line in records)
    assert {line["op"] for line in records} == {"put", "get", "delete", "cas", "append", "incr"}
    assert {line["result"] for line in records} == {"ok"}
    assert all(line["call"] <= line["return"] for line in records)
    identities = [(line["client"], line["id"]) for line in records]
    assert len(set(identities)) == len(identities)
    written = [line["value"] for line in records if line["op"] in ("put", "cas", "append")]
    assert len(set(written)) == len(written)
    assert {line["key"] for line in records if line["op"] == "get"} == {f"t/t{n}" for n in range(4)} | {"t/n0"}
    swaps = [line["output"] for line in records if line["op"] == "cas"]
    assert True in swaps
    assert all(isinstance(line["output"], bool) for line in records if line["op"] == "delete")


def test_stopped_clients_read_every_key_once_more(node, tmp_path):
    Leader(node)
    stop = threading.Event()
    stop.set()
    assert [line["op"] for line in record(node, tmp_path / "h", stop)] == ["get"] * 5


def is_linearizable(records: list[dict]) -> bool:
    operations = read_history((f"line {n}", json.dumps(line)) for n, line in enumerate(records))
    return {verdict.outcome for verdict in check_history(operations)} == {SearchOutcome.LINEARIZABLE}


def test_write_without_a_response_has_no_return_time(node, tmp_path):
    leader = Leader(node)
    silent = iter(range(3))
    leader.responders[Write] = lambda request: (
        None if len(leader.entries) > 10 and next(silent, None) is not None else leader.respond(request)
    )
    records = record(node, tmp_path / "h", seconds=1.5, timeout_s=0.9)
    unknown = [line for line in records if line["result"] == "unknown"]
    assert 1 <= len(unknown) <= 3
    assert all(line["return"] is None and line["output"] is None for line in unknown)


def test_client_that_may_not_write_ends_the_run(node, tmp_path):
    Leader(node).responders[Write] = lambda request: Rejected(request.request_id, "not_allowed", "expected a writer")
    with pytest.raises(RejectedError, match="expected a writer"):
        record(node, tmp_path / "h")


def test_pending_operations_of_an_interrupted_run_are_unknown(node, tmp_path, monkeypatch):
    """Other clients may have read the written values, so the checker needs these operations."""
    leader = Leader(node)
    silent: list[Request] = []
    leader.responders[Write] = lambda request: (
        silent.append(request) if len(node.received(Write)) > 20 else leader.respond(request)
    )
    turn = Engine.turn

    def interrupted(engine: Engine, timeout_s: float) -> None:
        if len(silent) >= 4:
            raise KeyboardInterrupt
        turn(engine, 0.01)

    monkeypatch.setattr(Engine, "turn", interrupted)
    with pytest.raises(KeyboardInterrupt):
        record(node, tmp_path / "h", seconds=30.0, timeout_s=TIMEOUT_S)
    lines = [json.loads(line) for line in (tmp_path / "h").read_text().splitlines()]
    assert {line["client"] for line in lines if line["result"] == "unknown"} == {"t-0", "t-1", "t-2", "t-3"}


@pytest.mark.parametrize(
    ("op", "error", "result"),
    [
        ("put", NotDoneError("no leader"), "fail"),
        ("put", RejectedError("not_ready", ""), "fail"),
        ("put", RejectedError("session_expired", ""), "unknown"),  # its entry has been in the log
        ("put", OutcomeUnknownError(""), "unknown"),
        ("get", NotDoneError(""), "unknown"),
    ],
)
def test_result_of_an_error(op, error, result):
    assert result_of(Invocation(op, "k", "v"), error) == result


def test_same_seed_draws_the_same_operations():
    draw = [[Keys(5, "t").random_invocation(random.Random(7), "v") for _ in range(3)] for _ in range(2)]
    assert draw[0] == draw[1]
