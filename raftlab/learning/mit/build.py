"""Compile a solution together with one of the programs in go/.

The build uses a copy in a temporary module named `lab`, so that every layout of the course looks the same to these
programs. Edits to the copy preserve line numbers, and //line directives point to the originals in errors and stack
traces.
"""

import os
import re
import shutil
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Literal

from raft_zmq.errors import SettingsError
from raftlab.base.texts import Text
from raftlab.clusters.linux.process_group import run
from raftlab.learning.mit.solution import Solution, read_go, source_files

Program = Literal["server", "lessons"]

GO = Path(__file__).with_name("go")
COURSE = GO / "course"  # stand-ins for the course's own files
COURSE_PACKAGES = ("labrpc", "labgob", "raftapi", "tester1")
GO_MINOR_MIN = 27
LANGUAGE_MINOR_MIN = 21  # the last version of the language in which a loop shares its variables
BUILD_S_MAX = 300.0  # the first build also compiles Go's standard library

IMPORTS = re.compile(r'^import\s*(?:\((?://.*|[^)])*\)|[^"\n]*"[^"\n]+")', re.MULTILINE)
IMPORT_PATH = re.compile(r'//.*|/\*(?s:.*?)\*/|"([^"\n]+)"')  # a comment matches without the group
PACKAGE = re.compile(r"^package \w+", re.MULTILINE)
GO_VERSION = re.compile(r"^go 1\.(\d+).*", re.MULTILINE)
PERSISTER = re.compile(r"^type Persister struct \{", re.MULTILINE)
SAVE_METHOD = re.compile(r"^func \((\w+) \*Persister\) (?i:save|set|write|store)\w*\([^{]*\{", re.MULTILINE)
SLEEP = re.compile(r"\btime\.(?:Sleep|After)\(")


def build(solution: Solution, program: Program, output: Path, environment: Mapping[str, str] = os.environ) -> None:
    """Write the executable `output`. Raises SettingsError with the compiler's messages."""
    variables = {**environment, "GOWORK": "off", "GO111MODULE": "on", "CGO_ENABLED": "0"}
    with tempfile.TemporaryDirectory(prefix="raftlab-") as folder:
        _check_go(solution, folder)
        _Module(solution, Path(folder), simulated=program == "lessons").write()
        for package in ("labrpc", "peer", "simsync", program):
            shutil.copytree(GO / package, Path(folder, package), copy_function=shutil.copyfile)
        command = ["go", "build", "-mod=mod", "-trimpath", "-buildvcs=false", "-o", str(output.resolve())]
        said, code = run([*command, f"./{program}"], BUILD_S_MAX, cwd=folder, env=variables)
    if code is None:
        said = f"the compiler timed out after {BUILD_S_MAX:g} s."
    if code != 0:
        raise SettingsError(Text(t"Cannot build {solution.file}: {_with_original_paths(said, folder)}"))


def _with_original_paths(said: str, folder: str) -> str:
    """Rewrite Go's module-relative paths to the original files, and drop its package headers."""
    said = re.sub(r"^# .*\n", "", said, flags=re.MULTILINE)
    return re.sub(r"^\.\./[^:\n]+", lambda found: os.path.normpath(Path(folder, found[0])), said, flags=re.MULTILINE)


def _check_go(solution: Solution, folder: str) -> None:
    needed = f"Go 1.{GO_MINOR_MIN}"
    if shutil.which("go") is None:
        raise SettingsError(Text(t"Cannot build {solution.file}: `go` is not on PATH. Install {needed}."))
    version, _ = run(["go", "env", "GOVERSION"], BUILD_S_MAX, cwd=folder)
    found = re.search(r"go1\.(\d+)", version)
    if found and int(found[1]) < GO_MINOR_MIN:
        raise SettingsError(Text(t"Cannot build {solution.file} with {version}. Install {needed} or newer."))


class _Module:
    """The solution's package and the packages of its repository that it imports."""

    def __init__(self, solution: Solution, root: Path, *, simulated: bool) -> None:
        self._solution, self._root, self._simulated = solution, root, simulated
        self._names: dict[Path, str] = {}  # names of the copied packages, by original folder
        self._has_dependencies = self._has_persister = False

    def write(self) -> None:
        self._copy_package(self._solution.folder, "raft")
        if not self._has_persister:  # before 2025, it was part of the package
            package = PACKAGE.search(read_go(self._solution.file))
            self._copy_file(COURSE / "tester1" / "persister.go", "raft", package[0] if package else "")
        self._write_go_mod()

    def _write_go_mod(self) -> None:
        """Write the module's go.mod.

        Keep the solution's language version, which determines the scope of loop variables.
        """
        go_mod = self._solution.go_mod
        original = read_go(go_mod) if go_mod else ""
        found = GO_VERSION.search(original)
        since_2025 = (self._root / "raftapi").exists()
        minor = max(int(found[1]) if found else 22 * since_2025, LANGUAGE_MINOR_MIN)
        text = f"module lab\ngo 1.{minor}\n"
        if go_mod and self._has_dependencies:
            text += re.sub(r"^(module|go|toolchain)\s.*", "", original, flags=re.MULTILINE)
            if go_mod.with_name("go.sum").exists():
                shutil.copyfile(go_mod.with_name("go.sum"), self._root / "go.sum")
        (self._root / "go.mod").write_text(text, encoding="utf-8")

    def _copy_package(self, folder: Path, name: str) -> None:
        self._names[folder] = name
        for file in source_files(folder):
            self._copy_file(file, name)

    def _copy_file(self, file: Path, name: str, package_clause: str = "") -> None:
        text = IMPORTS.sub(lambda found: self._rewrite_imports(found[0], file.parent), read_go(file))
        if package_clause:
            text = PACKAGE.sub(package_clause, text, count=1)
        if self._simulated:
            # A real sleep takes longer than requested, and solutions rely on it: `time.Since(start) > timeout`.
            text = SLEEP.sub(r"\g<0>time.Microsecond + ", text)
        if PERSISTER.search(text):
            text = self._hook_persister(text, name)
        self._write(name, file.name, f"//line {file}:1\n{text}")

    def _hook_persister(self, text: str, name: str) -> str:
        self._has_persister = True
        package = PACKAGE.search(text)
        hook = PACKAGE.sub(package[0] if package else "", read_go(COURSE / "persister_hook.go"), count=1)
        self._write(name, "raftlab_persister_hook.go", hook)
        text = PERSISTER.sub(r"\g<0> raftlabSave func(state, snapshot []byte);", text)
        return SAVE_METHOD.sub(r"\g<0> defer \1.raftlabSaved();", text)

    def _write(self, package: str, name: str, text: str) -> None:
        (self._root / package).mkdir(parents=True, exist_ok=True)
        (self._root / package / name).write_text(text, encoding="utf-8", errors="surrogateescape")

    def _rewrite_imports(self, declaration: str, importer: Path) -> str:
        return IMPORT_PATH.sub(
            lambda found: f'"{self._provide(found[1], importer)}"' if found[1] else found[0], declaration
        )

    def _provide(self, import_path: str, importer: Path) -> str:
        """Copy the package unless it is in the standard library or a dependency. Returns its new import path."""
        if import_path == "sync" and self._simulated:
            return "lab/simsync"
        folder = self._solution.package_folder(import_path, importer)
        name = import_path.rpartition("/")[2]
        if name in COURSE_PACKAGES:
            self._provide_course_package(name, folder or self._solution.folder.with_name(name))
            return f"lab/{name}"
        if folder is None:
            self._has_dependencies |= "." in import_path.partition("/")[0]
            return import_path
        if not folder.is_dir():
            raise SettingsError(Text(t"Cannot build {self._solution.file}: the package {import_path} is missing."))
        if folder not in self._names:
            self._copy_package(folder, f"own/{len(self._names)}/{name}")
        return f"lab/{self._names[folder]}"

    def _provide_course_package(self, name: str, folder: Path) -> None:
        """Copy one of the course's packages into the module.

        Prefer the student's files, which may have additions. The network and the tester are always ours.
        """
        if name == "labrpc" or name in self._names.values():
            return
        if name != "tester1":
            self._copy_package(folder if source_files(folder) else COURSE / name, name)
            return
        self._names[folder] = name
        self._copy_file(COURSE / name / "annotations.go", name)
        own = folder / "persister.go"
        self._copy_file(own if own.is_file() else COURSE / name / own.name, name)
