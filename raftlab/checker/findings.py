"""Findings: what a run proves about a server, as data with a stable ID and its evidence.

`anomalies.py` derives them from a history, and experiments add those that need the faults or the processes. They are
rendered only in `finding_text.py`. In JSON, the field `id` names the class. Times are on the clock of the history.
"""

import msgspec

from raftlab.history import Operation


class _Finding(msgspec.Struct, frozen=True, tag_field="id"):
    @property
    def id(self) -> str:
        """The stable ID, such as "lost-write"."""
        return str(self.__struct_config__.tag)


class LostWrite(_Finding, frozen=True, tag="lost-write"):
    """From `read` on, the key lacks an acknowledged write: the only one of `writes`, or one of several.

    Of a counter, `writes` is empty: its value does not show which increment is missing.
    """

    read: Operation
    writes: tuple[Operation, ...]


class StaleRead(_Finding, frozen=True, tag="stale-read"):
    """`read` misses one of `writes`, which had been acknowledged, or returned by `earlier_read`, before it began."""

    read: Operation
    writes: tuple[Operation, ...]
    earlier_read: Operation | None = None


class MisroutedResponse(_Finding, frozen=True, tag="misrouted-response"):
    """`read` returned the value that `write` stored under another key, or the server's response to a write."""

    read: Operation
    write: Operation


class UnwrittenValue(_Finding, frozen=True, tag="unwritten-value"):
    """`read` returned a value that no client wrote to its key."""

    read: Operation


class AbortedRead(_Finding, frozen=True, tag="aborted-read"):
    """`read` returned the value of `write`, which the server reported as failed."""

    read: Operation
    write: Operation


class DuplicateWrite(_Finding, frozen=True, tag="duplicate-write"):
    """`read` contains the value of `write`, an append, more often than clients sent it."""

    read: Operation
    write: Operation


class CounterOutOfRange(_Finding, frozen=True, tag="counter-out-of-range"):
    """The increments that may precede `read` add up to between `low` and `high`, and it returned something else."""

    read: Operation
    low: int
    high: int


class NotLinearizable(_Finding, frozen=True, tag="not-linearizable"):
    """The response to `operation` is the first that fits no order of the operations on its key.

    The earlier ones fit an order that ends with `value` (None: no key; UNSET: unknown), as `involved` show.
    """

    operation: Operation
    involved: tuple[Operation, ...]
    value: str | msgspec.UnsetType | None = msgspec.UNSET


class WriteWithoutQuorum(_Finding, frozen=True, tag="write-without-quorum"):
    """`nodes` acknowledged `count` writes that began and ended while a fault separated them from every quorum."""

    nodes: tuple[str, ...]
    count: int
    first: Operation


class SplitBrain(_Finding, frozen=True, tag="split-brain"):
    """All of `nodes` acted as the primary after the last fault had ended."""

    nodes: tuple[str, ...]
    at_ns: int = 0


class NodeCrashed(_Finding, frozen=True, tag="node-crashed"):
    """The node exited although the lab had not stopped it. A negative code is a signal. `output` is what it printed."""

    node: str
    exit_code: int
    output: tuple[str, ...] = ()
    at_ns: int = 0


class NodeUnresponsive(_Finding, frozen=True, tag="node-unresponsive"):
    """`nodes` were running, but gave no valid response for `waited_s` after the last fault."""

    nodes: tuple[str, ...]
    waited_s: float
    at_ns: int = 0


class WritesUnavailable(_Finding, frozen=True, tag="writes-unavailable"):
    """No node acknowledged a write for `waited_s` after the last fault."""

    waited_s: float
    at_ns: int = 0


WrongValue = MisroutedResponse | UnwrittenValue | AbortedRead | DuplicateWrite | CounterOutOfRange
Finding = (
    WrongValue
    | LostWrite
    | StaleRead
    | NotLinearizable
    | WriteWithoutQuorum
    | SplitBrain
    | NodeCrashed
    | NodeUnresponsive
    | WritesUnavailable
)
