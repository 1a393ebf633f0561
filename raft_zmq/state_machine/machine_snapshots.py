"""Take and restore the snapshots of a state machine, without ever running a second instance of it.

A `StructMachine` checks its own fields, so it can only lose state that is outside of them. Any other class is trusted,
unless its `restore` has no effect.
"""

import contextlib
import copy
import inspect
from annotationlib import Format, get_annotations
from collections import Counter, deque
from collections.abc import Callable, Iterable, Iterator
from itertools import chain
from typing import Final

from raft_zmq.errors import StorageError
from raft_zmq.state_machine.comparison import columns, difference, own_attributes
from raft_zmq.state_machine.errors import SnapshotError
from raft_zmq.state_machine.interface import StateMachine
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.struct_machine import StructMachine

SAMPLE_BYTES: Final = 256 << 10  # of a snapshot, to tell it from that of the initial state
TIMESTAMP_S: Final = 2.0  # the resolution of a ZIP file; that of gzip and tar is 1 s


class MachineSnapshots:
    """The snapshots of one machine. Create it while the machine has its initial state."""

    def __init__(self, machine: StateMachine, sleep: Callable[[float], None]) -> None:
        self.machine = machine
        self._sleep = sleep
        self.name = type(machine).__name__
        self._constants = {name: _copy(getattr(machine, name)) for name in self._unsaved_names()}
        self.has_own_restore = not any(_uses(machine, kind, "restore") for kind in (StructMachine, KeyValueStore))
        self._initial = self._current_sample() if self.has_own_restore else None

    def take(self) -> Iterator[bytes]:
        """Return the current state as chunks, for any thread. Both steps may raise whatever the machine raises."""
        for name in self._unsaved_names():
            if name not in self._constants or _has_changed(self._constants[name], getattr(self.machine, name)):
                reason = f"the field {name} is not saved, because it has no annotation (use ClassVar for a cache)"
                raise SnapshotError(self.name, reason, name)

        chunks = self.machine.snapshot()
        if inspect.isgeneratorfunction(self.machine.snapshot):  # it has not even begun, so it would see later changes
            return iter(copies(chunks))
        return chunks

    def restore(self, chunks: Iterator[bytes]) -> None:
        """Replace the machine's state. Raises StorageError if that loses all data."""
        if self._initial is None:
            self.machine.restore(chunks)
            return

        head = _head(chunks)
        self.machine.restore(chain(head, chunks))
        if _sample(head) != self._initial and self._stays_initial():
            raise StorageError(
                f"{self.name}.restore left the machine in its initial state, although the snapshot differs from it. "
                "The snapshot is intact, so fix `restore`. If the snapshot is of the initial state in an older "
                "encoding, start the class that wrote it, change its state, and run `raftctl snapshot`."
            )

    def _stays_initial(self) -> bool:
        """Whether the machine writes its initial snapshot, now and later. One with the time in it proves nothing."""
        if self._current_sample() != self._initial:
            return False
        self._sleep(TIMESTAMP_S)
        return self._current_sample() == self._initial

    def _current_sample(self) -> Counter[int] | None:
        with contextlib.suppress(Exception):  # a custom `snapshot` may work only once it has data
            chunks = iter(self.machine.snapshot())
            head = _head(chunks)
            deque(chunks, maxlen=0)  # a thread may be waiting to produce them
            return _sample(head)
        return None

    def _unsaved_names(self) -> list[str]:
        """The attributes of a `StructMachine` that are neither fields nor a ClassVar. They may be state by mistake."""
        kind = type(self.machine)
        if not issubclass(kind, StructMachine) or not _uses(self.machine, StructMachine, "snapshot"):
            return []
        bases = [base for base in kind.__mro__ if base not in StructMachine.__mro__]
        shared = {name for base in bases for name, value in vars(base).items() if not hasattr(value, "__get__")}
        hints = (hint for base in bases for hint in get_annotations(base, format=Format.STRING).items())
        caches = {name for name, annotation in hints if "ClassVar" in annotation}
        names = shared.union(own_attributes(kind, [self.machine])).difference(caches, kind.__struct_fields__)
        return sorted(name for name in names if not name.startswith("__"))


def copies(chunks: Iterable[bytes]) -> list[bytes]:
    return [b"".join([chunk]) for chunk in chunks]  # the machine may reuse a buffer


def _uses(machine: StateMachine, kind: type, name: str) -> bool:
    """Whether the machine's method is that of this class, by inheritance or from an instance that it wraps."""
    return getattr(getattr(machine, name, None), "__func__", None) is getattr(kind, name)


def _copy(value: object) -> object:
    with contextlib.suppress(Exception):  # such as a lock or a decoder
        return copy.deepcopy(value)
    return value


def _has_changed(initial: object, value: object) -> bool:
    """Whether an attribute differs from its copy. Its own `==` may ignore a cache, as that of a path does."""
    return initial is not value and bool(difference(columns(initial), columns(value))) and initial != value


def _head(chunks: Iterator[bytes]) -> list[bytes]:
    """Take chunks until there are SAMPLE_BYTES."""
    head, size_bytes = [], 0
    for chunk in chunks:
        head += copies([chunk])
        size_bytes += len(chunk)
        if size_bytes >= SAMPLE_BYTES:
            break
    return head


def _sample(head: list[bytes]) -> Counter[int]:
    """Count the first bytes of a snapshot. Their order says nothing, because each process orders a set differently."""
    return Counter(b"".join(head)[:SAMPLE_BYTES])
