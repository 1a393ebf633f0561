"""What a node's disk would still hold after a power failure, read from the bytes that it has synced."""

import copy
from collections.abc import Callable
from pathlib import Path

from raft_zmq.core.messages import Entry, HardState
from raft_zmq.storage import record as records
from raft_zmq.storage.replay import segment_path
from raft_zmq.storage.snapshot_file import SnapshotMeta, SnapshotReader, meta_in
from raft_zmq.storage.snapshots import SNAPSHOT_NAME
from raftlab.base import rules
from raftlab.simulation.core.disk import SyncedLog
from raftlab.simulation.core.violated import violated
from raftlab.simulation.nodes.disk import File, offline
from raftlab.simulation.nodes.node import SimulatedNode

META_BYTES_MAX = 4096


class Durable:
    """Follows one data directory from its creation, and checks the order of its writes.

    `log` has the entries without their data, and is never compacted. `on_snapshot` is called for each new snapshot.
    """

    def __init__(self, node: SimulatedNode, incarnation: str, on_snapshot: Callable[[SnapshotReader], None]) -> None:
        self.incarnation = incarnation
        self.hard_state = HardState()
        self.log = SyncedLog()
        self.is_given_up = False  # the node has found that it is an old copy, and deletes it
        self._name = node.name
        self._disk = node.disk
        self._directory = Path(node.settings["data_dir"])
        self._on_snapshot = on_snapshot

        # The position of the next record to read
        self._segment = 1
        self._path = segment_path(self._directory, 1)
        self._offset = 0
        self._next_path = segment_path(self._directory, 2)
        self._starts: dict[Path, int] = {}  # the last entry before each segment

    @property
    def snapshot(self) -> SnapshotMeta:
        """The newest snapshot with a synced name."""
        return _newest_snapshot(self._disk.journal[0])

    def remember(self) -> Callable[[], None]:
        """Return a function that forgets all later writes."""
        earlier = vars(self) | {"log": copy.deepcopy(self.log), "_starts": dict(self._starts)}
        return lambda: vars(self).update(earlier)

    def read_on(self) -> None:
        """Read the records that were synced since the last call."""
        files = self._disk.journal[0]
        while self._path in files:
            with memoryview(files[self._path].durable) as data:
                while frame := records.read_frame(data, self._offset, self._segment):
                    with frame.body:
                        self._add(records.decode(frame.body))
                    self._offset = frame.end

            if self._next_path not in files or not files[self._next_path].size_bytes:  # see Wal.mark_incomplete
                return
            self._segment += 1
            self._path = self._next_path
            self._offset = 0
            self._next_path = segment_path(self._directory, self._segment + 1)

    def before_unlink(self, path: Path) -> None:
        """Check that the log still continues the snapshot without this file (rule 28 in docs/develop/raft.md)."""
        if path.suffix in (".log", ".snap") and not self.is_given_up:
            left = {other: file for other, file in self._disk.files.items() if other != path}
            first = min((self._starts[other] for other in left if other in self._starts), default=0)
            covered = _newest_snapshot(left).index
            if first > covered:
                raise violated(
                    rules.STATE_SURVIVES_RESTARTS,
                    f"{self._name} deletes {path.name}, and so entries {covered + 1} to {first}",
                )

    def renamed(self, path: Path) -> None:
        file = self._disk.files[path]
        if file.dirty:
            raise violated(
                rules.STATE_SURVIVES_RESTARTS, f"{self._name} renamed a file to {path.name} before it was synced"
            )
        if path.suffix == ".snap":
            with SnapshotReader(path, offline({path: file})) as snapshot:
                self._on_snapshot(snapshot)

    def _add(self, record: records.Record) -> None:
        log = self.log
        if self._offset == 0:
            self._starts[self._path] = log.last_index
            found = (record.hard_state, record.start)
            state = (self.hard_state, self.last)
            if found != state:
                raise violated(
                    rules.STATE_SURVIVES_RESTARTS,
                    f"{self._name} began {self._path.name} with {found}, but its state is {state}",
                )
            return

        self.hard_state = record.hard_state or self.hard_state
        if record.start is not None:
            log.reset(*record.start)
            self._starts[self._path] = min(self._starts[self._path], record.start[0])
        if record.entries:
            log.put([Entry(entry.index, entry.term, entry.kind, b"") for entry in record.entries])

    @property
    def last(self) -> tuple[int, int | None]:
        """Index and term of the last entry."""
        return self.log.last_index, self.log.term_at(self.log.last_index)


def _newest_snapshot(files: dict[Path, File]) -> SnapshotMeta:
    metas = [meta_in(file.read(META_BYTES_MAX, 0)) for path, file in files.items() if SNAPSHOT_NAME.match(path.name)]
    return max(metas, key=lambda meta: meta.index, default=SnapshotMeta())
