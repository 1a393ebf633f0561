"""Watchers: the effect of 1,000 watchers on write throughput.

256 separate clients write 256-byte values, alternately with no watchers and with 1,000, each on its own connection.
Idle watchers watch keys that nobody writes. Each busy watcher watches one of the written keys, so a write reaches four
watchers on average. The watchers run on the same cores as the nodes. Each ratio is the median over three rounds.
"""

import contextlib
import os
import statistics
import threading
import time
from collections import Counter
from collections.abc import Iterator

import msgspec
import zmq

from raft_zmq.client import config
from raft_zmq.client.watch import WAIT_S
from raft_zmq.transport import sockets
from raft_zmq.wire import codec
from raft_zmq.wire.client_messages import Changes, Done, Watch
from raft_zmq.wire.commands import Change
from raft_zmq.wire.frames import PROTOCOL_VERSION, ClientHeader
from tests.support.waiting import wait_until
from tools.benchmark.cluster import Cluster
from tools.benchmark.figures import Figure, Measured
from tools.benchmark.load import bench_command
from tools.benchmark.plan import Plan, run_json

WATCHERS = 1000
WRITERS = 256
PREFIXES = {
    "idle": [b"idle/%d" % number for number in range(WATCHERS)],
    "busy": [b"bench/%d" % (100 + number % (WRITERS - 100)) for number in range(WATCHERS)],  # no prefix of another key
}

_decode_changes = msgspec.msgpack.Decoder(Changes[Change]).decode


def measure(plan: Plan) -> Measured:
    ratios: dict[str, list[float]] = {kind: [] for kind in PREFIXES}
    counts = {kind: Counter[str]() for kind in PREFIXES}
    with plan.cluster() as cluster:
        options = {"clients": WRITERS, "connections": WRITERS, "seconds": plan.choose(5.0, 3.0), "warmup_s": 1.0}
        command = bench_command(cluster.config_file, **options)
        for _ in range(plan.choose(3, 1)):
            alone = run_json(command, 120)["ops_per_s"]
            for kind, prefixes in PREFIXES.items():
                with _watching(cluster, prefixes, counts[kind]):
                    ratios[kind].append(run_json(command, 120)["ops_per_s"] / alone)
    assert counts["busy"]["changes"], "the watchers received nothing"
    figures = [
        Figure(
            what=f"writes/s with {WATCHERS:,} {kind} watchers ÷ without",
            value=statistics.median(ratios[kind]),
            at_least=2 / 3,
            note=f"{found['changes']:,} changes delivered, {found['compacted']} watches compacted",
        )
        for kind, found in counts.items()
    ]
    return Measured(figures=figures, raw={"ratios": ratios, "counts": counts})


@contextlib.contextmanager
def _watching(cluster: Cluster, prefixes: list[bytes], counts: Counter[str]) -> Iterator[None]:
    """Watch in a thread. One socket has all connections, because 1,000 clients would take the nodes' CPU time."""
    loaded = config.load(cluster.config_file)
    header = codec.encode(ClientHeader(PROTOCOL_VERSION, loaded.cluster_id))
    revisions: dict[int, int] = {}
    ended = threading.Event()

    def request(number: int) -> None:
        watch = Watch(number, prefixes[number], revisions.get(number), WAIT_S)
        socket.send(b"%d" % number, sockets.MORE_FRAMES)
        socket.send(header, sockets.MORE_FRAMES)
        socket.send(codec.encode([watch]))

    def follow() -> None:
        socket.set(zmq.RCVTIMEO, 100)
        while not ended.is_set():
            try:
                _connection, _header, body = socket.recv(), socket.recv(), socket.recv()
            except zmq.Again:
                continue
            for response in codec.decode_responses(body):
                if isinstance(response, Done):
                    found = _decode_changes(response.body)
                    revisions[response.request_id] = found.revision
                    counts["responses"] += 1
                    counts["changes"] += len(found.changes)
                    counts["compacted"] += found.compacted
                request(response.request_id)

    with contextlib.closing(sockets.new_socket(sockets.shared_context(os.getpid()), zmq.ROUTER)) as socket:
        assert loaded.keys is not None
        sockets.use_curve(socket, loaded.keys.own, loaded.keys.servers[0])
        address = cluster.address(cluster.leader())
        for number in range(len(prefixes)):
            socket.set(zmq.CONNECT_ROUTING_ID, b"%d" % number)
            sockets.connect(socket, address)
            request(number)
        thread = threading.Thread(target=follow)
        thread.start()
        try:
            wait_until(lambda: len(revisions) == len(prefixes), "all watches to start")
            yield
        finally:
            ended.set()
            thread.join()
    time.sleep(WAIT_S)  # until then, the leader holds the last requests, which would count in the next measurement
