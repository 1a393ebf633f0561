"""The table of node settings, from the fields of `Settings`."""

from typing import Any, Final

import msgspec

from raft_zmq.settings import Settings
from tools.reference.markdown import literal, table

_LIMITS: Final = {
    "exclusiveMinimum": "above {}",
    "minimum": "at least {}",
    "maximum": "at most {}",
    "maxLength": "at most {} characters",
}


def reference() -> str:
    fields = msgspec.json.schema(Settings)["$defs"]["Settings"]["properties"]
    rows = [
        (f"`{name}`", literal(field["default"]), _allowed_values(field), field["description"])
        for name, field in fields.items()
    ]
    return table(("setting", "default", "values", "meaning"), rows)


def _allowed_values(field: dict[str, Any]) -> str:
    if "enum" in field:
        return ", ".join(f"`{choice}`" for choice in field["enum"])

    limits = [words.format(field[keyword]) for keyword, words in _LIMITS.items() if keyword in field]
    return ", ".join([field["type"], *limits])
