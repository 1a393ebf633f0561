"""Damage a file of a running node, which must repair it."""

import errno
from pathlib import Path
from random import Random

from raft_zmq.node import Node
from raft_zmq.storage import identity as identities
from raft_zmq.storage.identity import FORMAT_VERSION, IDENTITY_FILE
from raft_zmq.storage.snapshot_file import SnapshotMeta
from raft_zmq.storage.snapshots import SnapshotStore, SnapshotWriter
from raftlab.simulation.core.simulation import Steps
from raftlab.simulation.nodes.corruption import record_offsets
from raftlab.simulation.nodes.disk import COPY_KINDS, DAMAGE_KINDS, File, FileDamage, offline, os_error
from raftlab.simulation.nodes.node import SimulatedNode

_FAILING_REPAIR_SHARE = 0.3


def damage_until_repaired(node: SimulatedNode, rng: Random) -> Steps:
    """Damage a file, and wait until the node has replaced it or exited.

    A follower or a backup may hit the damage first. Otherwise, the scrub is started early, because seeds are short.
    """
    process = node.node
    assert process is not None
    path = _choose_file(node, rng)
    file = node.disk.files[path]
    kind = rng.choice((*DAMAGE_KINDS, *COPY_KINDS, "decayed"))
    copy = _other_version(node, path, rng) if kind in COPY_KINDS else None
    node.disk.damage[file] = FileDamage(kind, _choose_offset(node, path, rng), copy)
    if rng.random() < _FAILING_REPAIR_SHARE:
        yield from _fail_repairs(node, process)
    yield rng.choice((0.0, 1.0))

    while node.node is process and node.disk.files.get(path) is file:
        process.parts.damage._scrub_at_s = 0.0  # noqa: SLF001
        yield 0.1


def _fail_repairs(node: SimulatedNode, process: Node) -> Steps:
    """For a while, fail the calls that only a repair makes."""

    def fail(call: str, path: Path) -> None:
        is_identity = path.name == IDENTITY_FILE and process.parts.storage.identity.format == FORMAT_VERSION
        if node.node is process and (is_identity or (call, path.suffix) == ("create", ".log")):
            raise os_error(errno.EACCES)

    node.disk.before_call.append(fail)
    yield 1.5
    node.disk.before_call.remove(fail)


def _other_version(node: SimulatedNode, path: Path, rng: Random) -> File:
    """A valid file that does not belong here: an older segment or snapshot, or another node's identity."""
    if path.suffix == ".log":
        file, older = node.disk.files[path], File()
        lost = rng.choice(record_offsets(file, int(path.stem.removeprefix("wal-"))))
        older.write(file.read(lost.start, 0), 0)
        older.size_bytes = file.size_bytes
        return older

    files: dict[Path, File] = {}
    disk = offline(files)
    if path.suffix == ".snap":
        with SnapshotWriter(SnapshotStore(path.parent, disk), SnapshotMeta(1, 0)) as writer:
            writer.finish()
    else:
        identities.create(path.parent, node.status.cluster_id, "other", disk, rng.randbytes)
    (other,) = files.values()
    return other


def _choose_file(node: SimulatedNode, rng: Random) -> Path:
    paths = sorted(node.disk.files)
    snapshots = [path for path in paths if path.suffix == ".snap"]
    segments = [path for path in paths if path.suffix == ".log"]
    identity = segments[0].with_name(IDENTITY_FILE)
    return rng.choice([*snapshots, *snapshots, rng.choice(segments), segments[-1], identity])


def _choose_offset(node: SimulatedNode, path: Path, rng: Random) -> int:
    """Choose a random byte of the file to damage. Avoid padding and white space, where a change does no harm."""
    file = node.disk.files[path]
    if path.suffix == ".log":
        records = record_offsets(file, int(path.stem.removeprefix("wal-")))
        record = rng.choice(records)
        return rng.choice(record)
    return rng.randrange(file.size_bytes - 1)
