"""Support importing modules, and names that have moved out of them, by their old names, with one warning each."""

import os
import sys
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from functools import partial
from importlib import import_module
from importlib.machinery import ModuleSpec
from importlib.util import spec_from_loader
from types import CodeType, ModuleType
from typing import Any

from raft_zmq.old_names import find, warn

# Each of this project's packages adds its own entries through `install`.
MOVED: dict[str, str] = {}
MOVED_MODULES: dict[str, str] = {}
_with_old_names: set[str] = set()
_roots: set[str] = set()


def new_name(old: str) -> str:
    """Return a module's current name, or "" if it has not moved."""
    package, rest = old, ""
    while package:
        if package in MOVED_MODULES:
            moved = MOVED_MODULES[package] + rest
            return new_name(moved) or moved  # a module of a renamed package may have moved again
        package, dot, name = package.rpartition(".")
        rest = dot + name + rest
    return ""


def _module_with_old_names(spec: ModuleSpec) -> ModuleType:
    """Create an empty module whose `__getattr__` finds the names that have moved out of it.

    A `__getattr__` in the module's source would do the same, but mypy would then accept any name in it.
    """
    module = ModuleType(spec.name)
    vars(module)["__getattr__"] = partial(_missing_name, module)
    return module


def _missing_name(module: ModuleType, name: str) -> Any:
    """Look up a name that has moved out of the module, or return an `__all__` that includes the moved names.

    Without `__all__`, `from module import *` would import only the names that the module still defines.
    """
    if name != "__all__":
        return find(module.__name__, name, MOVED)
    moved = [old.rpartition(".")[2] for old in MOVED if old.rpartition(".")[0] == module.__name__]
    return [public for public in (*vars(module), *moved) if not public.startswith("_")]


class OldModules:
    """A loader that aliases an old name to the same module object, so that both share the same classes.

    Python needs only these methods, and their abstract base classes are slow to import.
    """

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

    def get_code(self, old: str) -> CodeType:
        """The program that `python -m` runs for an old name."""
        new = new_name(old)
        warn(f"{old.removesuffix('.__main__')} is deprecated. Use {new}.")
        return compile(f"import runpy; runpy.run_module({new!r}, run_name='__main__', alter_sys=True)", old, "exec")


def _find_spec(
    find_file: Callable[..., ModuleSpec | None], fullname: str, target: ModuleType | None = None
) -> ModuleSpec | None:
    if new_name(fullname):
        return spec_from_loader(fullname, OldModules())  # type: ignore[arg-type]  # no base class
    spec = find_file(fullname, target)
    if spec and fullname in _with_old_names:
        vars(spec.loader)["create_module"] = _module_with_old_names
    return spec


def _path_hook(directory: str) -> Any:
    """Return Python's usual finder for one of this project's directories, extended by the old names."""
    if any(f"{directory}{os.sep}".startswith(root) for root in _roots):
        for hook in sys.path_hooks[sys.path_hooks.index(_path_hook) + 1 :]:
            with suppress(ImportError):
                finder = hook(directory)
                vars(finder)["find_spec"] = partial(_find_spec, finder.find_spec)
                return finder
    raise ImportError(path=directory)


def install(directories: Iterable[str], moved: Mapping[str, str], moved_modules: Mapping[str, str]) -> None:
    """Support old names below a package's `__path__`.

    Python calls a path hook once per directory, so this code never sees the modules of other packages.
    """
    MOVED.update(moved)
    MOVED_MODULES.update(moved_modules)
    _with_old_names.update(name.rpartition(".")[0] for name in moved)

    if _path_hook not in sys.path_hooks:
        sys.path_hooks.insert(0, _path_hook)
    for directory in directories:
        _roots.add(directory + os.sep)
        sys.path_importer_cache.pop(directory, None)
