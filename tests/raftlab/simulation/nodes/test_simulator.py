"""The simulated machines themselves: they replace everything, have limits, and lose what a real one can lose."""

import os
from pathlib import Path
from random import Random

import pytest

from raft_zmq.errors import InvariantError
from raft_zmq.node.host import NodeHost
from raft_zmq.node.memory_gauge import MemoryGauge
from raft_zmq.storage.disk import Disk, read_file
from raftlab.simulation.nodes.disk import Mount, SimulatedDisk
from raftlab.simulation.nodes.host import SimulatedHost
from raftlab.simulation.nodes.memory import SimulatedMemory
from raftlab.simulation.nodes.network import Machine, Network, Stream
from raftlab.simulation.nodes.processes import Process, Scheduler
from raftlab.simulation.nodes.workloads import Writes

DIRECTORY = Path("/simulated")
FILE = DIRECTORY / "file"
MIB = 1 << 20


@pytest.mark.parametrize(
    ("real", "simulated"), [(Disk, Mount), (NodeHost, SimulatedHost), (MemoryGauge, SimulatedMemory)]
)
def test_no_call_reaches_the_real_machine(real, simulated):
    assert [name for name in dir(real) if not name.startswith("_") and name not in vars(simulated)] == []


def after_power_failure(seed: int, *, sync_file: bool, sync_directory: bool) -> bytes | None:
    disk = SimulatedDisk(Random(seed))
    mount = Mount(disk, Process(Scheduler()), lambda: None)
    mount.make_directory(DIRECTORY)
    descriptor = mount.open_file(FILE, os.O_CREAT)
    mount.pwrite(descriptor, b"a" * 512 + b"b" * 512, 0)
    if sync_file:
        mount.fdatasync(descriptor)
    if sync_directory:
        mount.sync_directory(DIRECTORY)
    disk.lose_power()
    return read_file(mount, FILE)[::512] if mount.exists(FILE) else None


@pytest.mark.parametrize(
    ("sync_file", "sync_directory", "possible"),
    [(True, True, {b"ab"}), (True, False, {b"ab", None}), (False, True, {b"ab", b"a\0", b"\0b", b"\0\0", b""})],
)
def test_power_failure_keeps_any_part_of_what_was_not_synced(sync_file, sync_directory, possible):
    found = {after_power_failure(seed, sync_file=sync_file, sync_directory=sync_directory) for seed in range(100)}
    assert found == possible


@pytest.mark.parametrize(("limit", "writes_min"), [("network_bytes_per_s", 32), ("disk_bytes_per_s", 16)])
def test_bandwidth_limits_the_writes(simulate, limit, writes_min):
    """The log writes zeros ahead of its records, so the disk takes each byte twice."""
    cluster = simulate(**{limit: 4 * MIB})
    writes = cluster.start_workload(Writes(value_bytes=MIB // 16))
    cluster.run_for(1.0)
    assert writes_min <= writes.steps <= 2 * writes_min


def slow_link(connections: int) -> tuple[Network, list[Stream], list[tuple[float, int]]]:
    """Connections from a to b at 1 MiB/s, and the time and size of each message that arrives."""
    network, arrivals = Network(Scheduler(), Random(1), 100 * MIB), []
    network.set_bandwidth("a", "b", MIB)

    def accept(stream):
        stream.on_receive = lambda message: arrivals.append((round(network.scheduler.now_s, 2), len(message[0])))

    network.routes["ip"] = Machine("b")
    network.routes["ip"].listeners[1] = accept
    return network, [network.connect(Machine("a"), "ip:1") for _ in range(connections)], arrivals


def test_small_message_waits_only_for_its_own_connection():
    network, (first, second), arrivals = slow_link(2)
    first.send([bytes(2 * MIB)])
    first.send([b"x"])
    second.send([bytes(MIB // 2)])
    network.scheduler.run_for(10)
    assert arrivals == [(1.0, MIB // 2), (2.5, 2 * MIB), (2.5, 1)]


def test_new_bandwidth_applies_to_queued_messages():
    network, (stream,), arrivals = slow_link(1)
    stream.send([bytes(2 * MIB)])
    network.scheduler.run_for(1)
    assert network.queued_bytes("a", "b") == 2 * MIB
    network.set_bandwidth("a", "b", None)
    network.scheduler.run_for(10)
    assert arrivals == [(1.01, 2 * MIB)]


def test_hung_disk_completes_no_sync(simulate):
    cluster = simulate(1)
    writes = cluster.start_workload(Writes(clients=1, pause_s=0.1))
    cluster["n1"].disk.is_hung = True
    cluster.run_for(3.0)
    assert writes.steps == 0
    cluster["n1"].disk.is_hung = False
    cluster.wait_for_steps(writes, 1)


def test_node_above_its_memory_limit_fails_the_run(simulate):
    cluster = simulate(1, memory_limit_bytes=100 * MIB)
    cluster.client().put(b"key", bytes(MIB))
    cluster["n1"].memory_limit_bytes = MIB
    with pytest.raises(InvariantError, match="n1 is out of memory"):
        cluster.run_for(2.0)


def test_sockets_of_a_paused_node_count_as_its_memory(simulate):
    cluster = simulate(1, memory_limit_bytes=MIB)
    client = cluster.client()
    client.put(b"key", b"value")
    cluster["n1"].pause()
    with pytest.raises(InvariantError, match="n1 is out of memory"):
        client.put(b"key", bytes(MIB))
