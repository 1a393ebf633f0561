"""Reads `lab_chart_values` if it is a string, as `-e name=value` makes it: a file's path, or a mapping in braces."""

from pathlib import Path
from typing import Any

import yaml
from ansible.errors import AnsibleError
from ansible.plugins.lookup import LookupBase
from ansible.utils.vars import merge_hash

DOCUMENTATION = """
name: lab_values
short_description: Chart values from a file or a string
description: Reads what Helm reads, and files that Ansible Vault has encrypted. Returns any other string unchanged.
"""


class LookupModule(LookupBase):
    """Ansible loads this lookup with the playbooks."""

    def run(self, terms: list[str], *_: object, **__: object) -> list[object]:
        """Raises AnsibleError if the values are not valid YAML."""
        (given,) = terms
        if given.startswith("{") and given.endswith("}"):
            return [parse(given.encode(), "the value")]
        if Path(given).is_file():
            return [parse(self._decrypted(Path(given)), given)]
        return [given]

    def _decrypted(self, file: Path) -> bytes:
        plain_file = self._loader.get_real_file(str(file.resolve()))
        try:
            return Path(plain_file).read_bytes()
        finally:
            self._loader.cleanup_tmp_file(plain_file)


def parse(content: bytes, source: str) -> dict[str, Any]:
    """Merge all documents. PyYAML detects UTF-16 by its byte-order mark, as Helm does."""
    try:
        documents = [document for document in yaml.safe_load_all(content) if document is not None]
    except yaml.YAMLError as error:
        problem = _without_content(error)
    else:
        return _merged(documents, source)

    # Within `except`, Ansible would append PyYAML's own message.
    raise AnsibleError(f"lab_chart_values: {source} is not valid YAML. {problem}")


def _without_content(error: yaml.YAMLError) -> str:
    """PyYAML's message quotes the line, which may hold a secret."""
    if isinstance(error, yaml.MarkedYAMLError) and error.problem_mark:
        return f"Correct line {error.problem_mark.line + 1}: {error.problem}."
    return "Save it as UTF-8 text."


def _merged(documents: list[object], source: str) -> dict[str, Any]:
    values: dict[str, Any] = {}
    for document in documents:
        if not isinstance(document, dict):
            raise AnsibleError(f"lab_chart_values: {source} is not a mapping. Write it like chart/values.yaml.")
        values = merge_hash(values, document)
    return values
