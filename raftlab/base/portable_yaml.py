"""Write YAML for other programs, such as Helm and kubectl.

PyYAML quotes only the strings that it would itself read as something else. Other parsers know more forms: for Helm,
`1234e56` and `0123489` are numbers, and `y` is a boolean.
"""

import re
from collections.abc import Iterable

import yaml

_AMBIGUOUS = re.compile(r"[-+._]*\d|[yYnN]$")


class _Dumper(yaml.SafeDumper):
    """Also quotes each string that starts like a number, and the short forms of yes and no."""

    def represent_str(self, data: str) -> yaml.ScalarNode:
        style = "'" if _AMBIGUOUS.match(data) else None
        return self.represent_scalar("tag:yaml.org,2002:str", data, style)


_Dumper.add_representer(str, _Dumper.represent_str)


def dump(document: object) -> str:
    """Return the document with sorted keys, as Helm prints it."""
    return yaml.dump(document, Dumper=_Dumper)


def dump_all(documents: Iterable[object]) -> str:
    """Return the documents with their keys in the given order."""
    return yaml.dump_all(documents, Dumper=_Dumper, sort_keys=False)
