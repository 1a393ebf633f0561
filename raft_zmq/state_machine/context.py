"""The replica state that is visible to the key-value store it is calling.

A context variable also reaches a store that a custom state machine wraps, which the replica has no reference to.
"""

from contextvars import ContextVar
from typing import Final, Protocol

from raft_zmq.state_machine.history import History
from raft_zmq.state_machine.locks import Locks


class ReplicaState(Protocol):
    """The parts of a `Replica` that the store uses."""

    protocol_version: int
    history: History
    locks: Locks


CALLING_REPLICA: Final[ContextVar[ReplicaState | None]] = ContextVar("calling_replica", default=None)
