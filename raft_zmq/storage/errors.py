"""Data directory errors."""

from pathlib import Path

from raft_zmq import version
from raft_zmq.errors import StorageError


class DataDirectoryError(StorageError):
    """The node cannot use this directory, for example because it belongs to another node. Nothing was changed."""

    exit_code = 2


class NewerFormatError(DataDirectoryError):
    """A newer version wrote the file; it is not corrupt. Nothing was changed."""

    def __init__(self, file: Path, offset: int, reason: str) -> None:
        super().__init__(
            f"{file}, offset {offset}: the file has a newer format: {reason}. Nothing was changed. Use the version of "
            f"raft-zmq that wrote it. This is version {version.build()}."
        )
        self.file = file
        self.offset = offset


class DiskFullError(StorageError):
    """The disk is full, its directory was deleted, or too many files are open. The caller may retry later."""


class CorruptionError(StorageError):
    """Synced data is corrupt or missing at `offset` of `file`. Nothing was changed."""

    def __init__(self, file: Path, offset: int, reason: str) -> None:
        super().__init__(
            f"{file}, offset {offset}: {reason}. Nothing was changed. If the other nodes form a majority, delete the "
            f"files in {file.parent}, and the node will copy the data from them. Otherwise, restore a backup."
        )
        self.file = file
        self.offset = offset
        self.reason = reason


class RestartError(StorageError):
    """The node must restart, because its data directory or its role in the cluster has changed.

    `recover` is true if an administrator chose to recover the cluster from this node's data.
    """

    def __init__(self, message: str, *, recover: bool = False) -> None:
        super().__init__(message)
        self.recover = recover
