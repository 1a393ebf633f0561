"""Find a solution: the Go package that defines the lab's Make function."""

import os
import re
from collections.abc import Iterable, Iterator
from pathlib import Path

import msgspec

from raft_zmq.errors import SettingsError
from raftlab.base.texts import Text

MAKE = re.compile(rb"^func Make\([^)]*labrpc\.ClientEnd", re.MULTILINE)
SENDS_SNAPSHOT = re.compile(rb"^(?!\s*//).*\bSnapshotValid\b.*[:=]\s*true", re.MULTILINE)
MODULE = re.compile(r"^module\s+\"?([^\s\"]+)", re.MULTILINE)
DEPTH_MAX = 32  # of the package below the given folder; a solution that is not found would silently lose to a skeleton
# The course's tester is part of the package. A student may use these file names too, so check the contents.
TESTER_FILES = ("config.go", "test.go", "server.go", "proxy.go")
TESTER = re.compile(rb"\*testing\.T\b|^type (rfsrv|Rfproxy) struct", re.MULTILINE)


class Solution(msgspec.Struct, frozen=True):
    """A solution. `file` defines the Make function."""

    file: Path

    @property
    def folder(self) -> Path:
        return self.file.resolve().parent

    @property
    def go_mod(self) -> Path | None:
        """The nearest go.mod in the solution's folder or above it.

        None for the labs before 2021, and for a package that was submitted on its own.
        """
        return next(filter(Path.is_file, (above / "go.mod" for above in (self.folder, *self.folder.parents))), None)

    @property
    def has_snapshots(self) -> bool:
        """Whether any code sends a snapshot to the service."""
        return any(SENDS_SNAPSHOT.search(file.read_bytes()) for file in source_files(self.folder))

    def package_folder(self, import_path: str, importer: Path) -> Path | None:
        """The folder of an imported package, if it is part of the student's repository."""
        if import_path.startswith("."):
            return (importer / import_path).resolve()
        module = MODULE.search(read_go(self.go_mod)) if self.go_mod else None
        if self.go_mod and module and import_path.startswith(f"{module[1]}/"):
            return self.go_mod.parent / import_path.removeprefix(f"{module[1]}/")
        return None


def read_go(file: Path) -> str:
    """The text of a Go file. The compiler reports invalid UTF-8 with its line."""
    return file.read_text(encoding="utf-8-sig", errors="surrogateescape")


def source_files(folder: Path) -> list[Path]:
    """The Go files of a package, without tests and without the course's tester."""
    return [
        file
        for file in sorted(folder.glob("[!._]*.go"))
        if file.is_file()
        and not file.name.endswith("_test.go")
        and not (file.name in TESTER_FILES and TESTER.search(file.read_bytes()))
    ]


def find_solution(path: Path) -> Solution | None:
    """The solution in this folder or below it, or the one that this file is part of.

    Raises SettingsError if there are several.
    """
    if path.is_file():
        found = list(_solutions(path.parent, 0)) if path.suffix == ".go" and _is_library(path) else []
        found = [path] if path in found else found
    else:
        found = list(_solutions(path, DEPTH_MAX)) if path.is_dir() else []
    if len(found) > 1:
        raise several_solutions(path, found)
    return Solution(found[0]) if found else None


def several_solutions(path: Path, files: Iterable[Path]) -> SettingsError:
    names = ", ".join(map(str, files))
    return SettingsError(Text(t"{path} contains several MIT lab solutions: {names}. Specify one of them."))


def require_solution(path: Path) -> Solution:
    """Like `find_solution`, but raises SettingsError if there is none."""
    if solution := find_solution(path):
        return solution
    if not path.exists():
        raise SettingsError(f"Cannot read {path}: no such file or folder.")
    raise SettingsError(
        f"{path} contains no MIT lab solution: no Go file defines `func Make(peers []*labrpc.ClientEnd, …)`. "
        "Specify the folder that contains raft.go."
    )


def defines_make(file: Path) -> bool:
    """Whether this is the main file of a solution."""
    return file.suffix == ".go" and MAKE.search(file.read_bytes()) is not None


def _is_library(file: Path) -> bool:
    return re.search(rb"^package main\b", file.read_bytes(), re.MULTILINE) is None


def _solutions(top: Path, depth_max: int) -> Iterator[Path]:
    for name, folders, _ in os.walk(top):
        folder = Path(name)
        is_deepest = len(folder.relative_to(top).parts) == depth_max
        folders[:] = [] if is_deepest else sorted(each for each in folders if not each.startswith("."))
        found = [file for file in source_files(folder) if defines_make(file)]
        yield from found
        if found:
            folders.clear()  # copies in a subfolder, such as old/
