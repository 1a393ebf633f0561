"""Read and write YAML files that have a schema.

A validation error is a single line with the file name, the line number and the allowed values.
"""

import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any, get_args, get_type_hints

import msgspec
import yaml

from raft_zmq.errors import SettingsError
from raft_zmq.text_file import read_text
from raft_zmq.yaml_file import compose_yaml, parse_yaml

Structs = Mapping[str, type]  # keyed by the field that holds the mapping; "" is the top level


def read_file(path: Path, kind: type, structs: Structs, example: str) -> Any:
    """Read a YAML file into `kind`, whose nested mappings `structs` describes. Raises SettingsError.

    `example` is a command that prints a valid file.
    """
    try:
        text = read_text(path)
    except OSError as error:
        raise SettingsError(f"Cannot read {path}: {error.strerror}.") from None
    if not text.strip():
        raise SettingsError(f"{path} is empty. `{example}` writes an example.")
    value = parse_yaml(text, path)
    try:
        return msgspec.convert(value, kind, strict=False)  # accepts quoted numbers
    except msgspec.ValidationError as error:
        raise SettingsError(f"{path}:{_explain(compose_yaml(text, path), str(error), structs)}") from None


def to_yaml(value: msgspec.Struct) -> str:
    """Serialize the struct as YAML, omitting fields that have their default value."""
    return yaml.safe_dump(_plain(value), sort_keys=False, allow_unicode=True, width=120)


def _plain(value: Any) -> Any:
    if isinstance(value, msgspec.Struct):
        given = ((field.name, getattr(value, field.name), field.default) for field in msgspec.structs.fields(value))
        return {name: _plain(own) for name, own, default in given if own != default}
    return [_plain(item) for item in value] if isinstance(value, tuple) else value


def value_line(path: Path, field: str) -> int:
    """The line number of a field in a valid file."""
    return _line(_fields(compose_yaml(read_text(path), path))[field][0])


def item_line(path: Path, field: str, number: int) -> int:
    """The line number of a list item in a valid file."""
    return _line(_fields(compose_yaml(read_text(path), path))[field][1].value[number])


def _explain(node: Any, error: str, structs: Structs) -> str:
    """Convert msgspec's "what - at `$.steps[0].action`" into a line number and a message."""
    what, _, place = error.partition(" - at `$")
    field = ""
    for name, index in re.findall(r"\.(\w+)|\[(\d+|\.\.\.)\]", place):
        field = name or field
        if index == "...":  # msgspec does not name the key of a mapping
            return _explain_entry(node, field, what, structs)
        node = _fields(node)[name][1] if name else node.value[int(index)]
    fields = _fields(node)
    if unknown := re.search("unknown field `(.+)`", what):
        allowed = ", ".join(_hints(structs[field]))
        return f"{_line(fields[unknown[1]][0])}: unknown field {unknown[1]}. Allowed: {allowed}."
    name = what.partition(":")[0]
    if name in fields:  # an error raised by the structs in experiments/plan/experiment_format.py
        return f"{_line(fields[name][0])}: {what}"
    line = _line(node) if node else 1
    if "missing" in what or not (expected := _describe(field, structs)):
        return f"{line}: {what}."
    found = node.value if isinstance(node, yaml.ScalarNode) else "something else"
    return f"{line}: {field}: expected {expected}, found {found}."


def _explain_entry(node: Any, field: str, what: str, structs: Structs) -> str:
    expected = _describe(field, structs)
    return f"{_line(node)}: {field}: {f'expected {expected}. ' if expected else ''}{what}."


def _line(node: Any) -> int:
    return int(node.start_mark.line) + 1


def _fields(node: Any) -> dict[str, tuple[Any, Any]]:
    """The key and value nodes of each field, if the node is a mapping."""
    return {key.value: (key, value) for key, value in node.value} if isinstance(node, yaml.MappingNode) else {}


def _hints(struct: type) -> dict[str, Any]:
    return get_type_hints(struct, include_extras=True)


def _describe(field: str, structs: Structs) -> str:
    """Describe the values that the field accepts. Field names are unique across structs."""
    hint = next((hints[field] for hints in map(_hints, structs.values()) if field in hints), None)
    metas = [meta for part in (hint, *get_args(hint)) for meta in getattr(part, "__metadata__", ())]
    return next((meta.description for meta in metas if isinstance(meta, msgspec.Meta) and meta.description), "")
