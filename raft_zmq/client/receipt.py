"""The revision of a write whose result is something else, such as whether a key existed."""

from contextlib import AbstractContextManager
from contextvars import ContextVar
from typing import Final, Self

from raft_zmq.errors import RejectedError
from raft_zmq.wire.client_messages import not_upgraded


class Receipt(AbstractContextManager["Receipt"]):
    """Records the revision of the key-value writes in a `with` block, whichever client sends them.

    It sees the writes of the current thread, or of the current task and those that the block starts.
    """

    def __init__(self) -> None:
        self._revision: int | None = 0  # None if a write had none
        self._is_open = False

    def __enter__(self) -> Self:
        self._is_open = True
        self._reset = _RECEIPTS.set((*_RECEIPTS.get(), self))
        return self

    def __exit__(self, *_: object) -> None:
        self._is_open = False  # for tasks that outlive the block
        _RECEIPTS.reset(self._reset)

    @property
    def revision(self) -> int:
        """The revision of the newest write that has returned, even if it changed nothing; 0 if none has."""
        if self._revision is None:
            raise RejectedError("not_upgraded", not_upgraded("A write's revision"))
        return self._revision

    def _add(self, revision: int | None) -> None:
        if self._is_open and self._revision is not None:
            self._revision = None if revision is None else max(revision, self._revision)


def record(revision: int | None) -> None:
    """Add a write's revision to the receipts of the calling context."""
    for receipt in _RECEIPTS.get():
        receipt._add(revision)  # noqa: SLF001  # of this module's own class


_RECEIPTS: Final[ContextVar[tuple[Receipt, ...]]] = ContextVar("receipts", default=())
