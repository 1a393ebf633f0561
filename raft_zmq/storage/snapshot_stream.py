"""Verify and copy a snapshot file while it arrives in parts, without storing it."""

from collections.abc import Callable

from raft_zmq.errors import PeerError
from raft_zmq.storage.snapshot_file import BLOCK_HEADER, CHUNK_BYTES_MAX, END, META, encode_block, encode_end


class StreamCopy:
    """Verifies the checksums of a snapshot file that arrives in parts, and lets `edit` replace its first chunk.

    It holds at most one block in memory. The first part must contain the whole metadata.
    """

    def __init__(self, edit: Callable[[bytes], bytes]) -> None:
        self.dropped_bytes = 0  # by `edit`
        self._edit = edit
        self._pending = bytearray()
        self._blocks = 0
        self._crc = 0
        self._last_magic = META
        self._copy = bytearray()
        self._copy_crc = 0
        self._copied_bytes = 0

    def add(self, data: bytes, is_last: bool) -> bytes:
        """Return the next bytes of the copy, but none before `dropped_bytes` is known. Raises PeerError."""
        self._pending += data
        while (block := self._next_block()) is not None:
            self._copy_block(block)
            self._blocks += 1

        is_complete = self._last_magic == END and not self._pending
        if not self._blocks or (is_last and not is_complete):
            raise self._damage()
        if self._blocks == 1:
            return b""
        copied, self._copy = self._copy, bytearray()
        return bytes(copied)

    def _next_block(self) -> bytes | None:
        """Verify the next block, and take its data from the buffer. None if it has not arrived completely."""
        if len(self._pending) < BLOCK_HEADER.size:
            return None

        magic, _, data_bytes, _ = BLOCK_HEADER.unpack_from(self._pending)
        end = BLOCK_HEADER.size + min(data_bytes, CHUNK_BYTES_MAX)  # a corrupt header may claim any size
        if len(self._pending) < end:
            return None

        data = bytes(self._pending[BLOCK_HEADER.size : end])
        header, self._crc = encode_block(magic, self._blocks, data, self._crc)
        if not self._pending.startswith(header):
            raise self._damage()
        self._last_magic = magic
        del self._pending[:end]
        return data

    def _copy_block(self, data: bytes) -> None:
        if self._last_magic == END:
            data = encode_end(self._blocks - 1, self._copied_bytes)
        elif self._blocks == 1:
            edited = self._edit(data)
            self.dropped_bytes, data = len(data) - len(edited), edited

        header, self._copy_crc = encode_block(self._last_magic, self._blocks, data, self._copy_crc)
        self._copy += header + data
        self._copied_bytes += len(header) + len(data)

    def _damage(self) -> PeerError:
        return PeerError(f"Block {self._blocks} of the node's snapshot is damaged. Take the backup again.")
