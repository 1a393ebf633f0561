"""The names that the last release's docs show still exist, and accept the documented calls."""

import builtins
import inspect
import json
import pkgutil
import re
import typing
from functools import cache

import click

import raft_zmq
from raft_zmq.settings import Settings
from tests import ROOT
from tests.released.documented_names import LIST, Name, listed

PROGRAMS = {
    "raftctl": "raft_zmq.cli.ctl:raftctl",
    "raft-node": "raft_zmq.cli.node:run",
    "raftlab": "raftlab.cli:raftlab",
    "client": "client.cli:client",
}


def has_python_name(name: Name) -> bool:
    try:
        value = pkgutil.resolve_name(name.name)
    except ImportError, AttributeError:
        return is_field(name.name)
    return not name.signature or accepts(value, name.signature)


def is_field(path: str) -> bool:
    """Whether a class declares this attribute, which only its instances have."""
    owner, _, field = path.rpartition(".")
    try:
        return field in inspect.get_annotations(pkgutil.resolve_name(owner))
    except ImportError, AttributeError, ValueError:
        return False


def accepts(function, documented: str) -> bool:
    """Whether each documented way to call it binds: by name, with only what is required, and by position."""
    parameters = inspect.signature(function).parameters.values()
    signature = inspect.Signature([parameter for parameter in parameters if parameter.name != "self"])
    words = documented.replace("*", "").split()
    positional = [word.rstrip("=") for word in documented.partition("*")[0].split()]
    try:
        signature.bind(**{word.rstrip("="): None for word in words})
        signature.bind(**{word: None for word in words if not word.endswith("=")})
        return list(signature.bind_partial(*positional).arguments) == positional
    except TypeError:
        return False


def find_command(line: str) -> click.Command | None:
    program, *words = line.split()
    command = pkgutil.resolve_name(PROGRAMS[program])
    for word in words:
        command = command.get_command(click.Context(command), word) if isinstance(command, click.Group) else None
    return command


def has_flag_or_choice(line: str) -> bool:
    words, _, last = line.rpartition(" ")
    command = find_command(words)
    return command is not None and any(
        last in (*parameter.opts, *parameter.secondary_opts, *getattr(parameter.type, "choices", ()))
        for parameter in command.params
    )


def has_chart_value(path: str) -> bool:
    schema = part = json.loads((ROOT / "chart/values.schema.json").read_bytes())
    for key in path.split("."):
        if "$ref" in part:
            part = schema["definitions"][part["$ref"].rpartition("/")[2]]
        if key not in part.get("properties", ()):
            return False
        part = part["properties"][key]
    return True


def has_lab_variable(name: str) -> bool:
    """A setting has a default in the inventory. Any other variable is an input of one playbook."""
    if name.startswith("lab_"):
        return bool(re.search(rf"(?m)^{name}:", text_of("inventory/**/*.yml")))
    return f'variables.get("{name}"' in text_of("roles/decide/decisions/*.py")


@cache
def text_of(*patterns: str) -> str:
    return "\n".join(file.read_text(encoding="utf-8") for pattern in patterns for file in ROOT.glob(pattern))


IS_OFFERED = {
    "python": has_python_name,
    "command": lambda name: find_command(name.name) is not None,
    "flag": lambda name: has_flag_or_choice(name.name),
    "choice": lambda name: has_flag_or_choice(name.name),
    "setting": lambda name: name.name in Settings.__struct_fields__,
    "chart": lambda name: has_chart_value(name.name),
    "lab": lambda name: has_lab_variable(name.name),
    "make": lambda name: f"\n{name.name}:" in text_of("Makefile"),
    "variable": lambda name: name.name in text_of("raft_zmq/**/*.py", "raftlab/**/*.py"),
    "playbook": lambda name: (ROOT / name.name).is_file(),
}


def test_documented_names_are_offered():
    gone = [name for name in listed() if not IS_OFFERED[name.kind](name)]
    assert gone == [], f"restore these, or delete them from {LIST.name} and give the upgrade step in the changelog"


def test_types_in_the_python_api_can_be_imported():
    page = text_of("docs/reference/python-api.md")
    code = re.findall(r"```python\n(.*)\n```", page) + re.findall(r"(?m)^\| `\w+` \| `(.*?)` \|", page)
    types = set(re.findall(r"[\w.]*\b_?[A-Z][a-z]\w*", "\n".join(code)))

    assert "NodeStatus" in types
    assert types - {*raft_zmq.__all__, *dir(typing), *dir(builtins)} == set()
