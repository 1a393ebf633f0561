"""Damage a file of a running node, which must repair it."""

from pathlib import Path
from random import Random

from raft_zmq.storage.identity import IDENTITY_FILE
from raftlab.node_simulator.corruption import record_offsets
from raftlab.node_simulator.disk import DAMAGE_KINDS, FileDamage
from raftlab.node_simulator.node import SimulatedNode
from raftlab.simulator.simulation import Steps


def damage_until_repaired(node: SimulatedNode, rng: Random) -> Steps:
    """Damage a file, and wait until the node has replaced it or exited.

    A follower or a backup may hit the damage first. Otherwise, the scrub is started early, because seeds are short.
    """
    process = node.node
    assert process is not None
    path = _choose_file(node, rng)
    file = node.disk.files[path]
    node.disk.damage[file] = FileDamage(rng.choice(DAMAGE_KINDS), _choose_offset(node, path, rng))
    yield rng.choice((0.0, 1.0))

    while node.node is process and node.disk.files.get(path) is file:
        process._damage._scrub_at_s = 0.0
        yield 0.1


def _choose_file(node: SimulatedNode, rng: Random) -> Path:
    paths = sorted(node.disk.files)
    snapshots = [path for path in paths if path.suffix == ".snap"]
    segments = [path for path in paths if path.suffix == ".log"]
    identity = segments[0].with_name(IDENTITY_FILE)
    return rng.choice([*snapshots, *snapshots, rng.choice(segments), segments[-1], identity])


def _choose_offset(node: SimulatedNode, path: Path, rng: Random) -> int:
    """Avoid padding and white space, where a change does no harm."""
    file = node.disk.files[path]
    if path.suffix == ".log":
        records = record_offsets(file, int(path.stem.removeprefix("wal-")))
        record = rng.choice(records)
        return rng.choice(record)
    return rng.randrange(file.size_bytes - 1)
