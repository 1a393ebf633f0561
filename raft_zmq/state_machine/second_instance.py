"""Create instances of a custom state machine that share no state with the running one, which `restore` would change."""

import contextlib
import copy
import inspect
import threading
from collections.abc import Callable, MutableMapping, MutableSequence, MutableSet
from functools import partial
from typing import Final

from raft_zmq.state_machine.comparison import attributes
from raft_zmq.state_machine.interface import StateMachine
from raft_zmq.state_machine.struct_machine import StructMachine

_CONTAINERS: Final = (MutableMapping, MutableSequence, MutableSet)
_LOCKS: Final = (type(threading.Lock()), type(threading.RLock()))


def factory_of(machine: StateMachine) -> Callable[[], StateMachine] | None:
    """Return a function that creates machines like this new one, or None if there is no way."""
    new = _constructor(machine)
    return partial(_with_attributes, new, _class_containers(machine)) if new else None


def _constructor(machine: StateMachine) -> Callable[[], StateMachine] | None:
    kind = type(machine)
    if inspect.signature(kind.__init__).parameters.keys() != {"self"}:  # only a copy has the same arguments
        with contextlib.suppress(Exception):
            return partial(_copy, _copy(machine))
    with contextlib.suppress(Exception):
        kind()
        return kind
    return None


def _copy(machine: StateMachine) -> StateMachine:
    values = [getattr(machine, name) for name in attributes(machine)]
    shared = {id(value): value for value in values if isinstance(value, _LOCKS)}  # a lock cannot be copied
    copied = copy.deepcopy(machine, shared)
    if set(attributes(copied)) != set(attributes(machine)):
        raise copy.Error("its `__getstate__` omits attributes")
    return copied


def _class_containers(machine: StateMachine) -> dict[str, object]:
    """Copies of the containers that all instances share, because one such as `seats = []` may be state."""
    if isinstance(machine, StructMachine) or not hasattr(machine, "__dict__"):  # its state is in fields or slots
        return {}
    copies: dict[str, object] = {}
    for name in set(dir(type(machine))).difference(attributes(machine)):
        value = inspect.getattr_static(machine, name)
        if isinstance(value, _CONTAINERS) and not name.startswith("__"):
            with contextlib.suppress(Exception):  # an item cannot be copied
                copies[name] = copy.deepcopy(value)
    return copies


def _with_attributes(new: Callable[[], StateMachine], values: dict[str, object]) -> StateMachine:
    machine = new()
    if values:
        vars(machine).update(copy.deepcopy(values))
    return machine
