"""Overload: four times as many clients as the leader accepts.

`client bench` sends four times as many concurrent writes as `requests_max` allows. The limit is lowered to 1,500 so
that one machine can overload the leader. Eight other clients measure how long the leader takes to respond with `Busy`.
A second run adds 50 ms to each of the leader's syncs.
"""

import itertools
import os
import random
import time

import zmq

from raft_zmq.client import config
from raft_zmq.client.client import output_of
from raft_zmq.client.engine import Engine
from raft_zmq.client.session import ClientSession, opening
from raft_zmq.transport.dealer import ClientConnection
from raft_zmq.wire.client_messages import Busy, Done, Write
from raft_zmq.wire.commands import Put
from raftlab.verdict.report.latency import percentile
from tests.support.waiting import wait_until
from tools.benchmark.cluster import Cluster, resident_bytes
from tools.benchmark.figures import Figure, Measured
from tools.benchmark.load import bench_command, under_load
from tools.benchmark.plan import Plan

REQUESTS_MAX = 1_500
CLIENTS = 4 * REQUESTS_MAX
PROCESSES = 2
PROBES = 8
PAUSE_S_MAX = 0.02  # random pause of a probe between two writes, so that the probes do not write at the same time
TIMEOUT_S = 10.0
SLOW_SYNC_S = 0.05


def measure(plan: Plan) -> Measured:
    seconds, slow_seconds = plan.choose(40.0, 4.0), plan.choose(15.0, 4.0)
    with plan.cluster(requests_max=REQUESTS_MAX, fault_injection=True) as cluster:
        leader = cluster.leader()
        probes = _Probes(cluster, leader)
        resident_before = resident_bytes(cluster.pid(leader))
        load = {"op": "write", "clients": CLIENTS // PROCESSES, "size": 256, "warmup_s": 0, "timeout_s": 60}
        command = bench_command(cluster.config_file, seconds=seconds + slow_seconds + 30, **load)
        with under_load(command, PROCESSES, low_priority=True):
            wait_until(lambda: cluster.metrics(leader)["raft_busy_total"] > 0, "overload")
            before, start_s = cluster.metrics(leader), time.monotonic()
            busy_ms, done_ms, resident_max = probes.run(seconds)
            after, elapsed_s = cluster.metrics(leader), time.monotonic() - start_s
            elections = cluster.elections() - 1
            with cluster.client() as client:
                client.fault(cluster.address(leader), "slow_disk", seconds=SLOW_SYNC_S)
            slow_busy_ms, _, _ = probes.run(slow_seconds)
    busy = after["raft_busy_total"] - before["raft_busy_total"]
    writes = after["raft_proposals_total"] - before["raft_proposals_total"]
    slow = f"with {1000 * SLOW_SYNC_S:g} ms added to each sync"
    figures = [
        _time_to_busy(f"{CLIENTS:,} clients", busy_ms, f"{len(busy_ms)} of {len(busy_ms) + len(done_ms)} probes"),
        Figure(what="requests sent ÷ accepted", value=(writes + busy) / writes),
        Figure(what="leader memory growth", value=(resident_max - resident_before) / 1e6, unit="MB"),
        Figure(
            what="accepted writes/s",
            value=writes / elapsed_s,
            note=f"{busy / elapsed_s:,.0f} Busy responses/s, {elections} elections",
        ),
        _time_to_busy(slow, slow_busy_ms, f"{len(slow_busy_ms)} responses"),
    ]
    return Measured(figures=figures, raw={"busy_ms": busy_ms, "slow_busy_ms": slow_busy_ms, "done_ms": done_ms})


def _time_to_busy(when: str, busy_ms: list[float], count: str) -> Figure:
    assert busy_ms, "the leader accepted all writes of the probes"
    ordered = sorted(busy_ms)
    return Figure(
        what=f"p99 latency of Busy responses, {when}",
        value=percentile(ordered, 0.99),
        unit="ms",
        note=f"median {percentile(ordered, 0.5):.1f} ms, {count}",
    )


class _Probes:
    """Clients in one thread that measure how long the leader takes to respond. They do not retry."""

    def __init__(self, cluster: Cluster, leader: str) -> None:
        """Open the sessions before the overload."""
        self._cluster = cluster
        self._leader = leader
        self._config = config.load(cluster.config_file)
        self._numbers = itertools.count(1)
        engine = Engine(self._config)
        calls = [engine.write(opening(), TIMEOUT_S) for _ in range(PROBES)]
        self._sessions = [ClientSession(output_of(engine.wait_for(call))) for call in calls]
        engine.close()

    def run(self, seconds: float) -> tuple[list[float], list[float], int]:
        """Return the times to the responses Busy and Done in ms, and the leader's largest memory."""
        address, keys, cluster_id = self._cluster.address(self._leader), self._config.keys, self._config.cluster_id
        connections = {session: ClientConnection(address, keys, cluster_id) for session in self._sessions}
        poller = zmq.Poller()
        for connection in connections.values():
            poller.register(connection.socket, zmq.POLLIN)
        times_ms: dict[type, list[float]] = {Busy: [], Done: []}
        pending: dict[int, tuple[float, ClientSession]] = {}  # time and session of each write, by request ID
        next_write_s = dict.fromkeys(self._sessions, 0.0)  # for sessions without a pending write
        pid = self._cluster.pid(self._leader)
        resident_max, check_at_s, end_s = 0, 0.0, time.monotonic() + seconds
        while (now_s := time.monotonic()) < end_s or pending:
            assert now_s < end_s + TIMEOUT_S, "the leader did not respond to a probe"
            for session in [session for session, start_s in next_write_s.items() if start_s <= now_s < end_s]:
                del next_write_s[session]
                request = Write(next(self._numbers), session.next_command(Put(b"probe", os.urandom(256))))
                pending[request.request_id] = time.monotonic(), session
                connections[session].send([request])
            if now_s >= check_at_s:
                check_at_s = now_s + 0.1
                resident_max = max(resident_max, resident_bytes(pid))
            poller.poll(1)
            received_s = time.monotonic()
            for response in itertools.chain.from_iterable(c.receive() for c in connections.values()):
                assert type(response) in times_ms, f"expected Done or Busy, found {response}"
                sent_s, session = pending.pop(response.request_id)
                times_ms[type(response)].append(round(1000 * (received_s - sent_s), 2))
                next_write_s[session] = received_s + random.uniform(0, PAUSE_S_MAX)
        for connection in connections.values():
            connection.close()
        return times_ms[Busy], times_ms[Done], resident_max
