"""Give each server its own copy of the student's modules, so that servers share no global or class variable.

The grader gives each server a process, but a simulated experiment runs all of them in one.
"""

import sys
from pathlib import Path
from types import ModuleType
from typing import Any

from raft_zmq.core.interface import RaftCore

PACKAGE = "student_folder"  # so that the file can use `from .log import …`

ModuleSet = dict[str, ModuleType]


class _Imports:
    """Decides whose copies `import` finds."""

    def __init__(self) -> None:
        self._roots: list[Path] = []
        self._shared: set[str] = set()
        self._module_count = 0  # after the latest switch
        self.current: ModuleSet = {}

    def start_over(self, roots: list[Path]) -> None:
        """From now on, `import` makes new copies of the modules in these folders."""
        self.switch_to({})
        self._roots = roots
        self._shared = set(sys.modules) - {PACKAGE}

    def switch_to(self, modules: ModuleSet) -> None:
        """From now on, `import` finds these modules, and adds to them."""
        if modules is self.current:
            return

        if len(sys.modules) != self._module_count:  # searching at every switch would be slow
            self.current.update({name: module for name, module in sys.modules.items() if self._is_students(name)})
        for name in self.current:
            sys.modules.pop(name, None)

        sys.modules.update(modules)
        self.current = modules
        self._module_count = len(sys.modules)

    def _is_students(self, module: str) -> bool:
        """Whether this module is the student's, so that each server needs its own copy.

        Libraries stay imported, because some of them cannot be imported twice.
        """
        package = module.partition(".")[0]
        if package in self._shared:
            return False

        paths = (root / name for root in self._roots for name in (package, f"{package}.py"))
        return package == PACKAGE or any(map(Path.exists, paths))


IMPORTS = _Imports()  # one for the process, like sys.modules


class CoreWithModules:
    """A server that keeps the modules with which it started, because its methods may import them again."""

    def __init__(self, core: RaftCore) -> None:
        self._core = core
        self._modules = IMPORTS.current

    def __getattr__(self, name: str) -> Any:
        IMPORTS.switch_to(self._modules)
        return getattr(self._core, name)
