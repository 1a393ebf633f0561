"""Create the state machine specified by the `state_machine` setting."""

import importlib
import importlib.util
import sys
from pathlib import Path
from types import ModuleType

from raft_zmq.errors import SettingsError
from raft_zmq.state_machine.interface import StateMachine
from raft_zmq.state_machine.kv import KeyValueStore

METHODS = ("apply", "query", "snapshot", "restore")


def new_machine(setting: str) -> StateMachine:
    """Create "FILE.py:CLASS" or "MODULE:CLASS", or the key-value store for "". Raises SettingsError."""
    if not setting:
        return KeyValueStore()
    place, _, name = setting.rpartition(":")
    if not place or not name.isidentifier():
        raise SettingsError(
            f"state_machine: expected FILE.py:CLASS or MODULE:CLASS, found {setting!r}. Example: counter.py:Counter"
        )
    try:
        module = _run_file(Path(place)) if place.endswith(".py") else importlib.import_module(place)
        machine: StateMachine = getattr(module, name)()
    except Exception as error:
        raise SettingsError(
            f"state_machine: cannot create {setting}: {type(error).__name__}: {error}. Check the name, and that the "
            "class takes no arguments."
        ) from error
    return checked(machine)


def checked(machine: StateMachine) -> StateMachine:
    """Raise SettingsError for a missing method, which would otherwise stop the node at its first snapshot."""
    if isinstance(machine, type):
        raise SettingsError(f"state_machine: expected an object, found a class. Write {machine.__name__}().")
    if missing := [name for name in METHODS if not callable(getattr(machine, name, None))]:
        raise SettingsError(
            f"state_machine: {type(machine).__name__} lacks {', '.join(missing)}. Define the methods "
            f"{', '.join(METHODS)}."
        )
    return machine


def absolute(setting: str) -> str:
    """Make the setting's path absolute, for a process with a different working directory."""
    place, _, name = setting.rpartition(":")
    return f"{Path(place).resolve()}:{name}" if place.endswith(".py") else setting


def _run_file(file: Path) -> ModuleType:
    """Import a file. Like a script, it can import modules in the same directory."""
    file = file.resolve()
    name = f"_state_machine_{file.stem}" if file.stem in {*sys.modules, *sys.stdlib_module_names} else file.stem
    spec = importlib.util.spec_from_file_location(name, file)
    assert spec is not None
    assert spec.loader is not None
    sys.path.append(str(file.parent))
    module = sys.modules[name] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module
