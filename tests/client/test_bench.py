"""The figures of the benchmark."""

from collections import Counter
from contextlib import closing
from itertools import cycle
from typing import Any

import msgspec
import pytest

from client.bench import Load, result, run
from raft_zmq.client.engine import Engine
from raft_zmq.wire.client_messages import Done, Read, Rejected, Response, Write
from raft_zmq.wire.commands import Command, OpenSession, Outcome, Scan
from tests.client.bench_samples import KEYS, load
from tests.raft_zmq.client.fake_nodes import FakeNode, Leader, config

KEYS += ["errors_by_kind", "connections", "client_cores"]


def measure(node: FakeNode, plan: Load) -> dict[str, Any]:
    with closing(Engine(config(node))) as engine:
        return run(engine, plan)


def test_figures_have_exactly_the_agreed_names(node):
    Leader(node)
    figures = measure(node, load())
    assert list(figures) == KEYS
    assert figures["ops"] > 0
    assert figures["ops_per_s"] == pytest.approx(figures["ops"] / figures["seconds"], rel=0.01, abs=0.1)
    assert 0 < figures["p50_ms"] <= figures["p90_ms"] <= figures["p99_ms"] <= figures["p999_ms"] <= figures["max_ms"]
    assert (figures["errors"], figures["unknown"]) == (0, 0)


def test_reads_return_a_value_of_the_given_size(node):
    leader = Leader(node)
    figures = measure(node, load("read"))
    assert len(node.received(Read)) >= figures["ops"] > 0
    scan = msgspec.msgpack.encode(Scan(b"bench/"))
    pairs = msgspec.msgpack.decode(leader.replica.machine.query(scan), type=Outcome).output
    assert [len(value) for _, value in pairs] == [32] * 4


def is_opening(request: Write) -> bool:
    return isinstance(msgspec.msgpack.decode(request.command, type=Command), OpenSession)


def test_sessions_that_could_not_be_opened_are_errors(node):
    leader = Leader(node)
    rejects = cycle([True, False])

    def respond(request: Write) -> Response | None:
        full = is_opening(request) and next(rejects)
        return Rejected(request.request_id, "disk_full", "no room") if full else leader.respond(request)

    leader.responders[Write] = respond
    figures = measure(node, load(warmup_s=0.0))
    assert figures["errors"] > 0
    assert figures["errors_by_kind"] == {"disk_full": figures["errors"]}


def test_error_result_does_not_count_as_success(node):
    leader = Leader(node)
    failed = msgspec.msgpack.encode(Outcome(error="it cannot be done"))
    leader.responders[Write] = lambda request: (
        leader.respond(request) if is_opening(request) else Done(request.request_id, failed)
    )
    figures = measure(node, load())
    assert (figures["ops"], figures["max_ms"]) == (0, 0)
    assert figures["errors"] > 0
    assert figures["errors_by_kind"] == {"operation_failed": figures["errors"]}


@pytest.mark.parametrize(("found", "errors"), [(None, {"nothing_read"}), (b"", set())])
def test_read_without_a_value_is_an_error(found, errors, node):
    outcome = msgspec.msgpack.encode(Outcome(found))
    Leader(node).responders[Read] = lambda request: Done(request.request_id, outcome)
    figures = measure(node, load("read"))
    assert (figures["ops"] == 0, set(figures["errors_by_kind"])) == (bool(errors), errors)


def test_percentiles_are_of_the_counts():
    latencies_s = [0.077777] + 500 * [0.0001] + 400 * [0.001] + 99 * [0.01]
    figures = result(load(), latencies_s, Counter(), 2.0, 0.5)
    assert (figures["p50_ms"], figures["p90_ms"], figures["p99_ms"]) == (0.1, 1.0, 10.0)
    assert (figures["max_ms"], figures["ops_per_s"]) == (77.777, 500.0)
