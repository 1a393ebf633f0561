"""Find the modules that a student's file imports from its folder, without running it."""

import ast
import os
import re
from collections.abc import Iterator
from itertools import takewhile
from pathlib import Path

PACKAGE_DEPTH_MAX = 3  # for folders without __init__.py
INSTALLED = ("raftlab", "raft_zmq")  # the student's file may be next to their sources


def import_roots(file: Path) -> list[Path]:
    """The folders to import the student's modules from: the file's own, and the parent of each enclosing package."""
    imported = re.findall(rb"^[ \t]*(?:from|import)[ \t]+(\w+)", file.read_bytes(), re.MULTILINE)
    regular = takewhile(lambda folder: (folder / "__init__.py").exists(), file.parents)
    packages = {
        *regular,
        *(folder for folder in file.parents[:PACKAGE_DEPTH_MAX] if os.fsencode(folder.name) in imported),
    }
    return [*sorted(package.parent for package in packages), file.parent]


def sources_of(file: Path) -> tuple[Path, list[Path]]:
    """A folder, and the files in it that a node needs, starting with this one. A program needs no others."""
    file = file.resolve()
    if file.suffix.lower() != ".py" or not file.is_file():
        return file.parent, [file]

    roots = import_roots(file)
    files = [file]
    for importer in files:  # the list grows
        files += sorted(set(_imported_files(importer, roots)) - set(files))
    return Path(os.path.commonpath([*roots, *files])), files


def _imported_files(importer: Path, roots: list[Path]) -> Iterator[Path]:
    for level, name in imports_of(importer):
        parts = name.strip(".").split(".")
        if parts[0] in INSTALLED:
            continue

        folders = importer.parents[level - 1 : level] if level else roots
        for folder in folders:
            for length in range(1, len(parts) + 1):  # a.b also imports a
                module = folder.joinpath(*parts[:length])
                yield from filter(Path.is_file, (module.with_suffix(".py"), module / "__init__.py"))


def imports_of(file: Path) -> Iterator[tuple[int, str]]:
    """The number of leading dots and the dotted name of everything that the file imports."""
    try:
        tree = ast.parse(file.read_bytes())
    except SyntaxError, ValueError:  # the import reports it
        return

    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            yield from ((0, alias.name) for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            yield from ((node.level, f"{node.module or ''}.{alias.name}") for alias in node.names)
