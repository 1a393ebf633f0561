"""docs/raft.md has all rules, and names the code and a test for each one."""

import re
from typing import NamedTuple

import pytest

from tests.infra.named_tests import ROOT, tracked

pytestmark = pytest.mark.smoke

PAGE = ROOT / "docs" / "raft.md"
HEADER = ["rule", "code", "tests"]
LINK = re.compile(r"\[`[\w/]+\.py::[\w.]+`\]\[[\w/.]+\]")
TEST = re.compile(r"`tests/[\w/]+\.py::test_\w+`")
RULES = range(1, 40)
SECTIONS = {  # what the page has to cover, and how many rules the source has there
    "Figure 2: State": 7,
    "Figure 2: AppendEntries RPC": 5,
    "Figure 2: RequestVote RPC": 2,
    "Figure 2: Rules for all servers": 2,
    "Figure 2: Rules for followers": 2,
    "Figure 2: Rules for candidates": 4,
    "Figure 2: Rules for leaders": 4,
    "Figure 13: InstallSnapshot RPC": 8,
    "Thesis 3.10: Leadership transfer": 3,
    "Thesis 4: Membership changes": 6,
    "Thesis 6: Clients": 6,
    "Thesis 9.6: Pre-vote": 2,
    "Rules that are easy to get wrong": len(RULES),
}


class Row(NamedTuple):
    section: str
    rule: str
    done_by: str
    held_by: str


def rows() -> list[Row]:
    """The rows of all tables of the page."""
    found, section, header = [], "", False
    for line in PAGE.read_text().splitlines():
        if line.startswith("## "):
            section = line.removeprefix("## ")
        cells = [cell.strip() for cell in line.strip("|").split(" | ")] if line.startswith("|") else []
        if not cells:
            header = False
        elif not header:
            assert cells == HEADER, f"{section}: expected a table with the columns {HEADER}, found {cells}"
            header = True
        elif set("".join(cells)) - set("-|"):
            assert len(cells) == len(HEADER), f"{section}: expected three cells, found {line}"
            found.append(Row(section, *cells))
    return found


ROWS = rows()


def test_every_source_is_covered_whole():
    counts = {section: sum(row.section == section for row in ROWS) for section in SECTIONS}
    short = {section: (counts[section], least) for section, least in SECTIONS.items() if counts[section] < least}
    assert short == {}, "section: (rows found, rules in the source)"


def test_each_rule_has_its_row():
    numbers = [
        int(row.rule.removeprefix("Rule ").split(".")[0])
        for row in ROWS
        if row.section == "Rules that are easy to get wrong"
    ]
    assert numbers == list(RULES)


def test_numbers_in_the_code_lead_to_a_rule():
    mention = re.compile(r"\b[Rr]ules? (\d+(?:(?:, | and )\d+)*)")
    found = [(path, numbers) for path in tracked("*.py") for numbers in mention.findall(path.read_text())]
    assert len(found) > 100
    assert [place for place in found if not set(map(int, re.findall(r"\d+", place[1]))) <= set(RULES)] == []


@pytest.mark.parametrize("row", ROWS, ids=lambda row: f"{row.section}: {row.rule[:40]}")
def test_rule_names_its_code_and_test(row):
    functions, tests = LINK.findall(row.done_by), TEST.findall(row.held_by)
    assert functions, "expected a function as [`core/rules.py::advance_commit_index`][rules]"
    assert tests, "expected a test as `tests/unit/core/test_log.py::test_term_at`"
