"""The journal: a copy of a node's recent log lines in its data directory, because a pod's log is deleted with it.

Only a background thread writes it, and nothing syncs it. After any loss, the journal starts over. A reader therefore
notices that its beginning is missing, even if there was no space left to say so.
"""

import os
import threading
from contextlib import suppress
from pathlib import Path
from typing import Final

from raft_zmq.storage.disk import REAL_DISK, Disk, opened, write_all

JOURNAL_FILE: Final = "journal/events.jsonl"
QUEUED_BYTES_MAX: Final = 1 << 20


class JournalFile:
    """The file with a node's recent log lines.

    It holds at most `bytes_max`, and exists only while the volume has `reserved_bytes` free for Raft.
    """

    def __init__(self, data_dir: Path, bytes_max: int, reserved_bytes: int, disk: Disk = REAL_DISK) -> None:
        self._data_dir = data_dir
        self._path = data_dir / JOURNAL_FILE
        self._temporary = self._path.with_suffix(".tmp")
        self._bytes_max = bytes_max
        self._reserved_bytes = reserved_bytes
        self._disk = disk
        self._has_made_directory = False
        self._has_lost_lines = False

    def append(self, lines: bytes) -> None:
        if self._has_lost_lines:
            self.delete()
        if self._has_lost_lines or not self.may_exist():
            self.delete()
            return

        try:
            self._make_directory()
            self._write(lines)
        except OSError:
            self.delete()

    def may_exist(self) -> bool:
        try:
            free_bytes = self._disk.free_bytes(self._data_dir)
        except OSError:  # the data directory was deleted
            return False
        return 0 < self._bytes_max <= free_bytes - self._reserved_bytes

    def delete(self) -> None:
        """Try to delete the file. Until this has succeeded, no line is appended, because it would hide the loss."""
        self._has_lost_lines = True
        with suppress(OSError):
            self._disk.unlink(self._path)
            self._disk.unlink(self._temporary)
            self._has_lost_lines = False

    def _make_directory(self) -> None:
        """Create the journal's directory, but only once, so that a data directory that someone empties stays empty."""
        if not self._has_made_directory:
            self._disk.make_directory(self._path.parent)
            self._has_made_directory = True

    def _write(self, lines: bytes) -> None:
        """Append the lines to the file. A full file is replaced with its newer half."""
        disk = self._disk
        half_bytes = (self._bytes_max + 1) // 2
        with opened(disk, self._path, os.O_RDWR | os.O_CREAT) as descriptor:
            size_bytes = disk.size_bytes(descriptor)
            if size_bytes + len(lines) <= self._bytes_max:
                write_all(disk, descriptor, lines, size_bytes)
                return
            newest = disk.pread(descriptor, half_bytes, max(0, size_bytes - half_bytes)) + lines

        _, _, whole_lines = newest[-half_bytes:].partition(b"\n")
        with opened(disk, self._temporary, os.O_WRONLY | os.O_CREAT | os.O_TRUNC) as descriptor:
            write_all(disk, descriptor, whole_lines, 0)
        disk.rename(self._temporary, self._path)


class Journal:
    """Passes lines to the file in a background thread. Any thread may call it, and only `close` waits."""

    def __init__(self, file: JournalFile) -> None:
        self._file = file
        self._changed = threading.Condition()
        self._queued = bytearray()
        self._starts_over = False
        self._is_closed = False
        self._thread = threading.Thread(target=self._drain, name="journal", daemon=True)

        if not file.may_exist():  # the node may need the space to start
            file.delete()

    def open(self) -> None:
        """Start writing. The node must hold the lock of its data directory until `close`."""
        self._thread.start()

    def write(self, line: bytes) -> None:
        with self._changed:
            if len(self._queued) >= QUEUED_BYTES_MAX:
                self.start_over()
            self._queued += line
            self._changed.notify()

    def start_over(self) -> None:
        """Drop all lines so far, which frees their space."""
        with self._changed:
            self._queued.clear()
            self._starts_over = True
            self._changed.notify()

    def close(self, timeout_s: float) -> None:
        """Wait until the queued lines are written, or until the timeout."""
        with self._changed:
            self._is_closed = True
            self._changed.notify()
        self._thread.join(timeout_s)

    def _drain(self) -> None:
        is_closed = False
        while not is_closed:
            with self._changed:
                self._changed.wait_for(lambda: self._queued or self._starts_over or self._is_closed)
                lines, starts_over, is_closed = bytes(self._queued), self._starts_over, self._is_closed
                self._queued.clear()
                self._starts_over = False

            if starts_over:
                self._file.delete()
            if lines:
                self._file.append(lines)
