"""The pages of the documentation, and the messages in the code."""

import ast
from collections.abc import Iterator
from pathlib import Path

from tests.docs.named_tests import tracked


def documents() -> list[Path]:
    return [path for path in tracked("*.md") if path.name != "CHANGELOG.md"]  # it also names what was removed


def messages(path: Path) -> Iterator[str]:
    """The texts of an installed file that users can read: all but comments, and docstrings that are no help text."""
    text = path.read_text(encoding="utf-8")
    if path.suffix != ".py" or path.name == "template.py":  # `raftlab new` copies the template
        yield text
        return
    tree = ast.parse(text)
    documented = (ast.Module, ast.ClassDef, ast.FunctionDef)
    inner = {
        node.body[0].value
        for node in ast.walk(tree)
        if isinstance(node, documented) and ast.get_docstring(node) and not getattr(node, "decorator_list", [])
    }
    for node in ast.walk(tree):  # an f-string comes before its parts
        if isinstance(node, ast.JoinedStr):
            inner.update(node.values)
            yield "".join(part.value if isinstance(part, ast.Constant) else "VALUE" for part in node.values)
        elif isinstance(node, ast.Constant) and isinstance(node.value, str) and node not in inner:
            yield node.value
