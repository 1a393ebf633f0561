"""Reads `lab_chart_values` if it is a string, as `-e name=value` makes it: a file's path, or a mapping in braces."""

from collections.abc import Callable
from pathlib import Path

import yaml

from roles.decide.decisions.request import RefusalError
from roles.decide.decisions.values import Values, merged


def read(given: str, read_file: Callable[[Path], bytes]) -> Values | None:
    """None if the string is neither."""
    if given.startswith("{") and given.endswith("}"):
        return parse(given.encode(), "the value")
    return parse(read_file(Path(given)), given) if Path(given).is_file() else None


def parse(content: bytes, source: str) -> Values:
    """Merge all documents. PyYAML detects UTF-16 by its byte-order mark, as Helm does."""
    try:
        documents = [document for document in yaml.safe_load_all(content) if document is not None]
    except yaml.YAMLError as error:
        raise RefusalError(f"lab_chart_values: {source} is not valid YAML. {_without_content(error)}") from None

    if not all(isinstance(document, dict) for document in documents):
        raise RefusalError(f"lab_chart_values: {source} is not a mapping. Write it like chart/values.yaml.")
    return merged(*documents)


def _without_content(error: yaml.YAMLError) -> str:
    """PyYAML's message quotes the line, which may hold a secret."""
    if isinstance(error, yaml.MarkedYAMLError) and error.problem_mark:
        return f"Correct line {error.problem_mark.line + 1}: {error.problem}."
    return "Save it as UTF-8 text."
