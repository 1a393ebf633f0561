"""The records of decisions: each with a number of its own, all of one shape, and all in the list."""

import re

import pytest

from tests.infra.named_tests import ROOT

pytestmark = pytest.mark.smoke

FOLDER = ROOT / "docs" / "decisions"
RECORDS = sorted(FOLDER.glob("[0-9]*.md"))
PARTS = ["Context", "Decision", "Consequences", "Violated when", "Evidence"]


def test_each_number_is_used_once():
    """A record that no longer applies is deleted, and its number is not used again."""
    numbers = [int(path.name.split("-")[0]) for path in RECORDS]
    assert len(set(numbers)) == len(numbers)


@pytest.mark.parametrize("path", RECORDS, ids=lambda path: path.stem)
def test_decision_record_is_complete_and_listed(path):
    text = path.read_text()
    number, title = re.fullmatch(r"# (\d+)\. (.+)", text.splitlines()[0]).groups()
    assert int(number) == int(path.name.split("-")[0])
    assert re.findall(r"^## (.+)$", text, re.MULTILINE) == PARTS
    assert f"| {number} | [{title}]({path.name}) |" in (FOLDER / "README.md").read_text().splitlines()
