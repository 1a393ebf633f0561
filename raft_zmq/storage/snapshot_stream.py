"""Verify a snapshot file while it arrives in parts, without storing it."""

from raft_zmq.errors import PeerError
from raft_zmq.storage.snapshot_file import BLOCK_HEADER, CHUNK_BYTES_MAX, END, META, encode_block


class StreamCheck:
    """Verifies the checksums of a snapshot file that arrives in parts.

    It holds at most one block in memory. The first part must contain the whole metadata.
    """

    def __init__(self) -> None:
        self._pending = bytearray()
        self._blocks = 0
        self._crc = 0
        self._last_magic = META

    def add(self, data: bytes, is_last: bool) -> None:
        """Check the blocks that this part completes. Raises PeerError."""
        self._pending += data
        while self._check_block():
            self._blocks += 1

        is_complete = self._last_magic == END and not self._pending
        if not self._blocks or (is_last and not is_complete):
            raise self._damage()

    def _check_block(self) -> bool:
        """Verify the next block and drop it from the buffer. Returns False if it has not arrived completely."""
        if len(self._pending) < BLOCK_HEADER.size:
            return False

        magic, _, data_bytes, _ = BLOCK_HEADER.unpack_from(self._pending)
        end = BLOCK_HEADER.size + min(data_bytes, CHUNK_BYTES_MAX)  # a corrupt header may claim any size
        if len(self._pending) < end:
            return False

        header, self._crc = encode_block(magic, self._blocks, bytes(self._pending[BLOCK_HEADER.size : end]), self._crc)
        if not self._pending.startswith(header):
            raise self._damage()
        self._last_magic = magic
        del self._pending[:end]
        return True

    def _damage(self) -> PeerError:
        return PeerError(f"Block {self._blocks} of the node's snapshot is damaged. Take the backup again.")
