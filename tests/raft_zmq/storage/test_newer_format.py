"""Files of a newer version are no damage: the message says so, and nothing is changed."""

from collections.abc import Callable
from pathlib import Path

import pytest

from raft_zmq.cli.data_directory import check_data
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry
from raft_zmq.errors import StorageError
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.snapshot_file import META, SnapshotReader, encode_block
from tests.raft_zmq.storage.failing_disks import log, opened, overwrite, put


def newer_records(directory: Path) -> None:
    path = directory / "wal-0000000001.log"
    overwrite(path, path.read_bytes().replace(b"RLR1", b"RLR2"))


def newer_last_record(directory: Path) -> None:
    path = directory / "wal-0000000001.log"
    before, _, after = path.read_bytes().rpartition(b"RLR1")
    overwrite(path, before + b"RLR2" + after)


def newer_kind_of_entry(directory: Path) -> None:
    with opened(directory) as storage:
        put(storage, entries=[Entry(5, 1, 9, b"")])


def newer_blocks(directory: Path) -> None:
    path = directory / "snapshot-2-1.snap"
    overwrite(path, path.read_bytes().replace(b"RSM1", b"RSM2"))


def newer_metadata(directory: Path) -> None:
    path = directory / "snapshot-2-1.snap"
    with SnapshotReader(path) as reader:
        size = len(reader._first.data)
    data = b"\x91" * size
    overwrite(path, encode_block(META, 0, data, 0)[0] + data + path.read_bytes()[16 + size :])


def newer_identity(directory: Path) -> None:
    (directory / "identity.json").write_text('{"format": 6, "node_id": {"name": "n1"}}')


@pytest.mark.parametrize(
    "write", [newer_records, newer_last_record, newer_kind_of_entry, newer_blocks, newer_metadata, newer_identity]
)
def test_newer_format_is_named_and_kept(tmp_path: Path, write: Callable[[Path], None]) -> None:
    with opened(tmp_path) as storage:
        put(storage, entries=log(1, 4))
        with storage.snapshot_writer(2, 1, Membership()) as writer:
            writer.finish()
    write(tmp_path)
    before = {path: path.read_bytes() for path in tmp_path.iterdir()}
    for read in (opened, check_data):
        with pytest.raises(StorageError, match=r"newer format.*Nothing was changed\. Use the version") as caught:
            read(tmp_path)
        assert caught.value.exit_code == 2
        assert "delete" not in str(caught.value)
    assert {path: path.read_bytes() for path in tmp_path.iterdir()} == before


def test_newer_state_is_named() -> None:
    """The file of the snapshot has a known format, but the state in it does not."""
    newer = b"\x93\x02\xc0\xc0"  # [2, nil, nil]
    with pytest.raises(StorageError, match="Use the version of raft-zmq that wrote it"):
        Replica(KeyValueStore()).restore([newer])


def test_upgraded_directory_is_closed_to_old_versions(tmp_path: Path) -> None:
    with opened(tmp_path) as storage:
        assert storage.identity.format == 1, "version 0.1.0 can open it until all nodes are upgraded"
        storage.use_newest_format(2)
    with opened(tmp_path) as storage:
        assert storage.identity.format == 2
