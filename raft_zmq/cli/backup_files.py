"""Save backups to files, and rotate them in a directory by count and by available disk space."""

import contextlib
import fcntl
import itertools
import os
import shutil
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import BinaryIO

import click

from raft_zmq.client.client import RaftClient
from raft_zmq.errors import NotDoneError, RejectedError, SettingsError, StorageError
from raft_zmq.own_files import check_target, replacing
from raft_zmq.storage.disk import Disk, is_out_of_space
from raft_zmq.storage.snapshot_file import META, SnapshotMeta, SnapshotReader, meta_in, verify
from raft_zmq.wire.client_messages import CopyData, NodeStatus, ReadSnapshot, SnapshotPart

SNAPSHOT_S = 3600.0  # timeout for writing a full snapshot
MODE = 0o600  # a backup contains all data and session IDs
MakeSpace = Callable[[SnapshotMeta, int], bool]
NAMES = "????????T??????Z.backup"  # file names in a rotated backup directory
_WITHOUT_LEADER = "To back up a single node without a leader, use `raftctl backup --node NODE FILE`."


def save(
    client: RaftClient,
    file: Path,
    node: str = "",
    make_space: MakeSpace = lambda _meta, _bytes: False,
    claimed: Path | None = None,
) -> SnapshotMeta:
    """Write a backup to a temporary file (`claimed`, if given), and rename it to `file` when it is complete.

    See `download` for `node`. While the disk is too full for the backup, `make_space` is called; it returns False if it
    cannot free anything.
    """
    check_target(file, META, "a backup")
    try:
        with replacing(Path(os.path.realpath(file)), MODE, claimed) as new:  # preserve a symlink
            while not _write(client, new, node, make_space):
                pass
            return verify(new)
    except OSError as error:
        fix = "Free up some space, or choose another disk." if is_out_of_space(error) else "Choose another file."
        raise SettingsError(f"Cannot write {file}: {str(error.strerror).lower()}. {fix}") from error


def save_to_folder(client: RaftClient, folder: Path, keep: int, node: str = "") -> tuple[Path, SnapshotMeta]:
    """Write a backup named by its timestamp, and delete the oldest ones."""
    try:
        folder.mkdir(exist_ok=True)
    except OSError as error:
        raise SettingsError(f"Cannot create the directory {folder}: {str(error.strerror).lower()}.") from error
    _delete_interrupted(folder)
    with _new_name(folder) as (file, claimed):
        meta = save(client, file, node, partial(_delete_oldest, folder), claimed)
    for old in _backups(folder, meta)[:-keep]:
        old.unlink()
        click.echo(f"Deleted {old}.")
    return file, meta


def download(client: RaftClient, node: str = "") -> Iterator[SnapshotPart]:
    """Yield the parts of a backup with all acknowledged writes, or of a single `node`'s data.

    A follower writes the snapshot, to keep the load off the leader. Backing up a single node needs no leader.
    """
    if not node:
        try:
            leader = _confirmed_leader(client)
        except NotDoneError as error:
            if not (node := _newest_in_memory(client)):
                raise NotDoneError(f"{error} {_WITHOUT_LEADER}") from error
        except RejectedError as error:  # a leader that cannot write its log rejects all requests
            if error.kind != "disk_full" or not (node := _newest_in_memory(client)):
                raise
        else:
            node = leader.node_id if leader.disk == "deleted" else ""  # it cannot write a snapshot, only a copy
    if node:
        address = client.address_of(node)
        index = _written(address, partial(client.ask, CopyData, int, address, SNAPSHOT_S, retry=False))
        yield from _parts(client, address, index)
        return
    acknowledged = leader.commit_index
    for attempt in itertools.count():
        address = _follower(client, acknowledged) if attempt < 5 else client.find_leader()
        index = _written(address, partial(client.snapshot, address, timeout_s=SNAPSHOT_S))
        if index >= acknowledged:  # otherwise, the node was writing an older one
            yield from _parts(client, address, index)
            return


def _confirmed_leader(client: RaftClient) -> NodeStatus:
    """Return a status whose commit index covers all acknowledged writes.

    A node may restart between the read that confirms its leadership and its status, so it must lead in the same term
    both before and after that read.
    """
    before = client.status()
    while True:
        after = client.status()
        if (before.role, after.role, before.term) == ("leader", "leader", after.term):
            return after
        before = after


def _newest_in_memory(client: RaftClient) -> str:
    """Return the node with all acknowledged writes if a majority lost their directories (§5.4.1), else ""."""
    deleted = [node.status for node in client.survey() if node.status and node.status.disk == "deleted"]
    newest = max(deleted, key=lambda status: (status.last_log_term, status.last_log_index), default=None)
    return newest.node_id if newest and newest.spare_voters({status.node_id for status in deleted}) >= 0 else ""


def _write(client: RaftClient, file: Path, node: str, make_space: MakeSpace) -> bool:
    """Write the parts to a file and sync it. Returns False if a newer snapshot replaced this one midway."""
    with file.open("w+b") as output:
        try:
            for part in download(client, node):
                if not output.tell():
                    _allocate(output, part.total_bytes, partial(make_space, meta_in(part.data)))
                output.write(part.data)
        except RejectedError as error:
            if error.kind != "not_ready":
                raise
            return False
        output.flush()
        os.fsync(output.fileno())
    return True


def _allocate(output: BinaryIO, size_bytes: int, make_space: Callable[[int], bool]) -> None:
    """Preallocate the whole file. Raises OSError if there is not enough space."""
    while True:
        try:
            Disk().allocate(output.fileno(), size_bytes)
        except OSError as error:
            if is_out_of_space(error):
                output.truncate(0)
                if make_space(size_bytes):
                    continue
                raise
        return  # the file system does not support preallocation


@contextlib.contextmanager
def _new_name(folder: Path) -> Iterator[tuple[Path, Path]]:
    """Yield a timestamped name for a new backup, and its partial file, locked against other commands."""
    for second in itertools.count(int(time.time())):
        file = folder / f"{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime(second))}.backup"
        part = file.with_name(f"{file.name}.part")
        try:
            claimed = None if file.exists() else open(part, "xb", opener=partial(os.open, mode=MODE))  # noqa: SIM115
        except FileExistsError:
            claimed = None
        if claimed is None:
            continue  # another command has saved a backup in the same second
        with claimed:
            with contextlib.suppress(OSError):  # some network file systems do not support locks
                fcntl.flock(claimed, fcntl.LOCK_EX)  # another command may be deleting it as abandoned
            if _is_at(part, claimed):
                yield file, part
                return


def _is_at(path: Path, file: BinaryIO) -> bool:
    """Whether the path still refers to this open file."""
    try:
        return os.path.samestat(path.stat(), os.fstat(file.fileno()))
    except FileNotFoundError:
        return False


def _backups(folder: Path, of: SnapshotMeta) -> list[Path]:
    """Return this cluster's complete backups, oldest first. Another cluster may share the directory."""
    same = {of.membership.bootstrap_id, *of.membership.predecessors}
    return [
        file for file in sorted(folder.glob(NAMES)) if (meta := _meta(file)) and meta.membership.bootstrap_id in same
    ]


def _delete_oldest(folder: Path, of: SnapshotMeta, needed_bytes: int) -> bool:
    """Delete the oldest backup, but never the last one. Returns False if this cannot free enough space."""
    others = _backups(folder, of)[:-1]
    free_bytes = shutil.disk_usage(folder).free + sum(file.stat().st_size for file in others)
    if not others or free_bytes < needed_bytes:
        return False
    others[0].unlink()
    click.echo(f"Deleted {others[0]} to make room for the new backup.")
    return True


def _meta(file: Path) -> SnapshotMeta | None:
    """The metadata of a backup whose first and last blocks are readable."""
    try:
        with SnapshotReader(file) as reader:
            return reader.meta
    except StorageError:
        return None


def _delete_interrupted(folder: Path) -> None:
    """Delete partial files left by killed commands. A running command holds a lock on its file."""
    for part in folder.glob(f"{NAMES}.part"):
        with contextlib.suppress(OSError), part.open("rb") as file:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            part.unlink()


def _written(address: str, ask: Callable[[], int]) -> int:
    """Have a node write a snapshot, and return its index. Raises NotDoneError if the node is out of space."""
    try:
        return ask()
    except RejectedError as error:
        if error.kind != "not_ready":
            raise
        raise NotDoneError(f"The node at {address} cannot write a snapshot: {error}") from error


def _parts(client: RaftClient, address: str, index: int) -> Iterator[SnapshotPart]:
    offset = 0
    while True:
        part = client.ask(partial(ReadSnapshot, index=index, offset=offset), SnapshotPart, address)
        yield part
        offset += len(part.data)
        if offset >= part.total_bytes:
            return


def _follower(client: RaftClient, acknowledged: int) -> str:
    """The address of a follower that has applied all acknowledged writes, or of the leader."""
    found = [(node.address, node.status) for node in client.survey() if node.status]
    followers = [
        address
        for address, status in found
        if status.role == "follower" and status.leader_id and status.last_applied >= acknowledged
        if status.disk == "usable"
    ]
    return followers[0] if followers else client.find_leader()
