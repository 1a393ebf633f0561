"""An underscore means private to its module. ruff checks attributes, but allows such imports within a package."""

import ast
import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]
FOLDERS = ("raft_zmq", "raftlab", "client", "playbooks", "roles", "tools", "examples")
SOURCES = [file for folder in FOLDERS for file in (ROOT / folder).rglob("*.py")]
PRIVATE = re.compile(r"_[^_]")


def private_imports(source):
    imports = [node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.ImportFrom)]
    return [alias.name for node in imports for alias in node.names if PRIVATE.match(alias.name)]


def test_no_module_imports_a_private_name():
    found = {str(file.relative_to(ROOT)): private_imports(file.read_bytes()) for file in SOURCES}
    assert {file: names for file, names in found.items() if names} == {}


def test_no_module_is_private():
    assert [file for file in SOURCES if any(map(PRIVATE.match, file.relative_to(ROOT).parts))] == []


@pytest.mark.parametrize(
    ("source", "names"), [("from a import b, _c", ["_c"]), ("from a import __version__, b as _b", [])]
)
def test_private_imports_are_noticed(source, names):
    assert private_imports(source) == names
