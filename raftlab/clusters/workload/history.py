"""The history file: one JSON line per operation, in order of completion.

Times are Unix times in nanoseconds.
"""

import fcntl
import io
import shutil
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import BinaryIO

import msgspec

from raft_zmq.client.client import Output
from raft_zmq.errors import NotDoneError, RaftLabError, RejectedError, SettingsError
from raft_zmq.waiting import wait
from raft_zmq.wire.invocations import Invocation, Result
from raftlab.base.history import begin, to_line
from raftlab.base.steady_clock import now_ns

FOLLOW_INTERVAL_S = 0.2
FOLLOW_START_S_MAX = 60.0  # for the writer to open the file; after that, it may take any time

HistoryOutput = str | int | bool | None


class OperationRecord(msgspec.Struct):
    """The result of one operation. It stays unknown after Ctrl-C."""

    result: Result = "unknown"
    output: HistoryOutput = None


class HistoryWriter:
    """Writes each record immediately, so that the history survives if the client is killed.

    A file lock indicates that the writer is still running. Without a path, records are discarded.
    """

    def __init__(self, path: Path | None, clock_ns: Callable[[], int] = now_ns) -> None:
        self._now_ns = clock_ns
        self._file: io.FileIO | None = None
        self._numbers: Counter[str] = Counter()  # of the last operation, by client
        if path is None:
            return
        try:
            self._file = path.open("w+b", buffering=0)  # on NFS, a shared lock needs a file that is open for reading
            fcntl.flock(self._file, fcntl.LOCK_SH)
        except OSError as error:
            raise SettingsError(f"--history: cannot write {path}: {error.strerror}. Choose another file.") from error

    def __enter__(self) -> HistoryWriter:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        if self._file is not None:
            self._file.close()

    @contextmanager
    def record(self, client: str, invocation: Invocation) -> Iterator[OperationRecord]:
        """Record the operation that the body executes. The body sets its output."""
        self._numbers[client] += 1
        begun = begin(client, self._numbers[client], invocation, self._now_ns())
        record = OperationRecord()
        try:
            yield record
            record.result = "ok"
        except RaftLabError as error:
            record.result = result_of(invocation, error)
            raise
        finally:
            if self._file is not None:
                ended_ns = None if record.result == "unknown" else self._now_ns()
                ended = msgspec.structs.replace(begun, return_=ended_ns, result=record.result, output=record.output)
                self._file.write(to_line(ended))


def follow(path: Path, output: BinaryIO) -> bool:
    """Wait until the writer exits, then print all lines. Returns False if the writer does not start in time.

    The second container of the client pod runs this.
    """
    if not wait(lambda: _has_started(path), FOLLOW_START_S_MAX, FOLLOW_INTERVAL_S):
        return False
    with path.open("rb") as file:
        fcntl.flock(file, fcntl.LOCK_EX)  # the kernel releases the lock of HistoryWriter when its process ends
        shutil.copyfileobj(file, output)
    return True


def _has_started(path: Path) -> bool:
    """Whether a writer holds its lock, or has written something. It creates the file a moment before it locks it."""
    try:
        with path.open("rb") as file:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return bool(file.read(1))
    except BlockingIOError:
        return True
    except FileNotFoundError:
        return False


def to_history(output: Output) -> HistoryOutput:
    """Convert an operation's output to the `output` field."""
    if isinstance(output, bytes):
        return output.decode("utf-8", "backslashreplace")
    assert isinstance(output, int | None), "histories contain no scans"
    return output


def result_of(invocation: Invocation, error: RaftLabError) -> Result:
    """The `result` field for an operation that failed with this error.

    "fail" means that no log can contain the write. An expired session is detected only when the entry is applied, so
    that error does not prove it.
    """
    rejected = isinstance(error, RejectedError) and error.kind != "session_expired"
    return "fail" if invocation.op != "get" and (rejected or isinstance(error, NotDoneError)) else "unknown"
