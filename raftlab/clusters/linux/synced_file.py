"""Track the part of a file that survives a power failure: the data that was synced."""

import errno
import os
import stat
import sys
from collections.abc import Iterator
from pathlib import Path

CHUNK_BYTES = 128 << 10
ZEROS = bytes(CHUNK_BYTES)
DATA_BYTES_MAX = 256 << 20  # per file, excluding holes, because each sync compares it all with the copy


class SyncedFile:
    """A server's file, with a copy of its contents as of the last sync.

    A server can change any part of a file, such as a preallocated log, so the copy covers the whole file except for
    chunks of zeros.
    """

    def __init__(self, path: Path) -> None:
        self._descriptor = os.open(path, os.O_RDONLY)  # keeping it open prevents reuse of the inode
        if sys.platform == "linux":  # preallocated space is a hole only until readahead puts it in the page cache
            os.posix_fadvise(self._descriptor, 0, 0, os.POSIX_FADV_RANDOM)
        self._had_name = self._names > 0  # an O_TMPFILE file gets its name later
        self._name = path.resolve().name
        self._chunks: dict[int, bytes] = {}  # by offset, without trailing zeros
        self._size = 0
        self.syncs_itself = False  # each write is also a sync
        self.has_plain_writer = False  # it is also open for writes that are not
        self.is_synced_by_server = False

    @property
    def _names(self) -> int:
        return os.fstat(self._descriptor).st_nlink

    @property
    def written_s(self) -> float:
        """When it was last written."""
        return os.fstat(self._descriptor).st_mtime

    def is_deleted(self) -> bool:
        """Whether the file has been unlinked, so that it can be closed."""
        return self._had_name and not self._names

    def close(self) -> None:
        os.close(self._descriptor)

    def sync(self) -> None:
        """Mark the current data as synced. Raises OSError, for example if the file is too large."""
        self._size = os.fstat(self._descriptor).st_size
        self._chunks = dict(self._read())

    def lose_unsynced(self, path: Path) -> int:
        """Restore the data of the last sync, and return the number of bytes that were different. Raises OSError."""
        if self.syncs_itself:
            return 0
        size, present = os.fstat(self._descriptor).st_size, dict(self._read())
        is_preallocated = max((end for _, end in self._extents()), default=0) < size
        # Preallocation is durable, like a name
        restored_size = max(size, self._size) if is_preallocated else self._size
        changed = [at for at in present.keys() | self._chunks.keys() if present.get(at) != self._chunks.get(at)]
        if changed or size != restored_size:
            self._restore(path, {at: len(present.get(at, b"")) for at in changed}, restored_size)
        different = sum(_differences(present.get(at, b""), self._chunks.get(at, b"")) for at in changed)
        return max(different, abs(size - restored_size))

    def _restore(self, path: Path, lengths: dict[int, int], size: int) -> None:
        """Overwrite at least the given number of bytes at each offset with the copy."""
        mode = stat.S_IMODE(path.stat().st_mode)
        path.chmod(mode | stat.S_IWUSR)  # servers make finished files read-only
        try:
            with path.open("r+b") as file:
                for at, length in lengths.items():
                    file.seek(at)
                    file.write(self._chunks.get(at, b"").ljust(length, b"\0"))
                file.truncate(size)
        finally:
            path.chmod(mode)

    def _read(self) -> Iterator[tuple[int, bytes]]:
        """The chunks that are not all zeros. Unchanged chunks are shared with the copy."""
        ends = {}  # of the data in each chunk
        for begin, end in self._extents():
            for at in range(begin - begin % CHUNK_BYTES, end, CHUNK_BYTES):
                ends[at] = min(end, at + CHUNK_BYTES)
                if len(ends) * CHUNK_BYTES > DATA_BYTES_MAX:
                    raise OSError(errno.EFBIG, f"`{self._name}` has more than {DATA_BYTES_MAX >> 20} MiB of data")
        for at, end in ends.items():
            data, old = os.pread(self._descriptor, end - at, at), self._chunks.get(at, b"")
            if not (data.startswith(old) and ZEROS.startswith(memoryview(data)[len(old) :])):
                old = data.rstrip(b"\0")
            if old:
                yield at, old

    def _extents(self) -> Iterator[tuple[int, int]]:
        """The parts of the file that are not holes."""
        end = 0
        while True:
            try:
                begin = os.lseek(self._descriptor, end, os.SEEK_DATA)
                end = os.lseek(self._descriptor, begin, os.SEEK_HOLE)
            except OSError as error:
                if error.errno == errno.ENXIO:  # no more data
                    return
                raise
            yield begin, end


def _differences(first: bytes, second: bytes) -> int:
    """The number of bytes that differ. The shorter input is padded with zeros."""
    length = max(len(first), len(second))
    different_bits = int.from_bytes(first, "little") ^ int.from_bytes(second, "little")
    return length - different_bits.to_bytes(length, "little").count(0)
