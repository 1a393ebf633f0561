"""Importing a test module also runs its setup, and ties two files together. Shared code belongs in a helper module."""

import re

import pytest

from tests.infra.named_tests import ROOT

IMPORT_OF_A_TEST = re.compile(r"^ *(?:from|import) (?:tests\b|\.)[\w., ]*(?:\([\w,\s]*)?\btest_\w+", re.MULTILINE)


def test_no_module_imports_a_test_module():
    modules = (ROOT / "tests").rglob("*.py")

    assert [path for path in modules if IMPORT_OF_A_TEST.search(path.read_text(encoding="utf-8"))] == []


@pytest.mark.parametrize(
    "statement",
    [
        "from tests.chart.test_keys import load",
        "from tests.chart import (\n    api_server,\n    test_keys,\n)",
        "from .test_keys import load",
        "    import tests.chart.test_keys",
    ],
)
def test_import_of_a_test_module_is_noticed(statement):
    assert IMPORT_OF_A_TEST.search(statement)
