"""Support importing modules, and names that have moved out of them, by their old names, with one warning each."""

import sys
from collections.abc import Sequence
from functools import partial
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder
from importlib.util import spec_from_loader
from types import ModuleType

from raft_zmq.old_names import MOVED, MOVED_MODULES, find, warn

WITH_OLD_NAMES = frozenset(name.rpartition(".")[0] for name in MOVED)


def new_name(old: str) -> str:
    """Return a module's current name, or "" if it has not moved."""
    package, rest = old, ""
    while package:
        if package in MOVED_MODULES:
            return MOVED_MODULES[package] + rest
        package, dot, name = package.rpartition(".")
        rest = dot + name + rest
    return ""


def _module_with_old_names(spec: ModuleSpec) -> ModuleType:
    """A `__getattr__` in the module's source would do the same, but mypy would then accept any name in it."""
    module = ModuleType(spec.name)
    vars(module)["__getattr__"] = partial(find, spec.name)
    return module


class OldModules:
    """An import hook that aliases an old name to the same module object, so that both share the same classes.

    Python needs only these methods, and their abstract base classes are slow to import.
    """

    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Called before Python searches a package's directories."""
        if fullname in WITH_OLD_NAMES and (spec := PathFinder.find_spec(fullname, path, target)):
            vars(spec.loader)["create_module"] = _module_with_old_names
            return spec
        return spec_from_loader(fullname, self) if new_name(fullname) else None  # type: ignore[arg-type]  # no base class

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        new = new_name(spec.name)
        module = import_module(new)
        warn(f"{spec.name} is deprecated. Use {new}.")
        spec.loader_state = module.__spec__
        return module

    def exec_module(self, module: ModuleType) -> None:
        """Restore the module's own spec, which the import system has just replaced."""
        assert module.__spec__
        module.__spec__ = module.__spec__.loader_state


def install() -> None:
    sys.meta_path.insert(0, OldModules())
