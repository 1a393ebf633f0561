"""Our cluster and etcd behind one interface, with the data that features work on."""

import asyncio
import itertools
from collections.abc import Awaitable, Callable
from contextlib import ExitStack
from functools import cached_property
from importlib.util import find_spec
from random import Random
from typing import Any, NamedTuple

import msgspec

from raft_zmq import AsyncClient, ClientConfig
from raft_zmq.client.config import load
from raft_zmq.keys.key_folder import load_client_keys
from raft_zmq.local.ports import HOST
from tests.raft_zmq.keys import key_files
from tools.benchmark.cluster import Cluster
from tools.benchmark.etcd import Etcd, running_etcd
from tools.benchmark.features.clients import TIMEOUT_S, Aetcd, Client
from tools.benchmark.features.feature import NotInstalledError, require
from tools.benchmark.plan import Plan

BATCH_KEYS, BATCH_BYTES = 1000, 1 << 20


class Kind(NamedTuple):
    """A kind of value."""

    name: str
    value: bytes


SMALL = Kind("small", b"v" * 100)
LINES = Kind("multi-line", b'{"some": "setting"}\n' * 500)
BINARY = Kind("binary", Random(1).randbytes(10_000))

_CLIENTS = """
admin: {role: admin}
limited: {role: read-write, prefixes: [new/]}
"""

LOOP = asyncio.Runner()  # gRPC keeps using the first event loop of a process
_numbers = itertools.count()


def new_prefix() -> bytes:
    return b"new/%d/" % next(_numbers)


def pairs(prefix: bytes, keys: int, value: bytes = SMALL.value) -> dict[bytes, bytes]:
    return {b"%s%08d" % (prefix, number): value for number in range(keys)}


class Store:
    """A running cluster. `ctl` starts the command line of its tool."""

    def __init__(
        self, connect: Callable[[], Client], ctl: list[str], pids: list[int], revision: Callable[[], int]
    ) -> None:
        self.connect, self.ctl, self.pids, self.revision = connect, ctl, pids, revision
        self._prefixes: dict[tuple[Kind, int], bytes] = {}

    def call(self, work: Callable[[Client], Awaitable[Any]]) -> Any:
        async def run() -> Any:
            async with self.connect() as client:
                return await work(client)

        return LOOP.run(run())

    def read(self, prefix: bytes) -> dict[bytes, bytes]:
        return self.call(lambda client: client.get_prefix(prefix))

    def write(self, values: dict[bytes, bytes]) -> None:
        self.call(lambda client: write(client, values))

    async def holding(self, client: Client, kind: Kind, keys: int) -> bytes:
        """Return a prefix with this many keys, for features that only read."""
        if (kind, keys) not in self._prefixes:
            self._prefixes[kind, keys] = new_prefix()
            await write(client, pairs(self._prefixes[kind, keys], keys, kind.value))
        return self._prefixes[kind, keys]


async def write(client: Client, values: dict[bytes, bytes]) -> None:
    """Write the pairs in order, in transactions that both stores accept."""
    items = list(values.items())
    step = min(BATCH_KEYS, BATCH_BYTES // (len(items[0][1]) + 1))
    for first in range(0, len(items), step):
        assert await client.transact(put=dict(items[first : first + step]))


class Stores(ExitStack):
    """Each store starts at its first use, and runs until `close`."""

    def __init__(self, plan: Plan) -> None:
        super().__init__()
        self._plan = plan
        self.etcd_version = ""

    def close(self) -> None:
        """Stop the stores. The next use starts new ones."""
        super().close()
        for name in ("cluster", "limited_config", "ours", "etcd_cluster", "etcd"):
            vars(self).pop(name, None)

    @cached_property
    def cluster(self) -> Cluster:
        return self.enter_context(self._plan.cluster())

    @cached_property
    def limited_config(self) -> ClientConfig:
        """The configuration of a client that may use only the keys of `new_prefix`."""
        keys = self.cluster.directory / "keys"
        key_files.write(self.cluster, "clients.yaml", _CLIENTS)
        return msgspec.structs.replace(load(self.cluster.config_file), keys=load_client_keys(keys, "limited"))

    @cached_property
    def ours(self) -> Store:
        cluster = self.cluster
        return Store(
            lambda: AsyncClient(cluster.config_file, timeout_s=TIMEOUT_S),
            ["raftctl", f"--config={cluster.config_file}", f"--timeout-s={TIMEOUT_S}"],
            [cluster.pid(name) for name in cluster.names],
            lambda: self.ours.call(lambda client: client.get_many([b"any"])).revision,
        )

    @cached_property
    def etcd_cluster(self) -> Etcd:
        require("etcd")
        return self.enter_context(running_etcd())

    @cached_property
    def etcd(self) -> Store:
        if not find_spec("aetcd"):
            raise NotInstalledError("aetcd is not installed; `make bench` installs it")

        etcd = self.etcd_cluster
        leader, self.etcd_version = etcd.leader(), etcd.version
        return Store(
            lambda: Aetcd(etcd.ports[leader]),
            ["etcdctl", f"--endpoints={HOST}:{etcd.ports[leader]}", f"--command-timeout={TIMEOUT_S}s"],
            [process.pid for process in etcd.processes.values()],
            lambda: int(etcd.status(leader)["header"]["revision"]),
        )
