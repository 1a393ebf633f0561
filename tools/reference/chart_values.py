"""The table of chart values: defaults from values.yaml, and descriptions from values.schema.json."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Final

import yaml

from tools.reference.markdown import literal, table

_CHART: Final = Path(__file__).parents[2] / "chart"


def reference() -> str:
    defaults = yaml.safe_load((_CHART / "values.yaml").read_text(encoding="utf-8"))
    schema = json.loads((_CHART / "values.schema.json").read_text(encoding="utf-8"))
    return table(("value", "default", "meaning"), _rows(defaults, schema))


def _rows(defaults: dict[str, Any], schema: dict[str, Any], prefix: str = "") -> Iterator[tuple[str, str, str]]:
    for name, default in defaults.items():
        field = schema["properties"][name]
        if default and "properties" in field:
            yield from _rows(default, field, f"{prefix}{name}.")
        else:
            yield f"`{prefix}{name}`", literal(default), field["description"]
