"""Save backups to files, and rotate them in a directory by count and by available disk space."""

import contextlib
import fcntl
import itertools
import os
import shutil
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import BinaryIO

import click

from raft_zmq.cli.backup_source import SNAPSHOT_S as SNAPSHOT_S
from raft_zmq.cli.backup_source import confirm_saved, receive, verified_parts
from raft_zmq.client.client import RaftClient
from raft_zmq.errors import SettingsError, StorageError
from raft_zmq.own_files import check_target, replacing, sync_name
from raft_zmq.storage.backup import explained_damage
from raft_zmq.storage.disk import Disk, is_out_of_space
from raft_zmq.storage.snapshot_file import META, SnapshotMeta, SnapshotReader, meta_in, verify
from raft_zmq.wire.client_messages import SnapshotPart

MODE = 0o600  # a backup contains all data and session IDs
MakeSpace = Callable[[SnapshotMeta, int], bool]
NAMES = "????????T??????Z.backup"  # file names in a rotated backup directory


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
            copy = receive(client, node, partial(_write, new, make_space))
            with explained_damage(new, f"The new copy of {file}"):
                meta = verify(new)
    except OSError as error:
        fix = "Free up some space, or choose another disk." if is_out_of_space(error) else "Choose another file."
        raise SettingsError(f"Cannot write {file}: {str(error.strerror).lower()}. {fix}") from error

    confirm_saved(client, copy)
    return meta


def save_to_folder(client: RaftClient, folder: Path, keep: int, node: str = "") -> tuple[Path, SnapshotMeta]:
    """Write a backup named by its timestamp, and delete the oldest ones."""
    try:
        folder.mkdir(exist_ok=True)  # without its parents, which may be an unmounted disk
        sync_name(folder)
    except OSError as error:
        raise SettingsError(f"Cannot create the directory {folder}: {str(error.strerror).lower()}.") from error
    _delete_interrupted(folder)
    with _new_name(folder) as (file, claimed):
        meta = save(client, file, node, partial(_delete_oldest, folder), claimed)

    earlier = [other for other in _backups(folder, meta) if other != file]
    for old in [*earlier, file][:-keep]:
        old.unlink()
        click.echo(f"Deleted {old}.")
    return file, meta


def download(client: RaftClient, node: str = "") -> Iterator[SnapshotPart]:
    """Yield the parts of a backup with all acknowledged writes, or of a single `node`'s data.

    A stream cannot start again with another node's copy, so the copy is first read once to verify it. The backup
    counts as saved when the caller asks for more after the last part.
    """
    copy = receive(client, node, lambda parts: deque(parts, maxlen=0))
    yield from verified_parts(client, copy)
    confirm_saved(client, copy)


def _write(file: Path, make_space: MakeSpace, parts: Iterable[SnapshotPart]) -> None:
    """Replace the file's contents with the parts."""
    with file.open("w+b") as output:
        for part in parts:
            if not output.tell():
                _allocate(output, part.total_bytes, partial(make_space, meta_in(part.data)))
            output.write(part.data)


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
    """Return this cluster's complete backups, oldest first. Another cluster may share the directory.

    Their contents decide the order, because a wrong clock may have named them.
    """
    current = of.membership.bootstrap_id
    ages = {}
    for file in sorted(folder.glob(NAMES)):
        meta = _meta(file)
        if meta and meta.membership.bootstrap_id in (current, *of.membership.predecessors):
            ages[file] = (meta.membership.bootstrap_id == current, meta.index)
    return sorted(ages, key=lambda file: ages[file])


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
