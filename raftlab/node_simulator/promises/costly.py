"""A cluster whose writes take as long to apply as their keys say, and clients that import into it."""

import asyncio
from collections.abc import Sequence

from raft_zmq.client.async_client import AsyncClient
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.wire.commands import Operation, Put
from raftlab.node_simulator.cluster import SimulatedCluster
from raftlab.node_simulator.host import SimulatedHost

PATIENT_S = 120.0  # a client's timeout, so that it reports a latency instead of an error
_PREFIX = b"costs/"


class _CostlyStore(KeyValueStore):
    def __init__(self, cluster: "CostlyCluster") -> None:
        super().__init__()
        self._cluster = cluster

    def execute(self, operation: Operation) -> bytes:
        if isinstance(operation, Put) and operation.key.startswith(_PREFIX):
            (host,) = (node.host for node in self._cluster if node.state_machine is self)
            assert host is not None
            host.sleep(float(operation.key.removeprefix(_PREFIX)))
        return super().execute(operation)


class CostlyCluster(SimulatedCluster):
    """Three running nodes with the default settings."""

    def __init__(self, seed: int) -> None:
        super().__init__(seed, machine=lambda: _CostlyStore(self), fault_injection=True)

    def start_import(self, *bursts: Sequence[float], value_bytes: int = 0) -> SimulatedHost:
        """From a new client, send the writes of each burst at once. A write is given by the seconds that it costs."""
        host = self.client_host()

        def key(cost_s: float) -> bytes:
            return _PREFIX + b"%f" % cost_s if cost_s else b"free"

        async def write_all() -> None:
            async with AsyncClient(self.client_config(), timeout_s=PATIENT_S, host=host) as client:
                for burst in bursts:
                    await asyncio.gather(*(client.put(key(cost_s), bytes(value_bytes)) for cost_s in burst))

        host.start_thread("importer", lambda: host.new_loop().run(write_all()))
        return host

    def wait_for_imports(self, *importers: SimulatedHost) -> None:
        self.run_until(lambda: not any(host.process.threads for host in importers), "the imports to end", PATIENT_S)
