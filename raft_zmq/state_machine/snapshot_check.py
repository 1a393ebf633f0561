"""Check that a snapshot of a custom state machine restores to the state that it was taken from.

The snapshot is restored into a second instance, which is then compared with the first. That is slow, and needs a state
that does not change, so a node does it in a child process (node/check_process.py).
"""

import contextlib
import inspect
from collections.abc import Callable, Iterator
from typing import Final, NamedTuple

from xxhash import xxh3_128

from raft_zmq.state_machine.comparison import MISSING, Difference, attributes, first_difference
from raft_zmq.state_machine.errors import SnapshotError, describe
from raft_zmq.state_machine.interface import StateMachine
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.second_instance import InitialState, copies, set_attribute
from raft_zmq.state_machine.struct_machine import StructMachine

_LATE_HINT: Final = " (`snapshot` is a generator, so it may see later changes; copy the state, and return an iterator)"


class Problem(NamedTuple):
    """Why a snapshot must not be used."""

    reason: str
    field: str = ""


class NoMemoryError(Exception):
    """The check does not fit below the memory limit."""


Check = Callable[[list[bytes]], Problem | None]
RunCheck = Callable[[Iterator[bytes], Check], Iterator[bytes | Problem]]  # the chunks, and then any problem


def check_at_once(chunks: Iterator[bytes], check: Check) -> Iterator[bytes | Problem]:
    """Run the check in this thread, for simulations."""
    copied = [b"".join([chunk]) for chunk in chunks]  # the machine may reuse a buffer
    problem = check(copied)
    return iter([problem] if problem else copied)


class SnapshotCheck:
    """Takes checked snapshots of one machine. Create it while the machine has its initial state."""

    def __init__(self, machine: StateMachine, run: RunCheck, warn: Callable[[str], None]) -> None:
        self._machine = machine
        self._run = run
        self._warn = warn
        self._new_machine = InitialState(machine).new_machine
        self._name = type(machine).__name__
        self._initial_attributes = set(dir(machine))
        self._saves_fields = _uses(machine, StructMachine, "snapshot")
        self._constants = copies(machine, _unannotated(machine)) if self._saves_fields else {}

    def take(self) -> Iterator[bytes]:
        """Return the chunks of a snapshot. The iterator ends with SnapshotError if they restore to another state."""
        return self._without_problem(self._run(self._machine.snapshot(), self._problem))

    def _without_problem(self, items: Iterator[bytes | Problem]) -> Iterator[bytes]:
        try:
            for item in items:
                if isinstance(item, Problem):
                    raise SnapshotError(self._name, item.reason, item.field)
                yield item
        except NoMemoryError:  # without a snapshot, the log would fill the rest of the memory
            self._warn(
                f"This snapshot of {self._name} is not checked, because a second instance does not fit in memory. "
                "Raise the memory limit."
            )

    def _problem(self, chunks: list[bytes]) -> Problem | None:
        try:
            difference = self._difference(chunks)
        except MemoryError:
            raise
        except Exception as error:  # noqa: BLE001  # of a custom state machine
            return Problem(f"restoring it failed with {describe(error)}")

        if difference is None:
            return None
        subject = f"the field {difference.field}" if difference.field else "its state"
        is_late = inspect.isgeneratorfunction(self._machine.snapshot) and not difference.is_conversion
        return Problem(f"{subject} {difference.text}{_LATE_HINT if is_late else ''}", difference.field)

    def _difference(self, chunks: list[bytes]) -> Difference | None:
        if self._saves_fields:
            return first_difference(self._machine, self._restored(chunks)) or self._changed_constant()

        digest = _digest(self._machine)  # not of `chunks`, which a faulty `snapshot` takes from a later state
        restored = self._restored(chunks)
        difference = self._saved_difference(restored, is_same=digest == _digest(restored))
        return difference or self._stray_attribute(restored, digest)

    def _restored(self, chunks: list[bytes]) -> StateMachine:
        machine = self._new_machine()
        machine.restore(iter(chunks))
        return machine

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

    def _stray_attribute(self, restored: StateMachine, digest: int) -> Difference | None:
        """Find the attribute into which an earlier `restore` has put the data, if the machine now saves nothing."""
        for name in attributes(restored):
            is_stray = name not in self._initial_attributes and hasattr(self._machine, name)
            differs = is_stray and first_difference(getattr(self._machine, name), getattr(restored, name))
            if differs and digest == _digest(self._new_machine()):
                return Difference("is set by `restore`, but `snapshot` does not save it", field=name)
        return None


def needs_check(machine: StateMachine) -> bool:
    """Whether the machine has another `snapshot` or `restore` than the built-in store."""
    return not (_uses(machine, KeyValueStore, "snapshot") and _uses(machine, KeyValueStore, "restore"))


def _uses(machine: StateMachine, kind: type, name: str) -> bool:
    """Whether the machine's method is that of this class, by inheritance or from an instance that it wraps."""
    method = getattr(machine, name, None)
    return getattr(method, "__func__", None) is getattr(kind, name)


def _digest(machine: StateMachine) -> int:
    """A hash of the machine's snapshot."""
    digest = xxh3_128()
    for chunk in machine.snapshot():
        digest.update(chunk)
    return digest.intdigest()


def _snapshot_uses(machine: StateMachine, owner: object, name: str) -> bool:
    """Whether the snapshot fails or changes without this attribute of the machine, or of an object inside it."""
    before = _digest(machine)
    try:
        with _replaced(owner, name):
            without = _digest(machine)
    except MemoryError:
        raise
    except Exception:  # noqa: BLE001  # of a custom state machine
        return True
    return without != before and _digest(machine) == before  # a snapshot may contain the time, as gzip's header does


@contextlib.contextmanager
def _replaced(owner: object, name: str) -> Iterator[None]:
    value = getattr(owner, name, MISSING)
    set_attribute(owner, name, object())
    try:
        yield
    finally:
        if value is MISSING:
            object.__delattr__(owner, name)
        else:
            set_attribute(owner, name, value)


def _unannotated(machine: StateMachine) -> list[str]:
    """The class attributes that are neither fields nor a ClassVar. They may be state by mistake."""
    bases = [base for base in type(machine).__mro__ if base not in StructMachine.__mro__]
    annotated = {name for base in bases for name in inspect.get_annotations(base)}
    names = {name for base in bases for name, value in vars(base).items() if not hasattr(value, "__get__")}
    return sorted(name for name in names - annotated if not name.startswith("__"))
