"""Errors of a state machine.

A node that cannot apply a committed entry stops, because skipping it would corrupt its state.
"""

import traceback

from raft_zmq.errors import StorageError
from raft_zmq.wire.commands import EXCEPTION_MARK

QUOTED_CHARACTERS_MAX = 200


class UnknownEntryError(StorageError):
    """A newer version or another state machine wrote the entry."""

    exit_code = 2

    def __init__(self, index: int, found: str) -> None:
        super().__init__(
            f"Cannot apply entry {index}: it contains {found[:QUOTED_CHARACTERS_MAX]}. The data is intact. Start the "
            "node with the version of raft-zmq and the state_machine setting that wrote the entry."
        )


class ApplyError(StorageError):
    """A custom state machine raised an exception."""


class SnapshotError(StorageError):
    """A snapshot of a custom state machine could not be restored. The node continues without it."""

    def __init__(self, machine: str, reason: object, field: str = "") -> None:
        self.field = field  # "" if it is not known
        self.problem = f"Cannot take a restorable snapshot of {machine}: {str(reason).rstrip('.')}."
        super().__init__(
            f"{self.problem} The log is kept and keeps growing. Fix the state machine, and restart the nodes."
        )


def apply_error(machine: object, index: int, operation: bytes, error: Exception) -> ApplyError:
    quoted = repr(operation[:QUOTED_CHARACTERS_MAX])
    if len(operation) > QUOTED_CHARACTERS_MAX:
        quoted += "…"

    place = traceback.extract_tb(error.__traceback__)[-1]
    return ApplyError(
        f"{type(machine).__name__}.apply failed at entry {index}, operation {quoted}: {describe(error)} "
        f"({place.filename}, line {place.lineno}). The data is intact. Fix `apply`, or set on_apply_error=continue to "
        "report the exception to the client instead. Then restart all nodes."
    )


def exception_outcome(error: Exception) -> bytes:
    return EXCEPTION_MARK + describe(error).encode(errors="replace")


def describe(error: Exception) -> str:
    return f"{type(error).__name__}: {error}"[:QUOTED_CHARACTERS_MAX]
