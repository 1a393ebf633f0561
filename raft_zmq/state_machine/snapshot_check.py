"""Check that a snapshot of a custom state machine restores to the state that it was taken from.

The snapshot is restored into a second instance, which is then compared with the first. All this happens between two
calls of `apply`, because the comparison needs a state that does not change, and the instances share their class.
"""

import contextlib
import copy
import inspect
from collections.abc import Callable, Iterator

import msgspec

from raft_zmq.state_machine.comparison import MISSING, Difference, attributes, first_difference
from raft_zmq.state_machine.errors import SnapshotError, describe
from raft_zmq.state_machine.interface import StateMachine
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.second_instance import factory_of
from raft_zmq.state_machine.struct_machine import StructMachine


class SnapshotCheck:
    """Takes checked snapshots of one machine. Create it while the machine has its initial state."""

    def __init__(self, machine: StateMachine, new_machine: Callable[[], StateMachine]) -> None:
        self._machine = machine
        self._new_machine = new_machine
        self._name = type(machine).__name__
        self._initial_attributes = set(dir(machine))
        self._saves_fields = _uses(machine, StructMachine, "snapshot")
        self._constants = _constants(machine) if self._saves_fields else {}

    def take(self) -> Iterator[bytes]:
        """Return the chunks of a snapshot. Raises SnapshotError if they would restore to another state."""
        chunks = _chunks(self._machine)
        restored = self._new_machine()
        try:
            restored.restore(iter(chunks))
            chunks_again = _chunks(restored)
        except Exception as error:
            raise SnapshotError(self._name, f"restoring it failed with {describe(error)}") from error

        if self._saves_fields:
            difference = first_difference(self._machine, restored) or self._changed_constant()
        else:
            difference = self._saved_difference(restored, is_same=chunks == chunks_again)
            difference = difference or self._stray_attribute(restored, chunks)
        if difference:
            subject = f"the field {difference.field}" if difference.field else "its state"
            raise SnapshotError(self._name, f"{subject} {difference.text}", difference.field)
        return iter(chunks)

    def _changed_constant(self) -> Difference | None:
        for name, value in self._constants.items():
            if first_difference(value, getattr(self._machine, name)):
                return Difference("is not saved, because it has no annotation (use ClassVar for a cache)", field=name)
        return None

    def _saved_difference(self, restored: StateMachine, *, is_same: bool) -> Difference | None:
        """Compare the attributes that the machine's own `snapshot` uses. Any other one may be a cache.

        If both instances write the same snapshot, they have the same values, even if a tree has another shape. Only a
        conversion can then be hidden, such as from a tuple to a list.
        """
        known: dict[tuple[type, str], bool] = {}

        def is_saved(owner: object, name: str) -> bool:
            if (key := (type(owner), name)) not in known:
                known[key] = _snapshot_uses(restored, owner, name)
            return known[key]

        return first_difference(self._machine, restored, is_saved, only_conversions=is_same)

    def _stray_attribute(self, restored: StateMachine, chunks: list[bytes]) -> Difference | None:
        """Find the attribute into which an earlier `restore` has put the data, if the machine now saves nothing."""
        for name in attributes(restored):
            is_stray = name not in self._initial_attributes and hasattr(self._machine, name)
            differs = is_stray and first_difference(getattr(self._machine, name), getattr(restored, name))
            if differs and chunks == _chunks(self._new_machine()):
                return Difference("is set by `restore`, but `snapshot` does not save it", field=name)
        return None


def check_for(machine: StateMachine) -> SnapshotCheck | None:
    """Return the check for a new machine. The snapshots of the built-in store need none."""
    if _uses(machine, KeyValueStore, "snapshot") and _uses(machine, KeyValueStore, "restore"):
        return None
    factory = factory_of(machine)
    return SnapshotCheck(machine, factory) if factory else None


def _uses(machine: StateMachine, kind: type, name: str) -> bool:
    """Whether the machine's method is that of this class, by inheritance or from an instance that it wraps."""
    method = getattr(machine, name, None)
    return getattr(method, "__func__", None) is getattr(kind, name)


def _chunks(machine: StateMachine) -> list[bytes]:
    return [b"".join([chunk]) for chunk in machine.snapshot()]  # copies a buffer, which the machine may reuse


def _snapshot_uses(machine: StateMachine, owner: object, name: str) -> bool:
    """Whether the snapshot fails or changes without this attribute of the machine, or of an object inside it."""
    before = _chunks(machine)
    try:
        with _replaced(owner, name):
            without = _chunks(machine)
    except Exception:  # noqa: BLE001  # of a custom state machine
        return True
    return without != before and _chunks(machine) == before  # a snapshot may contain the time, as gzip's header does


@contextlib.contextmanager
def _replaced(owner: object, name: str) -> Iterator[None]:
    value = getattr(owner, name, MISSING)
    _set(owner, name, object())
    try:
        yield
    finally:
        if value is MISSING:
            object.__delattr__(owner, name)
        else:
            _set(owner, name, value)


def _set(owner: object, name: str, value: object) -> None:
    """Set an attribute, even of a frozen object."""
    if isinstance(owner, msgspec.Struct):
        msgspec.structs.force_setattr(owner, name, value)
    else:
        object.__setattr__(owner, name, value)


def _constants(machine: StateMachine) -> dict[str, object]:
    """Copies of the class attributes that are neither fields nor a ClassVar. They may be state by mistake."""
    bases = [base for base in type(machine).__mro__ if base not in StructMachine.__mro__]
    annotated = {name for base in bases for name in inspect.get_annotations(base)}
    names = {name for base in bases for name, value in vars(base).items() if not hasattr(value, "__get__")}

    copies = {}
    for name in sorted(name for name in names - annotated if not name.startswith("__")):
        with contextlib.suppress(Exception):  # a lock or a decoder cannot be copied, and is not state
            copies[name] = copy.deepcopy(getattr(machine, name))
    return copies
