"""A section for each class and function that `raft_zmq` exports.

Signatures come from the source, because `inspect.signature` prints them differently in each version of Python.
"""

import ast
import inspect
import re
from collections.abc import Iterator
from typing import Final

import raft_zmq
from tools.reference.markdown import table

_FUNCTIONS: Final = (ast.FunctionDef, ast.AsyncFunctionDef)
_IN_INTRODUCTION: Final = {  # the page's table of types describes them
    "ClientKeys",
    "ConfigSource",
    "Endpoint",
    "LockStatus",
    "LogEntry",
    "Member",
    "NodeSettings",
    "NodeStatus",
    "Surveyed",
}
_LOW_LEVEL: Final = {  # their types are internal
    f"RaftClient.{name}" for name in ("ask", "engine", "open_session", "query", "send_command", "write")
}
_HOST_PARAMETER: Final = ", host: Host=REAL_HOST"  # only the simulator passes it


def reference() -> str:
    names = [name for name in vars(raft_zmq)["__all__"] if name not in _IN_INTRODUCTION]
    names.sort(key=_clients_first_and_errors_last)
    parts = [" ·\n".join(f"[{name}](#{name.lower()})" for name in names) + "\n"]
    for name in names:
        parts += _section(name)
    return "\n".join(parts)


def _clients_first_and_errors_last(name: str) -> tuple[bool, bool]:
    return not name.endswith("Client"), name.endswith("Error")


def _section(name: str) -> Iterator[str]:
    source = inspect.getsource(getattr(raft_zmq, name))
    definition = ast.parse(source).body[0]

    yield f"## {name}\n"
    if isinstance(definition, _FUNCTIONS):
        yield from _function(definition, name)
    elif isinstance(definition, ast.ClassDef):
        yield from _class(definition, source.splitlines())


def _class(definition: ast.ClassDef, lines: list[str]) -> Iterator[str]:
    yield f"{ast.get_docstring(definition)}\n"
    if definition.name.endswith("Error"):
        yield f"Subclass of `{ast.unparse(definition.bases[0])}`.\n"
    if fields := list(_fields(definition, lines)):
        yield table(("field", "type", "notes"), fields)

    for member in definition.body:
        if not isinstance(member, _FUNCTIONS) or f"{definition.name}.{member.name}" in _LOW_LEVEL:
            continue
        if member.name == "__init__" and definition.name.endswith("Client"):  # the library creates the other objects
            yield from _function(member, definition.name)
        elif not member.name.startswith("_") and ast.get_docstring(member):  # overrides have no docstring
            yield f"### {definition.name}.{member.name}\n"
            yield from _function(member, member.name)


def _fields(definition: ast.ClassDef, lines: list[str]) -> Iterator[tuple[str, str, str]]:
    for member in definition.body:
        if isinstance(member, ast.AnnAssign) and not ast.unparse(member.target).startswith("_"):
            comment = lines[member.lineno - 1].partition("  # ")[2]
            yield f"`{ast.unparse(member.target)}`", f"`{ast.unparse(member.annotation)}`", comment


def _function(definition: ast.FunctionDef | ast.AsyncFunctionDef, name: str) -> Iterator[str]:
    yield f"```python\n{_signature(definition, name)}\n```\n"
    if docstring := ast.get_docstring(definition):
        yield f"{docstring}\n"


def _signature(definition: ast.FunctionDef | ast.AsyncFunctionDef, name: str) -> str:
    decorators = [ast.unparse(decorator).rpartition(".")[2] for decorator in definition.decorator_list]
    result = ast.unparse(definition.returns) if definition.returns else "None"
    result = result.replace("wire.", "")  # users import these types from `raft_zmq`
    if "property" in decorators:
        return f"{name}: {result}"

    parameters = re.sub(r"^(self|cls)\b(: [\w\[\]]+)?(, )?", "", ast.unparse(definition.args)).replace(
        _HOST_PARAMETER, ""
    )
    call = f"{name}({parameters.replace('=', ' = ')})"
    if definition.name == "__init__":
        return call
    if "asynccontextmanager" in decorators or result in ("AsyncLockBlock", "AbstractAsyncContextManager[Registration]"):
        return f"async with {call}"
    if result in ("LockBlock", "AbstractContextManager[Registration]"):
        return f"with {call}"
    if isinstance(definition, ast.AsyncFunctionDef):
        return f"async {call} -> {result}"
    return f"{call} -> {result}"
