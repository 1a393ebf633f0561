"""Read hand-written YAML strictly: errors give the line number, and nothing is silently ignored."""

import contextlib
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.errors import SettingsError, fix_access
from raft_zmq.text_file import find_wrong_space, read_text

_JSON_KEY = re.compile(r'"(?:[^"\\]|\\.)*"\s*(:?)')
_CURLY_QUOTES = {"\N{LEFT DOUBLE QUOTATION MARK}": "\N{RIGHT DOUBLE QUOTATION MARK}"}
_CURLY_QUOTES["\N{LEFT SINGLE QUOTATION MARK}"] = "\N{RIGHT SINGLE QUOTATION MARK}"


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
        hint = find_wrong_space(text) or quotes_hint(problem)
        raise SettingsError(f"{name} {file}: {problem}.{hint} {fix}") from error


def parse_yaml(text: str, place: object) -> Any:
    """Return the value of a YAML document. Raises SettingsError with the `place` and the line."""
    with contextlib.suppress(msgspec.DecodeError, RecursionError):  # JSON is also YAML, and needs no slow import
        value = msgspec.json.decode(text)
        if _count_keys(value) == sum(key[1] == ":" for key in _JSON_KEY.finditer(text)):
            return value
        text = text.replace("\t", " ")  # JSON may contain tabs
    import yaml

    try:
        try:
            return _load(text, getattr(yaml, "CSafeLoader", yaml.SafeLoader))
        except yaml.YAMLError:
            return _load(text, yaml.SafeLoader)  # ten times slower, with clearer errors
    except yaml.MarkedYAMLError as error:
        line = error.problem_mark.line + 1 if error.problem_mark else 1
        problem = str(error.problem)
    except yaml.reader.ReaderError as error:
        line, problem = 1 + text.count("\n", 0, error.position), f"found the character U+{error.character:04X}"
    except (ValueError, RecursionError) as error:  # for example, a date with the month 13
        line, problem = 1, str(error)
    hint = find_wrong_space(text) or _find_curly_quote(text.splitlines()[line - 1 : line])
    if not hint and problem.endswith("got '{'"):
        hint = " Quote strings that contain braces."
    raise SettingsError(f"{place}:{line}: not valid YAML: {problem}.{hint}")


def parse_documents(text: str, place: object) -> Iterator[Any]:
    """Yield the value of each document, as `parse_yaml` does."""
    lines = 0
    for document in re.split(r"(?m)^(?=---(?:\s|$))", text):
        yield parse_yaml("\n" * lines + document, place)  # keep line numbers relative to the whole file
        lines += document.count("\n")


def quotes_hint(problem: str) -> str:
    """Suggest quoting if a msgspec error shows that YAML parsed a string as a number, boolean or date."""
    is_unquoted = re.search("Expected `str.*`, got `(int|float|bool|date.*)`", problem)
    return " Quote this string." if is_unquoted else ""


def _find_curly_quote(lines: Sequence[str]) -> str:
    """Report the first curly quote in these lines, which YAML treats as part of the string."""
    found = next((char for line in lines for char in line if char in _CURLY_QUOTES), "")
    return f" Replace the curly quotes {found} and {_CURLY_QUOTES[found]} with straight ones." if found else ""


def _count_keys(value: Any) -> int:
    if isinstance(value, dict):
        return len(value) + sum(map(_count_keys, value.values()))
    return sum(map(_count_keys, value)) if isinstance(value, list) else 0


def _load(text: str, kind: Any) -> Any:
    """Parse with a PyYAML loader, adding a check for duplicate keys, which PyYAML ignores. Raises YAMLError."""
    loader = kind(text)
    try:
        root = loader.get_single_node()
        if root is None:
            return None
        nodes = list(_nodes(root))
        for node in nodes:
            _correct_scalar(loader, node)
        for node in nodes:
            _check_keys(node)
        return loader.construct_document(root)
    finally:
        loader.dispose()


def _nodes(root: Any) -> Iterator[Any]:
    """Yield each node of the document once."""
    seen, waiting = {id(root)}, [root]
    while waiting:
        node = waiting.pop()
        yield node
        if node.id == "scalar":
            continue
        for inner in node.value:
            new = [part for part in (inner if node.id == "mapping" else (inner,)) if id(part) not in seen]
            seen.update(map(id, new))
            waiting += new


def _correct_scalar(loader: Any, node: Any) -> None:
    """Accept what word processors and web pages put around a value: no-break spaces and curly quotes."""
    if node.id != "scalar" or node.style:  # unquoted scalars have no style
        return
    value = node.value.strip()
    if value != node.value:
        node.value, node.tag = value, loader.resolve(type(node), value, (True, False))
    closing = _CURLY_QUOTES.get(value[:1])
    if closing and value.find(closing) == len(value) - 1:
        node.value = value[1:-1]
    elif closing and closing not in value:
        _fail(node, f"found the curly quote {value[0]}, which becomes part of the string. Use straight quotes")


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
