"""Create instances of a custom state machine in its initial state, into which a snapshot can be restored."""

import contextlib
import copy
import inspect
from collections.abc import MutableMapping, MutableSequence, MutableSet
from typing import Final

import msgspec

from raft_zmq.state_machine.comparison import attributes
from raft_zmq.state_machine.interface import StateMachine

_CONTAINERS: Final = (MutableMapping, MutableSequence, MutableSet)


class InitialState:
    """Remembers the attributes of a new machine."""

    def __init__(self, machine: StateMachine) -> None:
        self._machine = machine
        self._names = attributes(machine)
        self._values = copies(machine, self._names)
        self._class_values = copies(machine, _class_containers(machine))

    def new_machine(self) -> StateMachine:
        constructed = self._constructed()
        machine = self._copied() if constructed is None else constructed
        for name, value in copy.deepcopy(self._class_values, {id(self._machine): machine}).items():
            set_attribute(machine, name, value)
        return machine

    def _constructed(self) -> StateMachine | None:
        kind = type(self._machine)
        if inspect.signature(kind.__init__).parameters.keys() == {"self"}:  # only a copy has the same arguments
            with contextlib.suppress(Exception):  # it may work only once, as if it registers a metric
                return kind()
        return None

    def _copied(self) -> StateMachine:
        """Shares what cannot be copied, such as a lock or a connection, with the running machine."""
        running = self._machine
        machine = copy.copy(running) if isinstance(running, msgspec.Struct) else type(running).__new__(type(running))
        shared = {name: getattr(running, name, None) for name in self._names}
        for name, value in (shared | copy.deepcopy(self._values, {id(running): machine})).items():
            set_attribute(machine, name, value)
        return machine


def copies(machine: StateMachine, names: list[str]) -> dict[str, object]:
    """Deep copies of those attributes that can be copied. References to the machine itself are kept."""
    values = {}
    for name in names:
        with contextlib.suppress(Exception):  # such as a lock or a decoder
            copy.deepcopy(value := getattr(machine, name), {id(machine): machine})
            values[name] = value
    return copy.deepcopy(values, {id(machine): machine})  # at once, because they may refer to each other


def set_attribute(owner: object, name: str, value: object) -> None:
    """Set an attribute, even of a frozen object."""
    if isinstance(owner, msgspec.Struct):
        msgspec.structs.force_setattr(owner, name, value)
    else:
        object.__setattr__(owner, name, value)


def _class_containers(machine: StateMachine) -> list[str]:
    """The names of the containers that all instances share, because one such as `seats = []` may be state."""
    if isinstance(machine, msgspec.Struct) or not hasattr(machine, "__dict__"):  # its state is in fields or slots
        return []
    names = [name for name in set(dir(type(machine))).difference(attributes(machine)) if not name.startswith("__")]
    return [name for name in names if isinstance(inspect.getattr_static(machine, name), _CONTAINERS)]
