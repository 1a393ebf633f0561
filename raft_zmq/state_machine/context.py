"""What a key-value store knows about the replica that is calling it.

A context variable also reaches a store that a custom state machine wraps, which the replica has no reference to.
"""

from contextvars import ContextVar
from typing import Final, Protocol


class ReplicaState(Protocol):
    protocol_version: int


CALLING_REPLICA: Final[ContextVar[ReplicaState | None]] = ContextVar("calling_replica", default=None)
