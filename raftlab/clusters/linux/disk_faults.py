"""Disk faults for a server that the lab started: power failures, latency and errors. Requires Linux.

The server blocks in every system call that makes data durable until this process has copied the file; the copy replaces
the sync. A power failure restores each file from its last copy. Where file systems differ, this disk loses only what
all of them can lose, so that a correct server never fails:

- Directory entries are durable immediately, including for new, renamed and deleted files. SQLite relies on this.
- A file's data becomes durable when the file is renamed, as on ext4 and btrfs.
"""

import os
import resource
import stat
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from errno import EIO, ENOSYS
from pathlib import Path
from threading import Event, Lock, Thread

import msgspec

from raftlab.base import steady_clock
from raftlab.clusters.linux import system_calls
from raftlab.clusters.linux.synced_file import SyncedFile
from raftlab.clusters.linux.system_calls import BlockedCall, Condition, NotAllowedError

SYNCS = ("fsync", "fdatasync", "sync_file_range", "msync", "sync", "syncfs")
EACH_WRITE_SYNCS = 0x1000  # O_DSYNC, which is also part of O_SYNC
INTERCEPTED = dict.fromkeys((*SYNCS, "rename", "renameat", "renameat2")) | {
    "sync_file_range": Condition(3, 4),  # only when it waits for the write
    "msync": Condition(2, 4),  # MS_SYNC
    "open": Condition(1, EACH_WRITE_SYNCS),
    "openat": Condition(2, EACH_WRITE_SYNCS),
    "pwritev2": Condition(5, 2 | 4),  # RWF_DSYNC, RWF_SYNC
    "io_setup": None,  # these two can sync invisibly. Most servers work without io_uring, but few without libaio.
    "io_uring_setup": None,
}
UNIMPLEMENTED = ("openat2",)  # the filter cannot read its flags, so servers must fall back to `openat`
USES_AIO = (
    "it uses Linux AIO (libaio), whose syncs the lab cannot see. Turn off asynchronous I/O in the server, for example "
    "with innodb_use_native_aio=0"
)
DESCRIPTORS = 1 << 16  # every file stays open, and a database has thousands
AT_WORKING_FOLDER = 0xFFFFFF9C  # AT_FDCWD
DESCRIPTOR = 0xFFFFFFFF  # mask for the descriptor in an argument
PATH_BYTES_MAX = 4096
ENDED_S = 5.0  # timeout for a killed server's processes to exit


class UnsyncedLoss(msgspec.Struct):
    """The bytes per file that a node lost in a power failure. If unsynced data was kept, `problem` says why.

    `synced_s` is when the node itself last synced a file in its data directory, 0 if it never did.
    """

    files: dict[str, int] = {}
    synced_s: float = 0.0
    problem: str = ""


class WatchedDisk:
    """The files of one node."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._files: dict[tuple[int, int], SyncedFile] = {}  # by device and inode
        self._opened: list[Path] = []  # O_DSYNC files that the node is currently opening
        self._lock = Lock()
        self._watcher: Thread | None = None
        self._synced_s = 0.0
        self._outage: Event | None = None  # exists during a power failure, and is set once the node is dead
        self.problem = "the lab was not intercepting its syncs"  # why faults cannot be injected; "" if they can
        self.delay_s = 0.0  # added to each sync
        self.fails = False  # whether every sync fails
        self.syncs = 0  # total so far
        self.refused_io_uring = False

    def start[T](self, start: Callable[[], T]) -> T:
        """Call the function that starts the node, and intercept the syncs of all its processes from then on.

        The function must not wait for the node, because syncs are handled only after it returns.
        """
        self.problem = ""
        try:
            started, self._watcher = system_calls.watch(start, INTERCEPTED, UNIMPLEMENTED, self._answer)
        except NotAllowedError as error:
            self.problem = str(error)
            return start()
        _allow_descriptors()
        return started

    def sync(self) -> None:
        """Mark everything that the node has written as synced."""
        if self.problem:
            return
        with self._lock:
            try:
                self._sync_all()
            except OSError as error:
                self.problem = _cannot_copy(error)

    def cut_power(self) -> None:
        """Let no more syncs complete. They block until the node has been killed, so it sees no error."""
        self._outage = Event()

    def lose_unsynced(self) -> UnsyncedLoss:
        """Discard the node's unsynced data. Its processes must already have been killed."""
        if self._outage:
            self._outage.set()
            self._outage = None

        if self._watcher:
            self._watcher.join(ENDED_S)
            if self._watcher.is_alive():
                self.problem = "one of its processes could not be killed"
        with self._lock:
            self._find_opened()
            paths = [*self._paths()]
            problem = self.problem or ("" if paths else "it has no files in its data directory")
            if problem:
                return UnsyncedLoss(problem=problem)
            try:
                if problem := self._unknown_durability(paths):
                    return UnsyncedLoss(problem=problem)
                lost = {str(path.relative_to(self._folder)): self._file(path).lose_unsynced(path) for path in paths}
            except OSError as error:
                return UnsyncedLoss(problem=f"a file cannot be rolled back: {error}")
            written_s = [file.written_s for file in self._files.values() if file.syncs_itself]
            return UnsyncedLoss(
                {name: count for name, count in lost.items() if count}, max(self._synced_s, *written_s, 0.0)
            )

    def _unknown_durability(self, paths: list[Path]) -> str:
        """Explain why the lab cannot tell which writes to these files are durable; "" if it can.

        The lab sees no writes, so it cannot tell which of a file's descriptors they used.
        """
        for path in paths:
            file = self._file(path)
            if file.has_plain_writer and not file.is_synced_by_server:
                return (
                    f"it opened `{path.name}` both with and without O_DSYNC and never synced it, so the lab cannot "
                    "tell which writes are durable"
                )
        return ""

    # -- the system calls of the node ----------------------------------------------------------------------------------

    def _answer(self, call: BlockedCall) -> int | None:
        """Handle an intercepted system call."""
        if not call.name:
            self.problem = "it runs a 32-bit program, whose syncs the lab cannot see"
            return None
        if call.name == "io_setup":
            self.problem = USES_AIO
            return None
        if call.name == "io_uring_setup":
            self.refused_io_uring = True
            return ENOSYS
        is_sync = call.name in SYNCS
        if is_sync:
            self.syncs += 1
            if self.delay_s:  # even a zero-length sleep takes time
                time.sleep(self.delay_s)
            if outage := self._outage:
                outage.wait()
                return EIO
            if self.fails:
                return EIO
        with self._lock:
            try:
                self._apply(call)
            except FileNotFoundError, ProcessLookupError:  # the system call will fail, or the process was killed
                return None
            except OSError as error:
                self.problem = _cannot_copy(error)
                return None
        return 0 if is_sync else None

    def _apply(self, call: BlockedCall) -> None:
        self._find_opened()
        file = Path(f"/proc/{call.thread}/fd/{call.arguments[0] & DESCRIPTOR}")
        match call.name:
            case "fsync" | "fdatasync" | "sync_file_range":
                self._sync_for_server(file)
            case "sync" | "syncfs":
                self._sync_all()
                self._synced_s = steady_clock.now_s()
            case "msync":
                for path in _mapped_files(call):
                    with suppress(FileNotFoundError):  # an anonymous mapping, or not a file
                        self._sync_for_server(path)
            case "pwritev2":
                self._file(file).syncs_itself = True
            case "open" | "openat":
                path = _path(call)
                self._opened.append(path)
                if path.is_file() and _has_plain_writer(call.thread, path):
                    self._file(path).has_plain_writer = True
            case _:
                self._sync(_path(call))  # it is being renamed

    def _find_opened(self) -> None:
        """Find the files that did not exist yet when the node was about to open them."""
        for path in self._opened.copy():
            with suppress(FileNotFoundError):
                self._file(path).syncs_itself = True
                self._opened.remove(path)

    # -- files ---------------------------------------------------------------------------------------------------------

    def _sync(self, path: Path) -> None:
        found = path.stat()
        if stat.S_ISREG(found.st_mode):
            self._file(path, found).sync()

    def _sync_for_server(self, path: Path) -> None:
        self._sync(path)
        if path.is_file() and path.resolve().is_relative_to(self._folder.resolve()):
            self._file(path).is_synced_by_server = True
            self._synced_s = steady_clock.now_s()

    def _sync_all(self) -> None:
        for path in self._paths():
            with suppress(FileNotFoundError):  # just deleted
                self._sync(path)

    def _file(self, path: Path, found: os.stat_result | None = None) -> SyncedFile:
        found = found or path.stat()
        inode = found.st_dev, found.st_ino
        if inode not in self._files:
            for other, file in [*self._files.items()]:
                if file.is_deleted():
                    self._files.pop(other).close()
            self._files[inode] = SyncedFile(path)
        return self._files[inode]

    def _paths(self) -> Iterator[Path]:
        for folder, _, names in os.walk(self._folder):
            for path in (Path(folder, name) for name in names):
                if path.is_file() and not path.is_symlink():
                    yield path


def _cannot_copy(error: OSError) -> str:
    return f"the lab cannot copy a synced file: {error.strerror}"


def _allow_descriptors() -> None:
    allowed, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    if 0 <= allowed < DESCRIPTORS:  # "unlimited" is negative
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(DESCRIPTORS, most) if most > 0 else DESCRIPTORS, most))


def _path(call: BlockedCall) -> Path:
    """The path argument of a system call, which may be relative to a directory descriptor."""
    folder, address = (AT_WORKING_FOLDER, call.arguments[0]) if call.name in ("open", "rename") else call.arguments[:2]
    with Path(f"/proc/{call.thread}/mem").open("rb", buffering=0) as memory:
        memory.seek(address)
        name = os.fsdecode(memory.read(PATH_BYTES_MAX).partition(b"\0")[0])
    begin = "cwd" if folder & DESCRIPTOR == AT_WORKING_FOLDER else f"fd/{folder & DESCRIPTOR}"
    return Path(f"/proc/{call.thread}/{begin}").readlink() / name


def _has_plain_writer(thread: int, path: Path) -> bool:
    """Whether the process already has the file open for writing without O_DSYNC."""
    for descriptor in Path(f"/proc/{thread}/fd").iterdir():
        with suppress(FileNotFoundError):  # just closed
            if descriptor.samefile(path):
                fields = Path(f"/proc/{thread}/fdinfo/{descriptor.name}").read_text(encoding="ascii").split()
                flags = int(fields[fields.index("flags:") + 1], 8)
                if flags & (os.O_WRONLY | os.O_RDWR) and not flags & EACH_WRITE_SYNCS:
                    return True
    return False


def _mapped_files(call: BlockedCall) -> Iterator[Path]:
    """The files mapped in the memory range that is being synced."""
    begin, length = call.arguments[:2]
    for line in Path(f"/proc/{call.thread}/maps").read_text(encoding="utf-8", errors="surrogateescape").splitlines():
        span, _, _, _, _, *path = line.split(maxsplit=5)
        first, last = (int(address, 16) for address in span.split("-"))
        if path and first < begin + length and begin < last:
            yield Path(path[0])
