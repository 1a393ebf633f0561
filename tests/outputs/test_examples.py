"""The expected outputs in tests/outputs fit a terminal, and the examples in the documents match them."""

import re

import pytest

from tests.docs.documents import documents
from tests.outputs.transcript import COLUMNS, FILES, commands

EXAMPLE = re.compile(r"```console\n((?:(?!```).)*?)\$ ([^\n#]+?)\s*(?:#[^\n]*)?\n```\n+```text\n(.*?)```", re.DOTALL)


@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_output_fits_a_terminal(path):
    lines = [line for _, output in commands(path.read_text(encoding="utf-8")) for line in output.splitlines()]
    assert [line for line in lines if len(line) > COLUMNS] == []


def test_examples_in_documents_are_outputs():
    printed = {command: output for path in FILES for command, output in commands(path.read_text(encoding="utf-8"))}
    examples = [
        (page.name, command, [line.strip() for line in text.splitlines() if line.strip() not in ("", "…")])
        for page in documents()
        for _, command, text in EXAMPLE.findall(page.read_text(encoding="utf-8"))
        if command in printed
    ]
    assert len(examples) >= 2
    for page, command, lines in examples:
        output = [line.strip() for line in printed[command].splitlines()]
        assert [line for line in lines if line not in output] == [], f"{page}: {command}"
