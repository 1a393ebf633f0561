"""Read hand-written YAML strictly: errors give the line number, and nothing is silently ignored."""

import contextlib
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.errors import SettingsError, fix_access
from raft_zmq.text_file import read_text

_JSON_KEY = re.compile(r'"(?:[^"\\]|\\.)*"\s*(:?)')
_CURLY_QUOTED = re.compile("[\u201c\u2018][^\u201d\u2019]*[\u201d\u2019]?")
_OCTAL = re.compile(r"[-+]?0+[1-7][0-7]+")  # a single digit is the same in decimal


def read_yaml(file: Path, kind: Any, name: str, fix: str) -> Any:
    """Read a YAML file and check its types. Raises SettingsError with the `name` of the file and the `fix`."""
    try:
        text = read_text(file)
        return msgspec.convert(parse_yaml(text, file), kind, strict=False)
    except SettingsError as error:
        raise SettingsError(f"{name} {error} {fix}") from error
    except OSError as error:
        raise SettingsError(
            f"Cannot read the {name[0].lower()}{name[1:]} {file}: {error.strerror}. {fix_access(error, fix)}"
        ) from error
    except (msgspec.ValidationError, RecursionError) as error:  # RecursionError: a list that contains itself
        problem = " ".join(str(error).split()) if text.strip() else "the file is empty"
        hint = _find_wrong_space(text) or quotes_hint(problem)
        raise SettingsError(f"{name} {file}: {problem}.{hint} {fix}") from error


def parse_yaml(text: str, place: object) -> Any:
    """Return the value of a YAML document. Raises SettingsError with the `place` and the line."""
    # client.yaml is JSON, because importing PyYAML would add a tenth to the time that raftctl takes to start.
    with contextlib.suppress(msgspec.DecodeError, RecursionError):
        value = msgspec.json.decode(text)
        if _count_keys(value) == sum(key[1] == ":" for key in _JSON_KEY.finditer(text)):  # no duplicate keys
            return value
    with _loader(text, place) as loader:
        root = loader.get_single_node()
        for node in _nodes(root):
            _check_keys(node)
            _check_unquoted(node)
        return loader.construct_document(root) if root else None


def parse_manifests(text: str, place: object, *, unique_keys: bool = False) -> list[Any]:
    """Return each document as kubectl reads it, for which 0644 is an octal file mode. Raises SettingsError."""
    documents = []
    with _loader(text, place) as loader:
        while loader.check_node():
            root = loader.get_node()
            for node in _nodes(root) if unique_keys else ():
                _check_keys(node)
            documents.append(loader.construct_document(root))
    return documents


def compose_yaml(text: str, place: object) -> Any:
    """Return the root of the document's nodes, which have line numbers. Raises SettingsError."""
    with _loader(text, place) as loader:
        return loader.get_single_node()


@contextlib.contextmanager
def _loader(text: str, place: object) -> Iterator[Any]:
    """Yield PyYAML's loader, and turn its errors into a SettingsError."""
    import yaml

    try:
        yield getattr(yaml, "CSafeLoader", yaml.SafeLoader)(text)  # PyYAML can be built without libyaml
        return
    except yaml.MarkedYAMLError as error:
        line = error.problem_mark.line + 1 if error.problem_mark else 1
        problem = str(error.problem)
    except yaml.reader.ReaderError as error:
        line = 1 + text.count("\n", 0, text.find(chr(error.character)))
        problem = f"found the character U+{error.character:04X}"
    except (ValueError, RecursionError) as error:  # for example, a date with the month 13
        line, problem = 1, str(error)
    hint = " Put strings that contain braces in straight quotes." if "expected ',' or '}'" in problem else ""
    raise SettingsError(f"{place}:{line}: not valid YAML: {problem}.{_find_wrong_space(text) or hint}")


def quotes_hint(problem: str) -> str:
    """Suggest quoting if a msgspec error shows that YAML parsed a string as a number, boolean or date."""
    is_unquoted = re.search("Expected `str.*`, got `(int|float|bool|date.*)`", problem)
    return " Quote this string." if is_unquoted else ""


def _find_wrong_space(text: str) -> str:
    """Report the first line with a character that looks like a space but is not one in YAML."""
    for number, line in enumerate(text.splitlines(), start=1):
        if "\N{NO-BREAK SPACE}" in line:
            return f" Line {number} contains a no-break space (U+00A0). Replace it with a space."
        if line.lstrip(" ").startswith("\t"):
            return f" Line {number} begins with a tab. Replace it with spaces."
    return ""


def _count_keys(value: Any) -> int:
    if isinstance(value, dict):
        return len(value) + sum(map(_count_keys, value.values()))
    return sum(map(_count_keys, value)) if isinstance(value, list) else 0


def _nodes(root: Any) -> Iterator[Any]:
    """Yield each node of the document once."""
    seen, waiting = {id(root)}, [root] if root else []
    while waiting:
        node = waiting.pop()
        yield node
        if node.id == "scalar":
            continue
        for inner in node.value:
            new = [part for part in (inner if node.id == "mapping" else (inner,)) if id(part) not in seen]
            seen.update(map(id, new))
            waiting += new


def _check_unquoted(node: Any) -> None:
    """Raise an error if an unquoted value does not mean what it appears to."""
    if node.id != "scalar" or node.style:  # unquoted scalars have no style
        return
    if _OCTAL.fullmatch(node.value):
        _fail(node, f"{node.value} would be an octal number. Remove the leading zero, or quote it if it is a string")
    if _CURLY_QUOTED.fullmatch(node.value):
        _fail(node, f"found the curly quote {node.value[0]}, which becomes part of the string. Use straight quotes")
    if node.value != node.value.strip():
        _fail(node, "found an invisible character, which becomes part of the string")


def _check_keys(node: Any) -> None:
    """Raise an error if a mapping has a duplicate key, because only the last one would count."""
    lines: dict[tuple[str, str], int] = {}
    for key in (key for key, _ in node.value) if node.id == "mapping" else ():
        name = key.tag, key.value if key.id == "scalar" else ""
        if name in lines and name[1] not in ("", "<<"):  # `<<` merges a mapping into this one
            _fail(key, f"{key.value!r} appears twice, first on line {lines[name]}. Remove one of them")
        lines[name] = key.start_mark.line + 1


def _fail(node: Any, problem: str) -> None:
    import yaml

    raise yaml.MarkedYAMLError(problem=problem, problem_mark=node.start_mark)
