"""Power cuts at any call to the disk, in any history: what had been synced is there, what had not may be (rule 2)."""

import errno
import itertools
import os
import random
from collections.abc import Callable
from pathlib import Path

import msgspec
import pytest

from raft_zmq.core.messages import Entry, HardState
from raft_zmq.core.stored import Stored
from raft_zmq.errors import StorageError
from raft_zmq.storage.disk import Bytes, Disk
from raft_zmq.storage.storage import Storage
from tests.raft_zmq.storage.compaction import compact
from tests.raft_zmq.storage.failing_disks import MEMBERS, entry

SECTOR_BYTES = 512


class _File:
    """What the medium surely holds of one file, and what was written since."""

    def __init__(self, descriptor: int) -> None:
        self.descriptor = os.dup(descriptor)  # so that no other file gets its inode number
        self.durable = bytearray()
        self.written: list[tuple[int, bytes]] = []

    def synced(self) -> None:
        self.durable = self._with(self.written)
        self.written.clear()

    def not_synced(self) -> None:
        """The kernel keeps showing what it could not write, and takes it for written: no later sync will write it."""
        self.written.clear()

    def after_the_cut(self, rng: random.Random) -> bytes:
        """Any of the sectors written since the last sync may have made it."""
        share = rng.choice([0.0, 0.5, 1.0])
        return bytes(
            self._with([piece for write in self.written for piece in _sectors(*write) if rng.random() < share])
        )

    def _with(self, writes: list[tuple[int, bytes]]) -> bytearray:
        content = bytearray(self.durable)
        for offset, data in writes:
            content += bytes(max(0, offset + len(data) - len(content)))
            content[offset : offset + len(data)] = data
        return content


def _sectors(offset: int, data: bytes) -> list[tuple[int, bytes]]:
    """A write as the sectors it goes into."""
    end = offset + len(data)
    bounds = [offset, *range(offset - offset % SECTOR_BYTES + SECTOR_BYTES, end, SECTOR_BYTES), end]
    return [(start, data[start - offset : until - offset]) for start, until in itertools.pairwise(bounds)]


class PowerCutDisk(Disk):
    """Fails all calls from the one on that `cut_after` counts down to; `leave` then shows what a start finds.

    The one sync that `fail_sync_after` counts down to fails by itself, and the machine runs on.

    Names change in order, as in a journal: after the cut the directory is as it was at some moment since it was synced.
    """

    def __init__(self, directory: Path, rng: random.Random) -> None:
        self.cut_after: int | None = None
        self.fail_sync_after: int | None = None
        self.off = False
        self._directory = directory
        self._rng = rng
        self._files: dict[int, _File] = {}
        directory.mkdir(exist_ok=True)
        for path in directory.iterdir():
            with path.open("rb") as file:
                self._file(file.fileno()).durable = bytearray(path.read_bytes())
        self._names = [self._listed()]  # since the last sync of the directory, in order

    def pwrite(self, descriptor: int, data: Bytes, offset: int) -> int:
        file = self._file(descriptor)
        file.written.append((offset, bytes(data)))
        self._may_go_off()
        return super().pwrite(descriptor, data, offset)

    def allocate(self, descriptor: int, size_bytes: int) -> None:
        file = self._file(descriptor)
        found_bytes = os.fstat(descriptor).st_size
        file.written.append((found_bytes, bytes(max(0, size_bytes - found_bytes))))
        self._may_go_off()
        super().allocate(descriptor, size_bytes)

    def fdatasync(self, descriptor: int) -> None:
        self._may_go_off()
        file = self._file(descriptor)
        if self._sync_fails():
            file.not_synced()
            raise OSError(errno.EIO, "Input/output error")
        file.synced()

    def rename(self, source: Path, target: Path) -> None:
        self._may_go_off()
        super().rename(source, target)
        self._names.append(self._listed())

    def sync_directory(self, directory: Path) -> None:
        self._may_go_off()
        self._names = [self._listed()]

    def stays_on(self) -> bool:
        """Whether there is power; then nothing more fails."""
        if not self.off:
            self.cut_after = self.fail_sync_after = None
        return not self.off

    def leave(self, target: Path) -> None:
        """Write down what is left after the cut."""
        self.off = True
        self._names.append(self._listed())
        target.mkdir()
        for name, inode in self._rng.choice(self._names).items():
            file = self._files.get(inode)
            (target / name).write_bytes(file.after_the_cut(self._rng) if file is not None else b"")

    def close(self) -> None:
        for file in self._files.values():
            os.close(file.descriptor)

    def _may_go_off(self) -> None:
        if self.cut_after is not None:
            self.cut_after -= 1
            self.off = self.off or self.cut_after < 0
        if self.off:
            raise OSError(errno.EIO, "power cut")
        self._names.append(self._listed())

    def _sync_fails(self) -> bool:
        if self.fail_sync_after is None:
            return False
        self.fail_sync_after -= 1
        return self.fail_sync_after == -1

    def _file(self, descriptor: int) -> _File:
        inode = os.fstat(descriptor).st_ino
        if inode not in self._files:
            self._files[inode] = _File(descriptor)
        return self._files[inode]

    def _listed(self) -> dict[str, int]:
        return {entry.name: entry.inode() for entry in os.scandir(self._directory) if entry.is_file()}


HISTORIES = int(os.environ.get("RAFT_POWER_CUTS", "150"))
OPERATIONS = 12  # between two cuts, at most
CUTS = 3  # in one history


class Model(msgspec.Struct, frozen=True):
    """What has to be on disk; `entries` are those behind the snapshot."""

    hard_state: HardState = HardState()
    snapshot: tuple[int, int] = (0, 0)
    entries: tuple[Entry, ...] = ()

    @property
    def last(self) -> int:
        return self.entries[-1].index if self.entries else self.snapshot[0]

    def with_entries(self, first: int, entries: list[Entry]) -> Model:
        kept = tuple(each for each in self.entries if each.index < first)
        return msgspec.structs.replace(self, entries=kept + tuple(entries))

    def with_snapshot(self, index: int, term: int) -> Model:
        kept = tuple(each for each in self.entries if each.index > index)
        return msgspec.structs.replace(self, snapshot=(index, term), entries=kept)


def found(stored: Stored) -> Model:
    return Model(
        stored.hard_state,
        (stored.snapshot_index, stored.snapshot_term),
        tuple(each for each in stored.entries if each.index > stored.snapshot_index),
    )


class History:
    """One directory's life: operations, a cut, a start, and on."""

    def __init__(self, directory: Path, seed: int, segment_bytes: int = 4096) -> None:
        self.rng = random.Random(seed)
        self.directory = directory
        self.segment_bytes = segment_bytes
        self.generation = 0
        self.model = Model()
        self.open()

    def open(self) -> None:
        self.disk = PowerCutDisk(self.directory / f"{self.generation}", self.rng)
        self.start()

    def start(self) -> Stored:
        place = self.directory / f"{self.generation}"
        self.storage = Storage(place, cluster_id="raft", node_id="n1", segment_bytes=self.segment_bytes, disk=self.disk)
        return self.storage.stored

    def restart(self) -> Stored:
        """The process ends and comes back, while the machine runs on; what it finds then."""
        self.storage.close()
        assert self.disk.stays_on()
        return self.start()

    def cut(self) -> Stored:
        """The power goes; what a start finds then."""
        self.generation += 1
        self.disk.leave(self.directory / f"{self.generation}")
        self.storage.close()
        self.disk.close()
        self.open()
        return self.storage.stored

    def close(self) -> None:
        self.storage.close()
        self.disk.close()

    def live(self) -> None:
        """Some operations, in one of which a sync may fail, and in one of which or after which the power goes."""
        self.disk.cut_after = self.rng.randrange(40)
        self.disk.fail_sync_after = self.rng.randrange(80)
        outcomes = [self.model]
        for _ in range(self.rng.randrange(1, OPERATIONS)):
            operation, after = self.rng.choice(
                [self.append, self.overwrite, self.vote, self.take_snapshot, self.install]
            )()
            outcomes = [self.model, *after]
            try:
                operation()
            except StorageError:
                a_sync_failed = self.disk.fail_sync_after < 0
                if self.disk.stays_on():
                    assert a_sync_failed, "nothing but the cut and that sync may fail"
                    self.model = found(self.restart())  # whatever that is, the node builds its promises on it
                    assert self.model in outcomes
                    outcomes = [self.model]
                break
            self.model = after[-1]
            outcomes = [self.model]
        stored = self.cut()
        assert found(stored) in outcomes
        self.model = found(stored)

    # Each gives what to do, and what may be found from then on; the last of them once it is done.

    def append(self, first: int | None = None) -> tuple[Callable[[], None], list[Model]]:
        first = first or self.model.last + 1
        term = self.model.hard_state.current_term
        sizes = [self.rng.choice([0, 30, 700, 3000, 70_000]) for _ in range(self.rng.randrange(1, 4))]
        entries = [entry(first + n, term, self.rng.randbytes(size)) for n, size in enumerate(sizes)]
        return lambda: self.put(entries=entries), [self.model.with_entries(first, entries)]

    def overwrite(self) -> tuple[Callable[[], None], list[Model]]:
        return self.append(self.rng.randrange(self.model.snapshot[0] + 1, self.model.last + 2))

    def vote(self) -> tuple[Callable[[], None], list[Model]]:
        hard_state = HardState(self.model.hard_state.current_term + 1, self.rng.choice(["", "n1", "n2"]), 0)
        after = msgspec.structs.replace(self.model, hard_state=hard_state)
        return lambda: self.put(hard_state=hard_state), [after]

    def take_snapshot(self) -> tuple[Callable[[], None], list[Model]]:
        if not self.model.entries:
            return self.vote()
        last = self.rng.choice(self.model.entries)

        def take() -> None:
            self.write_snapshot(last.index, last.term)
            compact(self.storage, last.index + 1)

        return take, [self.model.with_snapshot(last.index, last.term)]

    def install(self) -> tuple[Callable[[], None], list[Model]]:
        """A leader's snapshot, far ahead: the log goes, at the latest at the next start (rule 20)."""
        of = (self.model.last + 5, self.model.hard_state.current_term)

        def install() -> None:
            self.write_snapshot(*of)
            self.put(reset_to=of)
            compact(self.storage, of[0] + 1)

        return install, [self.model.with_snapshot(*of)]

    def put(self, **what: object) -> None:
        self.storage.wal.write(**what)  # type: ignore[arg-type]

    def write_snapshot(self, index: int, term: int) -> None:
        with self.storage.snapshot_writer(index, term, MEMBERS) as writer:
            writer.write(self.rng.randbytes(self.rng.choice([10, 5000])))
            writer.finish()


def test_power_cuts_lose_nothing_that_was_synced(tmp_path):
    torn = 0
    for seed in range(HISTORIES):
        (tmp_path / f"{seed}").mkdir()
        history = History(tmp_path / f"{seed}", seed)
        for _ in range(CUTS):
            history.live()
            torn += bool(history.storage.repairs)
            reader = history.storage.snapshots.open_newest()
            if reader is not None:
                with reader:
                    assert len(list(reader.chunks())) == 1
        history.close()
    assert torn > HISTORIES / 20, "hardly a record was torn: the cuts do not reach the log"


@pytest.mark.parametrize("size_bytes", [30, 70_000, 3 << 20])
def test_data_found_at_start_survives_a_power_cut(tmp_path, size_bytes):
    """rule 25: the kernel shows the record that it could not write, and takes its pages for written"""
    history = History(tmp_path, seed=1, segment_bytes=8 << 20)
    history.put(entries=[entry(1)])
    history.disk.fail_sync_after = 0
    with pytest.raises(StorageError):
        history.put(entries=[entry(2, data=bytes([7]) * size_bytes)])
    assert found(history.restart()).last == 2
    assert found(history.cut()).last == 2
    history.close()


@pytest.mark.parametrize("call", ["fdatasync", "sync_directory"])
def test_disk_that_ignores_syncs_is_detected(tmp_path, monkeypatch, call):
    """The net itself: without syncs, something acknowledged is missing after some cut."""
    monkeypatch.setattr(PowerCutDisk, call, lambda self, what: None)
    with pytest.raises((AssertionError, StorageError)):
        test_power_cuts_lose_nothing_that_was_synced(tmp_path)
