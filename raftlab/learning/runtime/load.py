"""Load a student's Raft from its file."""

import contextlib
import inspect
import os
import shlex
import sys
import tokenize
import traceback
from collections.abc import Iterator
from functools import partial
from importlib.machinery import SourceFileLoader
from importlib.util import module_from_spec, spec_from_loader
from pathlib import Path
from types import CodeType, ModuleType, TracebackType
from typing import Any

from raft_zmq.core.interface import RaftFactory
from raft_zmq.errors import SettingsError
from raft_zmq.text_file import read_text
from raftlab.base.texts import Text, said
from raftlab.learning.runtime.adapter import NewRaft
from raftlab.learning.runtime.bootstrap import factory
from raftlab.learning.runtime.guest import readable
from raftlab.learning.runtime.languages import LANGUAGES, built
from raftlab.learning.runtime.module_sets import IMPORTS, PACKAGE, CoreWithModules, ModuleSet
from raftlab.learning.runtime.processes import ProgramHost
from raftlab.learning.runtime.program import ProgramError
from raftlab.learning.runtime.sources import import_roots
from raftlab.learning.runtime.watch import student_lines

MODULE = f"{PACKAGE}.raft"  # not the file's name, which could be random.py


def load_factory(file: Path) -> RaftFactory:
    """Load the file's Raft for real or simulated nodes. Raises SettingsError.

    An exception in the class crashes the node, and the last line of the node's log points to the offending line.
    """
    sys.excepthook = partial(_report, file)
    if file.suffix.lower() != ".py":
        return factory(load(file))  # a program has its own processes

    unused = [_load_copy(file)]  # an unusable file is reported before any server starts

    def start(*arguments: Any) -> CoreWithModules:
        """Start a server with its own copy of the student's modules.

        The first server uses the copy that is already loaded. A real node thus needs no second copy, which would unload
        a state machine from the same folder.
        """
        new_raft, modules = unused.pop() if unused else _load_copy(file)
        IMPORTS.switch_to(modules)
        return CoreWithModules(factory(new_raft)(*arguments))

    return start


def _load_copy(file: Path) -> tuple[NewRaft, ModuleSet]:
    IMPORTS.start_over(import_roots(file.resolve()) if file.is_file() else [])
    return load(file), IMPORTS.current


def _report(file: Path, _kind: type[BaseException], error: BaseException, _trace: TracebackType | None) -> None:
    traceback.print_exception(error)
    print(describe(error, file), file=sys.stderr)


def load(file: Path) -> NewRaft:
    """Return the class in the student's file, or a proxy class for a program. Raises SettingsError."""
    program = built(file)
    return (
        ProgramHost(program, is_class=False, free=True).program
        if is_program(program)
        else import_class(file, "on_message")
    )


def is_program(file: Path) -> bool:
    """Whether the file is an executable rather than a Python module."""
    return file.suffix.lower() != ".py" and file.is_file() and os.access(file, os.X_OK)


def import_class(file: Path, method: str) -> type:
    """Return the only class in the file that has this method. Raises SettingsError."""
    code = compile_file(file)
    extend_import_path(file)
    return class_in(code, file, method)


def extend_import_path(file: Path) -> None:
    """Let the file import the student's other modules."""
    sys.path += [str(folder) for folder in import_roots(file.resolve()) if str(folder) not in sys.path]


def compile_file(file: Path) -> CodeType:
    """Raises SettingsError."""
    if file.is_dir():
        raise SettingsError(Text(t"Cannot read {file}: it is a folder. Specify a file inside it."))
    if not file.is_file():
        quoted = shlex.quote(str(file))
        raise SettingsError(Text(t"Cannot read {file}: no such file. Create it with: raftlab new {quoted}"))
    if file.suffix.lower() != ".py":
        known = ", ".join(LANGUAGES)
        problem = Text(t"Cannot import {file}: expected an executable, or a file name that ends in .py, {known}.")
        raise SettingsError(problem)
    _check_encoding(file)
    with _importing(file):
        return compile(file.read_bytes(), file.resolve(), "exec", dont_inherit=True)


def class_in(code: CodeType, file: Path, method: str) -> type:
    """Run the file's code as a new module, and return the only class that has this method. Raises SettingsError."""
    loader = SourceFileLoader(MODULE, code.co_filename)  # Python has no loader for MY_RAFT.PY
    spec = spec_from_loader(MODULE, loader)  # type: ignore[arg-type, unused-ignore]  # a wrong stub for Python 3.15
    assert spec is not None
    module = module_from_spec(spec)
    sys.modules[MODULE] = module  # dataclasses need it
    sys.modules[PACKAGE] = package = ModuleType(PACKAGE)
    package.__path__ = [str(Path(code.co_filename).parent)]
    with _importing(file):
        exec(code, vars(module))  # noqa: S102 - as an import does
    classes = [each for each in vars(module).values() if inspect.isclass(each) and each.__module__ == MODULE]
    servers: list[type] = [each for each in classes if hasattr(each, method)]
    found = [each for each in servers if not any(each in other.__mro__[1:] for other in servers)]
    if len(found) != 1:
        names = ", ".join(each.__name__ for each in found) or "0"
        raise SettingsError(Text(t"{file}: expected one class with the method {method}, found {names}."))
    return found[0]


@contextlib.contextmanager
def _importing(file: Path) -> Iterator[None]:
    try:
        yield
    except (Exception, SystemExit) as error:
        raise SettingsError(Text(t"Cannot import {describe(error, file)}")) from error


def _check_encoding(file: Path) -> None:
    """Raise SettingsError if the file is not UTF-8 and does not declare another encoding."""
    with file.open("rb") as content:
        try:
            is_declared = not tokenize.detect_encoding(content.readline)[0].startswith("utf-8")
        except SyntaxError:
            is_declared = False
    if not is_declared:
        read_text(file)


def describe(error: BaseException, file: Path) -> str:
    """Describe the exception, with the innermost line of the student's file in its traceback."""
    last_line = traceback.format_exception_only(error)[-1].strip()
    problem = said(error) if isinstance(error, ProgramError) else readable(error, last_line)
    lines, place = lines_before(error, file)
    problem = Text(t"{problem}{place}") if place else problem
    return Text(t"{file}, line {lines[0]}: {problem}") if lines else problem


def lines_before(error: BaseException, file: Path) -> tuple[list[int], str]:
    """The lines that led to the exception, as `student_lines` returns them."""
    if isinstance(error, ProgramError):
        return error.lines, ""
    trace = [(frame.f_code.co_filename, line) for frame, line in traceback.walk_tb(error.__traceback__)]
    if isinstance(error, SyntaxError):
        trace.append((error.filename or "", error.lineno or 0))
    return student_lines(reversed(trace), str(file.resolve()))
