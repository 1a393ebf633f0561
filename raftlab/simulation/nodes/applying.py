"""The two causes of a backlog of unapplied entries: a slow state machine, and many concurrent writes."""

import asyncio
from contextlib import suppress

from raft_zmq.client.async_client import AsyncClient
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.wire.commands import Operation
from raftlab.base import rules
from raftlab.simulation.core.simulation import Steps
from raftlab.simulation.core.violated import violated
from raftlab.simulation.nodes.cluster import SimulatedCluster
from raftlab.simulation.nodes.node import SimulatedNode
from raftlab.simulation.nodes.workloads import CLIENT_ERRORS

TURN_S_MAX = 0.1  # well below the election timeout
IMPORTED_KEYS = 100
_POLL_S = 0.05


def apply_slowly(cluster: SimulatedCluster, node: SimulatedNode, operation_s: float, duration_s: float) -> Steps:
    """Make each operation of the running process take this long. Raises ViolationError if a turn does not yield."""
    machine, host, running = node.state_machine, node.host, node.node
    assert isinstance(machine, KeyValueStore)
    assert host is not None
    assert running is not None
    must_yield = rules.APPLYING_YIELDS.id not in cluster.ignored
    turn, spent_s = -1, 0.0

    def execute(operation: Operation) -> bytes:
        nonlocal turn, spent_s
        current = sum(running.parts.measures.turn_s.counts)
        turn, spent_s = current, (spent_s + operation_s if current == turn else 0.0)
        if must_yield and spent_s > TURN_S_MAX and not running.parts.installation.running:
            raise violated(
                rules.APPLYING_YIELDS,
                f"{node.name} has applied entries for {spent_s:.2f} s without reading its messages",
            )

        host.sleep(operation_s)
        return KeyValueStore.execute(machine, operation)

    vars(machine)["execute"] = execute
    yield duration_s
    vars(machine).pop("execute", None)


def import_keys(cluster: SimulatedCluster) -> Steps:
    """Write many keys at once from a new client, and wait until each write has succeeded or failed."""
    host = cluster.client_host()

    async def put(client: AsyncClient, number: int) -> None:
        with suppress(*CLIENT_ERRORS):
            await client.put(b"imported/%d" % number, b"")

    async def put_all() -> None:
        async with AsyncClient(cluster.client_config(), timeout_s=2.0, host=host) as client:
            await asyncio.gather(*(put(client, number) for number in range(IMPORTED_KEYS)))

    host.start_thread("importer", lambda: host.new_loop().run(put_all()))
    while host.process.threads:
        yield _POLL_S
