"""Copy the code of a package, so that one run can change it without affecting any other."""

import sys
from types import CellType, FunctionType, ModuleType
from typing import Any


class PrivateCopy:
    """Copies of a package's modules, functions and classes, which refer to each other instead of to the originals.

    Structs and enums are shared, because they are the data that the copy exchanges with its callers.
    """

    def __init__(self, package: str) -> None:
        self._prefix = f"{package}."
        self._copies: dict[object, Any] = {}  # by original

    def of(self, original: Any) -> Any:
        """Return the copy, or the original if it is data or belongs to another package."""
        kind = type(original)
        if kind is property:
            return property(self.of(original.fget), self.of(original.fset))
        if kind is ModuleType and original.__name__.startswith(self._prefix):
            return self._copies.get(original) or self._module(original)
        if kind is FunctionType:
            return self._function(original)
        if kind is type and original.__module__.startswith(self._prefix):
            return self._copies.get(original) or self._class(original)
        return original

    def _module(self, original: ModuleType) -> ModuleType:
        copy = self._copies[original] = ModuleType(original.__name__)
        vars(copy).update({name: self.of(value) for name, value in vars(original).items()})
        return copy

    def _function(self, original: FunctionType) -> FunctionType:
        """A function from outside the package is copied too, because it may wrap one from inside."""
        home = original.__globals__["__name__"]
        names = vars(self.of(sys.modules[home])) if home.startswith(self._prefix) else original.__globals__
        cells = tuple(map(self._cell, original.__closure__ or ()))
        copy = FunctionType(original.__code__, names, None, original.__defaults__, cells)
        copy.__kwdefaults__ = original.__kwdefaults__
        return copy

    def _cell(self, original: CellType) -> CellType:
        content = original.cell_contents
        return CellType(self._function(content)) if isinstance(content, FunctionType) else original

    def _class(self, original: type) -> type:
        """A subclass that overrides each method with its copy."""
        copy = self._copies[original] = type(original.__name__, (original,), {})
        for name, value in vars(original).items():
            if isinstance(value, FunctionType | property):
                setattr(copy, name, self.of(value))
        return copy
