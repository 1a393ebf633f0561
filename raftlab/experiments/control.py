"""Operations that an experiment performs on a running cluster: client load, faults, and admin requests.

    python -m raftlab.experiments.control FOLDER

This process runs wherever it can reach the nodes: locally or in a pod. Its input is the contents of client.yaml,
followed by calls (clusters/calls.py). It exits when its input closes, so no client outlives the experiment.
"""

import asyncio
import contextlib
import sys
import threading
from collections.abc import Callable, Sequence
from functools import partial
from operator import not_
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace

from raft_zmq.client.client import RaftClient
from raft_zmq.client.config import ClientConfig, load
from raft_zmq.client.engine import Engine
from raft_zmq.core.membership import Member
from raft_zmq.errors import RaftLabError
from raft_zmq.host import REAL_HOST, Host
from raft_zmq.waiting import wait
from raft_zmq.wire.client_messages import NodeStatus, Read
from raft_zmq.wire.invocations import Invocation, to_wire
from raftlab.base import steady_clock
from raftlab.base.history import PROBE
from raftlab.clusters.calls import open_input, serve
from raftlab.clusters.tail import lines_since
from raftlab.clusters.workload.clients import Keys, Workload, run
from raftlab.clusters.workload.history import HistoryWriter, to_history
from raftlab.clusters.workload.loop import output_of_call
from raftlab.experiments.background import Background
from raftlab.verdict.reading.gather import HISTORY

STATUS_S = 1.0  # timeout for a status request
REQUEST_S = 2.0
OPERATION_S = 5.0
RETRY_S = 0.1
OPS_PER_S = 400.0  # across all clients: enough to notice a fault, yet the history can be checked in seconds


class Control:
    """The connections to one cluster. Requests to nodes return an error message, or "" on success."""

    def __init__(
        self,
        config: ClientConfig,
        history: Path,
        host: Host = REAL_HOST,
        now_ns: Callable[[], int] = steady_clock.now_ns,
    ) -> None:
        self._config = config
        self._history = history
        self._host = host
        self._now_ns = now_ns
        self._writer = HistoryWriter(history, now_ns)
        # A partition that was sent through another node would cut off the request that ends it.
        self._client = RaftClient(replace(config, forwarding=False), timeout_s=REQUEST_S, host=host)
        self._addresses: dict[str, str] = {}  # by node ID, including nodes that are currently unresponsive
        self._stop = threading.Event()
        self._clients = Background(host)
        self._probes: dict[str, Engine] = {}  # by node ID
        self._probing: dict[str, Background] = {}

    def close(self) -> None:
        self._client.close()
        for node_id, engine in self._probes.items():
            self._probing[node_id].finish()
            engine.close()
        if not self._clients.is_running:  # otherwise they write until the process exits
            self._writer.close()

    def now_s(self) -> float:
        """Unix time, as in the history."""
        return self._now_ns() / 1e9

    def statuses(self) -> dict[str, NodeStatus]:
        """The status of each node that responds."""
        found = self._client.survey(timeout_s=STATUS_S)
        self._addresses |= {node.node_id: node.address for node in found if node.node_id}
        return {node.node_id: node.status for node in found if node.status is not None}

    def start_clients(self, clients: int, keys: int, seed: int) -> None:
        """Start random clients in the background."""
        plan = Workload(
            tag=self._host.random_bytes(3).hex(),
            clients=clients,
            keys=keys,
            seconds=float("inf"),
            seed=str(seed),
            timeout_s=OPERATION_S,
            pause_s=clients / OPS_PER_S,
            writers=int(clients > 1),  # otherwise, all clients can be blocked in reads for a whole outage
        )
        self._key = Keys(keys, plan.tag).all()[0]
        self._stop.clear()
        self._clients.start(partial(self._run_clients, plan))

    def stop_clients(self) -> None:
        """Stop the clients, and read every key one last time."""
        for probing in self._probing.values():
            probing.finish()
        self._stop.set()
        self._clients.finish()

    def _run_clients(self, plan: Workload) -> None:
        engine = Engine(self._config, self._host)
        try:
            run(engine, plan, self._writer, self._stop)
        finally:
            engine.close()

    def history_since(self, offset_bytes: int) -> str:
        return lines_since(self._history, offset_bytes)

    def connect_probes(self) -> None:
        """Open a connection to each node now, because a paused node cannot complete a handshake."""
        for node_id in self.statuses():
            self._probes[node_id] = Engine(self._config, self._host)
            self._probing.setdefault(node_id, Background(self._host))
            self.probe(node_id)

    def probe(self, node_id: str) -> None:
        """Read a key from this specific node, in the background."""
        if node_id in self._probes and not self._probing[node_id].is_running:
            self._probing[node_id].start(partial(self._read_from, node_id))

    def _read_from(self, node_id: str) -> None:
        engine = self._probes[node_id]
        invocation = Invocation("get", self._key)
        query = msgspec.msgpack.encode(to_wire(invocation))
        with contextlib.suppress(RaftLabError), self._writer.record(f"{PROBE}{node_id}", invocation) as record:
            address = self._addresses[node_id]
            call = engine.ask(lambda request_id: Read(request_id, query), OPERATION_S, address=address, retry=False)
            engine.wait_for(call)
            record.output = to_history(output_of_call(call))

    def fault(self, node_id: str, kind: str, peers: Sequence[str] = (), **options: Any) -> str:
        """Inject a fault into that node, with the fields of InjectFault as options."""
        return _trouble(lambda: self._client.fault(self._addresses[node_id], kind, peers, **options))

    def transfer(self, within_s: float) -> str:
        """Transfer leadership. Retries, because the leader rejects the request until another node is up to date."""
        return _retry(self._client.transfer, within_s)

    def add_member(self, node_id: str, peer_address: str, client_address: str, within_s: float) -> str:
        """Add a node. Retries, because only one membership change can be in progress."""
        member = Member(node_id, peer_address, client_address)
        return _retry(lambda: self._client.change_members(add=[member]), within_s)

    def remove_members(self, node_ids: Sequence[str], within_s: float) -> str:
        return _retry(lambda: self._client.change_members(remove=node_ids), within_s)

    def snapshot(self, node_id: str) -> str:
        return _trouble(lambda: self._client.snapshot(self._addresses[node_id]))


async def main(folder: Path, kind: type[Control] = Control) -> None:
    """Serve calls until the input closes. The history is written to `folder`."""
    config, calls = await open_input()
    (folder / "client.yaml").write_text(config, encoding="utf-8")
    control = kind(load(folder / "client.yaml"), folder / HISTORY)
    (folder / "client.yaml").unlink()  # it contains a key
    with contextlib.closing(control), contextlib.suppress(BrokenPipeError):  # the caller may be killed during a call
        await serve(calls, control)


def _trouble(request: Callable[[], object]) -> str:
    try:
        request()
    except RaftLabError as error:
        return str(error)
    return ""


def _retry(request: Callable[[], object], within_s: float) -> str:
    return wait(lambda: _trouble(request), within_s, RETRY_S, until=not_)


if __name__ == "__main__":
    asyncio.run(main(Path(sys.argv[1])))
