"""Take backups during the faults. At the end of the seed, lose the disks, and restore or recover the cluster twice."""

from io import BytesIO
from random import Random

import msgspec

from raft_zmq.cli.backup import send_backup
from raft_zmq.cli.backup_files import download
from raft_zmq.client.checks import expect
from raft_zmq.client.client import RaftClient
from raft_zmq.client.watch import CompactedError
from raft_zmq.core.raft import Raft
from raft_zmq.errors import InvariantError
from raft_zmq.storage.snapshot_file import meta_in
from raft_zmq.wire.commands import ClaimLock
from raftlab.simulation.nodes import situations
from raftlab.simulation.nodes.checker import Checker
from raftlab.simulation.nodes.registry import EXPIRY_S_MAX, HELD
from raftlab.simulation.nodes.workloads import SimulatedWorkload

START_DELAYS_S = (0.0, 0.3)  # clients wake just before a fault, but backups must also start during one
CLOCK_SKEW_S_MAX = 2.0  # between wall clocks; revisions stay unique only if going back in time takes longer
_RECOVERY_SHARE = 0.3  # of the rebuilds; the others restore a backup


class Restores(SimulatedWorkload):
    """An administrator who creates backups, and later rebuilds the cluster."""

    clients = 1
    pause_s = 1.0
    only_reads = True

    def __init__(self, checker: Checker) -> None:
        self._checker = checker
        self._cluster = checker.cluster
        self._model = checker.model
        self._backups: list[bytes] = []

    def step(self, client: RaftClient, name: str, rng: Random) -> None:  # noqa: ARG002
        client.host.sleep(rng.choice(START_DELAYS_S))
        acknowledged = self._model.index
        self._backups.append(b"".join(part.data for part in download(client)))
        index = meta_in(self._backups[-1]).index
        if index < acknowledged:
            raise InvariantError(f"a backup that started after entry {acknowledged} ends at entry {index}")

    def check(self, client: RaftClient) -> None:
        self.step(client, "reader", self._cluster.random("backup"))

    def run(self) -> None:
        """Rebuild the cluster twice. Raft's invariants no longer apply, as a restore discards committed entries."""
        cluster = self._cluster
        rng = self._cluster.random("restores")
        for node in cluster:
            node.new_core = Raft
            node.observers.remove(self._checker._observe)  # noqa: SLF001

        with cluster.client(*cluster.nodes) as client:  # a Service does not lead to empty nodes
            for _ in range(2):
                token = new_token(client)
                before = client.get_prefix(b"")
                cluster.wait_until_equal()
                for node in cluster:
                    node.machine.wall_clock_offset_s += CLOCK_SKEW_S_MAX

                recovers = rng.random() < _RECOVERY_SHARE
                values = self._recover(rng, before) if recovers else self._restore(rng, client)
                cluster.wait_for_voters()
                _check_rebuilt(client, values, max(token, before.revision))

    def _recover(self, rng: Random, values: dict[bytes, bytes]) -> dict[bytes, bytes]:
        survivor, *others = rng.sample(list(self._cluster), len(self._cluster.nodes))
        for node in others:
            node.wipe()
        survivor.cut_power()
        survivor.disk.auditor = None
        survivor.start(recovers=True)
        self._cluster.start(*self._cluster.nodes)
        self.reached[situations.RECOVERED] += 1
        return values

    def _restore(self, rng: Random, client: RaftClient) -> dict[bytes, bytes]:
        backup = rng.choice(self._backups)
        for node in self._cluster:
            node.wipe()
        self._cluster.start(*self._cluster.nodes)
        send_backup(client, BytesIO(backup), client.timeout_s)
        self.reached[situations.RESTORED] += 1
        return self._model.values_at(self._model.states[meta_in(backup).index].revision, b"")


def new_token(client: RaftClient) -> int:
    name = client.host.random_bytes(8)
    return expect(client.send_command(msgspec.msgpack.encode(ClaimLock(name, name, 1000))), int)


def _check_rebuilt(client: RaftClient, values: dict[bytes, bytes], issued: int) -> None:
    """Check that the cluster has these values, and reuses no revision or fencing token up to `issued`.

    Keys that belong to a lock must expire with it, because nobody renews it.
    """
    lasting = {key: value for key, value in values.items() if not value.startswith(HELD)}
    if lasting != values:
        client.host.sleep(EXPIRY_S_MAX)
    found = client.get_prefix(b"")
    token = new_token(client)
    if found != lasting:
        raise InvariantError("a restored or recovered cluster has wrong values")
    if min(found.revision, token) <= issued:
        raise InvariantError(f"revision {found.revision} and token {token} were issued after {issued}")

    client.put(b"rebuilt", b"")
    try:
        change = next(client.watch(after=issued))
    except CompactedError:
        return
    raise InvariantError(f"a watch of the old cluster continued with {change}")
