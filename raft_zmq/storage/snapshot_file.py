"""The format of a snapshot file: blocks whose checksums form a chain (see docs/reference/file-formats.md).

Each checksum includes the checksum of the previous block, so a block is valid only at its own position in its own file.
The first block holds the metadata, the last one the number of chunks and the file size. A reader returns the same
chunks that the writer was given.
"""

import os
import struct
from collections.abc import Iterator
from contextlib import AbstractContextManager
from pathlib import Path
from typing import NamedTuple

import msgspec
from zlib_ng.zlib_ng import crc32

from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Index, Term
from raft_zmq.storage.disk import REAL_DISK, Disk, storage_errors
from raft_zmq.storage.errors import CorruptionError, NewerFormatError
from raft_zmq.storage.record import UNREADABLE, is_newer

META, CHUNK, END = b"RSM1", b"RSC1", b"RSE1"
CHUNK_BYTES_MAX = 64 << 20  # a reader holds one chunk in memory
BLOCK_HEADER = struct.Struct("<4sIII")  # magic, block number from 0, data bytes, crc32
_CHECKED_BYTES = 12  # the part of a block's header that the checksum covers, followed by the data
_END = struct.Struct("<QQ")  # number of chunks, file size in bytes


class SnapshotMeta(msgspec.Struct, frozen=True, array_like=True):
    """Last applied entry (index, term) and the configuration at that entry. The defaults mean: no snapshot."""

    index: Index = 0
    term: Term = 0
    membership: Membership = Membership()


class _Block(NamedTuple):
    magic: bytes
    data: bytes
    crc: int
    end: int


class _Position(NamedTuple):
    """How far the checksums have been verified, at any byte of a file."""

    crc: int = 0
    header: bytes = b""  # of the current block; it may be incomplete
    data_bytes: int = 0  # of the current block that `crc` covers


def encode_block(magic: bytes, number: int, data: bytes, previous_crc: int) -> tuple[bytes, int]:
    """The header to write before `data`, and the checksum for the next block."""
    crc = crc32(data, crc32(BLOCK_HEADER.pack(magic, number, len(data), 0)[:_CHECKED_BYTES], previous_crc))
    return BLOCK_HEADER.pack(magic, number, len(data), crc), crc


def encode_end(chunks: int, bytes_before: int) -> bytes:
    """The data of the last block. `bytes_before` is the size of the file without that block."""
    return _END.pack(chunks, bytes_before + BLOCK_HEADER.size + _END.size)


class SnapshotReader(AbstractContextManager["SnapshotReader"]):
    """A snapshot file opened for reading. It stays readable after a newer snapshot has replaced it.

    Opening checks the first and the last block; `chunks` checks everything. Both raise CorruptionError on corruption,
    NewerFormatError for a file from a newer version, and StorageError when the disk fails.
    """

    def __init__(self, path: Path, disk: Disk = REAL_DISK) -> None:
        self.path = path
        self._disk = disk
        self._positions = {0: _Position()}  # by the offsets at which verified reads have ended
        with storage_errors(path):
            self._descriptor = disk.open_file(path, os.O_RDONLY)
        try:
            self.total_bytes = disk.size_bytes(self._descriptor)
            self._first = self._read_block(0, 0, 0)
            self.meta = self._decode_meta()
            self._check_length()
        except BaseException:
            self.close()
            raise

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Close the file. May be called twice."""
        if self._descriptor >= 0:
            self._disk.close_file(self._descriptor)
            self._descriptor = -1

    def chunks(self) -> Iterator[bytes]:
        """The chunks in order, each checked before it is returned. Raises CorruptionError if the end is missing."""
        block, number = self._first, 0
        while block.magic != END:
            start, number = block.end, number + 1
            block = self._read_block(start, number, block.crc)
            if block.magic == CHUNK:
                yield block.data
        if block.data != encode_end(number - 1, start) or block.end != self.total_bytes:
            raise CorruptionError(self.path, start, f"the last block does not match the {number - 1} chunks before it")

    def read_at(self, offset: int, length: int) -> bytes:
        """Raw bytes of the file, fewer than `length` at its end. Raises StorageError when the disk fails."""
        with storage_errors(self.path):
            return self._disk.pread(self._descriptor, length, offset)

    def can_verify(self, offset: int) -> bool:
        """Whether `read_verified` has read everything before this offset."""
        return offset in self._positions

    def read_verified(self, offset: int, length: int) -> bytes:
        """Like `read_at`, but raises CorruptionError instead of returning the end of a corrupt block.

        Checksums are skipped unless `can_verify(offset)`, because reading all earlier bytes would block the caller.
        """
        length = max(0, min(length, self.total_bytes - offset))
        data = self.read_at(offset, length)
        end = offset + len(data)
        if len(data) < length:
            raise CorruptionError(self.path, end, "the file is truncated")

        if self.can_verify(offset):
            position = self._verify(self._positions[offset], memoryview(data), end)
            if end == self.total_bytes and position.header:
                raise CorruptionError(self.path, end, "a block continues beyond the end of the file")
            self._positions[end] = position
        return data

    def _verify(self, position: _Position, rest: memoryview, end: int) -> _Position:
        crc, header, seen_bytes = position
        while rest:
            if missing_bytes := BLOCK_HEADER.size - len(header):
                header += rest[:missing_bytes]
                rest = rest[missing_bytes:]
                if len(header) < BLOCK_HEADER.size:
                    break
                crc = crc32(header[:_CHECKED_BYTES], crc)

            _, _, data_bytes, expected_crc = BLOCK_HEADER.unpack(header)
            data = rest[: data_bytes - seen_bytes]
            rest = rest[len(data) :]
            crc = crc32(data, crc)
            seen_bytes += len(data)

            if seen_bytes == data_bytes:
                if crc != expected_crc:
                    start = end - len(rest) - data_bytes - BLOCK_HEADER.size
                    raise CorruptionError(self.path, start, f"a block does not match its crc32 {expected_crc:08x}")
                header = b""
                seen_bytes = 0
        return _Position(crc, header, seen_bytes)

    def _read_block(self, offset: int, number: int, previous_crc: int) -> _Block:
        header = self.read_at(offset, BLOCK_HEADER.size)
        if len(header) < BLOCK_HEADER.size:
            raise CorruptionError(self.path, offset, f"expected block {number}, found the end of the file")
        magic, _, data_bytes, crc = BLOCK_HEADER.unpack(header)
        if any(is_newer(magic, known) for known in (META, CHUNK, END)):
            raise NewerFormatError(self.path, offset, f"expected a block of version 1, found {magic!r}")
        size_bytes = min(data_bytes, CHUNK_BYTES_MAX)  # a corrupt header may claim any size
        data = self.read_at(offset + BLOCK_HEADER.size, size_bytes)
        if crc32(data, crc32(header[:_CHECKED_BYTES], previous_crc)) != crc:
            raise CorruptionError(self.path, offset, f"block {number} does not match its crc32 {crc:08x}")
        return _Block(magic, data, crc, offset + BLOCK_HEADER.size + data_bytes)

    def _decode_meta(self) -> SnapshotMeta:
        if self._first.magic != META:
            raise CorruptionError(self.path, 0, "the first block has no metadata")
        try:
            return msgspec.msgpack.decode(self._first.data, type=SnapshotMeta)
        except UNREADABLE as error:
            raise NewerFormatError(self.path, 0, f"cannot decode the metadata: {error}") from error

    def _check_length(self) -> None:
        """Check the last block first, so that an incomplete file is detected before its chunks are used."""
        end_at = max(0, self.total_bytes - BLOCK_HEADER.size - _END.size)
        last = self.read_at(end_at, BLOCK_HEADER.size + _END.size)
        if last[:4] != END or _END.unpack_from(last, BLOCK_HEADER.size)[1] != self.total_bytes:
            raise CorruptionError(self.path, end_at, "the last block is missing: the file is incomplete")


def meta_in(head: bytes) -> SnapshotMeta:
    """The metadata in the first bytes of a file that is not complete yet."""
    _, _, data_bytes, _ = BLOCK_HEADER.unpack_from(head)
    return msgspec.msgpack.decode(head[BLOCK_HEADER.size : BLOCK_HEADER.size + data_bytes], type=SnapshotMeta)


def verify(path: Path, disk: Disk = REAL_DISK) -> SnapshotMeta:
    """Read and check the whole file, one chunk at a time. Raises CorruptionError and StorageError."""
    with SnapshotReader(path, disk) as reader:
        for _ in reader.chunks():
            pass
        return reader.meta
