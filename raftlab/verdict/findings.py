"""Findings: what a run proves about a server, as data with a stable ID and its evidence.

`anomalies.py` derives findings from a history, and experiments add those that depend on faults or processes. Only
`finding_text.py` renders them. In JSON, the `id` field identifies the class. Times use the history's clock.

A finding never guesses a cause inside the server, because different bugs look alike from the outside. Tools compare
the IDs, so an ID must keep its meaning.
"""

import msgspec

from raftlab.base.history import Operation


class _Finding(msgspec.Struct, frozen=True, tag_field="id"):
    @property
    def id(self) -> str:
        """The stable ID, such as "lost-write"."""
        return str(self.__struct_config__.tag)


class LostWrite(_Finding, frozen=True, tag="lost-write"):
    """From `read` onward, the key lacks an acknowledged write, which is one of `writes`.

    For a counter, `writes` is empty, because the value does not show which increment is missing.
    """

    read: Operation
    writes: tuple[Operation, ...]


class DivergedReplicas(_Finding, frozen=True, tag="diverged-replicas"):
    """`reads`, the final reads of one key at several nodes, disagree long after the last write."""

    reads: tuple[Operation, ...]


class StaleRead(_Finding, frozen=True, tag="stale-read"):
    """`read` misses one of `writes`, which was acknowledged or returned by `earlier_read` before `read` started."""

    read: Operation
    writes: tuple[Operation, ...]
    earlier_read: Operation | None = None


class MisroutedResponse(_Finding, frozen=True, tag="misrouted-response"):
    """`read` returned the value that `write` stored under another key, or the server's response to a write."""

    read: Operation
    write: Operation


class UnwrittenValue(_Finding, frozen=True, tag="unwritten-value"):
    """`read` returned a value that no client had written to its key by then."""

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
    """`read` returned a value outside `low` to `high`, the possible sums of the increments that may precede it.

    `failed` are some increments that the server reported as failed, and that would move the bounds toward the value.
    """

    read: Operation
    low: int
    high: int
    failed: tuple[Operation, ...] = ()


class NotLinearizable(_Finding, frozen=True, tag="not-linearizable"):
    """The response to `operation` is the first that fits no order of the operations on its key.

    The earlier responses fit an order that ends with `value` (None: no key; UNSET: unknown), as `involved` shows.
    """

    operation: Operation
    involved: tuple[Operation, ...]
    value: str | msgspec.UnsetType | None = msgspec.UNSET


class WriteWithoutQuorum(_Finding, frozen=True, tag="write-without-quorum"):
    """`nodes` acknowledged `count` writes that started and finished while they could not reach a quorum."""

    nodes: tuple[str, ...]
    count: int
    first: Operation


class SplitBrain(_Finding, frozen=True, tag="split-brain"):
    """All of `nodes` acted as the primary after the last fault had ended."""

    nodes: tuple[str, ...]
    at_ns: int = 0


class NodeCrashed(_Finding, frozen=True, tag="node-crashed"):
    """The node exited without being stopped by the lab. A negative exit code is a signal number."""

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
    | DivergedReplicas
    | StaleRead
    | NotLinearizable
    | WriteWithoutQuorum
    | SplitBrain
    | NodeCrashed
    | NodeUnresponsive
    | WritesUnavailable
)
