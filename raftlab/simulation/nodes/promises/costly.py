"""Clusters whose writes take time to apply, and clients that import into them."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence

from raft_zmq.client.async_client import AsyncClient
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.wire.commands import Operation, Put, Transact
from raftlab.simulation.nodes.cluster import SimulatedCluster
from raftlab.simulation.nodes.host import SimulatedHost

PATIENT_S = 120.0  # a client's timeout, so that it reports a latency instead of an error
KEY_S = 50e-6  # for each key of a transaction, on a slow machine
_PREFIX = b"costs/"

Write = Callable[[AsyncClient], Awaitable[object]]


class _Subclass(KeyValueStore):
    """A store that counts as custom, so that a node can assume nothing about the cost of its operations."""


class CostlyCluster(SimulatedCluster):
    """Three running nodes with the default settings. Puts can be costly only in a subclass of the store."""

    def __init__(self, seed: int, is_built_in: bool = False) -> None:
        self.is_built_in = is_built_in
        self.apply_s = 0.0  # added to each write
        self.query_s = 0.0
        super().__init__(seed, machine=self._new_store, fault_injection=True)

    def _new_store(self) -> KeyValueStore:
        """Create a store whose operations and queries take simulated time.

        The time is added to the instance, so that the node still recognizes the built-in class.
        """
        store = KeyValueStore() if self.is_built_in else _Subclass()
        execute = store.execute
        query = store.query

        def spend(cost_s: float) -> None:
            if cost_s:
                (host,) = (node.host for node in self if node.state_machine is store)
                assert host is not None
                host.sleep(cost_s)

        def execute_slowly(operation: Operation) -> bytes:
            spend(self.apply_s + _cost_s(operation))
            return execute(operation)

        def query_slowly(encoded: bytes) -> bytes:
            spend(self.query_s)
            return query(encoded)

        vars(store).update(execute=execute_slowly, query=query_slowly)
        return store

    def costing(self, cost_s: float) -> Write:
        """A small write that takes this long to apply."""
        if self.is_built_in:
            missing = {b"%d" % number: None for number in range(round(cost_s / KEY_S))}
            return lambda client: client.transact(expect=missing, put={b"done": b""})
        return lambda client: client.put(_PREFIX + b"%f" % cost_s, b"")

    def start_client(self, use: Callable[[AsyncClient], Awaitable[object]]) -> SimulatedHost:
        """Run `use` with a new client, in a process of its own."""
        host = self.client_host()

        async def main() -> None:
            await use(AsyncClient(self.client_config(), timeout_s=PATIENT_S, host=host))

        host.start_thread("client", lambda: host.new_loop().run(main()))
        return host

    def start_import(self, writes: Sequence[Write]) -> SimulatedHost:
        """From a new client, send all writes at once."""
        return self.start_client(lambda client: asyncio.gather(*(write(client) for write in writes)))

    def wait_for_client(self, host: SimulatedHost) -> None:
        self.run_until(lambda: not host.process.threads, "the client to finish", PATIENT_S)


def _cost_s(operation: Operation) -> float:
    if isinstance(operation, Transact):
        return KEY_S * len(operation.expected)
    if isinstance(operation, Put) and operation.key.startswith(_PREFIX):
        return float(operation.key.removeprefix(_PREFIX))
    return 0.0
