"""Damage a copy of a node's data. Its storage must refuse to open it, and change nothing (rule 26)."""

from pathlib import Path
from random import Random

from raft_zmq.errors import InvariantError, StorageError
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.record import HEADER, read_frame
from raft_zmq.storage.storage import Storage
from raftlab.simulation.nodes.disk import File, offline
from raftlab.simulation.nodes.node import SimulatedNode

# One random number between 0 and 1 selects the kind of damage. In all other cases, a bit is flipped.
_DELETE_BELOW = 0.2
_TRUNCATE_BELOW = 0.4
_ZERO_ABOVE = 0.7


def check_damage_is_detected(node: SimulatedNode, rng: Random) -> None:
    """Damage a copy and try to open it. The node must be running, so that its log has no torn last record."""
    files = node.disk.copy_files()
    damage = _damage(files, rng)
    before = {path: bytes(file.cached) for path, file in files.items()}

    try:
        Storage(
            node.settings["data_dir"],
            cluster_id=node.status.cluster_id,
            node_id=node.name,
            disk=offline(files),
            replica=Replica(KeyValueStore()),
        ).close()
    except StorageError:
        if before == {path: file.cached for path, file in files.items()}:
            return
    raise InvariantError(f"{node.name} would use or change its data directory, although {damage}")


def _damage(files: dict[Path, File], rng: Random) -> str:
    """Damage one segment or snapshot, and describe the damage."""
    segments = sorted(path for path in files if path.suffix == ".log")
    snapshots = sorted((path for path in files if path.suffix == ".snap"), key=_index_of_snapshot)
    path = rng.choice([rng.choice(segments), segments[-1], *snapshots[-1:]])  # a start reads no older snapshot
    file = files[path]
    draw = rng.random()

    if draw < _DELETE_BELOW and path in segments[1:-1]:
        del files[path]
        return f"{path.name} is missing"

    parts = record_offsets(file, int(path.stem[4:])) if path in segments else [range(file.size_bytes)]
    if draw > _ZERO_ABOVE and len(parts) > 1:
        lost = max(parts[:-1], key=len)
        file.cached[lost.start : lost.stop] = bytes(len(lost))
        return f"the record at offset {lost.start} of {path.name} is zeroed, and others follow"

    # Prefer the last record, and headers.
    part = rng.choice((rng.choice(parts), parts[-1]))
    offsets = rng.choice((part[: HEADER.size], part))
    offset = rng.choice(offsets)
    if draw < _TRUNCATE_BELOW:
        file.size_bytes = offset
        return f"{path.name} ends at offset {offset}"

    file.cached[offset] ^= 1 << rng.randrange(8)
    return f"a bit of {path.name} is flipped at offset {offset}"


def _index_of_snapshot(path: Path) -> int:
    return int(path.stem.split("-")[1])


def record_offsets(file: File, segment: int) -> list[range]:
    """The offsets of each record's header and body, which its checksum covers."""
    data = memoryview(bytes(file.cached))
    offset = 0
    records = []
    while frame := read_frame(data, offset, segment):
        records.append(range(offset, offset + HEADER.size + len(frame.body)))
        offset = frame.end
    return records
