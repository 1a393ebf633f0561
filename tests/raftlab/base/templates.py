"""The keys that the sentences of a source file have in the catalog."""

import ast
from collections.abc import Iterator
from string.templatelib import Interpolation, Template

from raftlab.base.texts import Text


def templates_in(source: str) -> Iterator[str]:
    """The template of each t-string and `Text("…")`."""
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.TemplateStr(pieces):
                yield Text(Template(*map(_unevaluated, pieces))).template
            case ast.Call(ast.Name("Text"), [ast.Constant(str(template))]):
                yield template


def _unevaluated(piece: ast.expr) -> str | Interpolation:
    return Interpolation("", piece.str) if isinstance(piece, ast.Interpolation) else piece.value
