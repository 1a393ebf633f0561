"""What the documents name exists: files, headings and functions."""

import re
from pathlib import Path

import pytest

from raft_zmq.wire import commands
from raftlab.learning.runtime import limits
from tests import ROOT
from tests.docs.documents import documents, messages
from tests.docs.named_tests import defines, tracked
from tools.benchmark import document, figures
from tools.reference import pages

LINK = re.compile(r"(?:\]\(|^\[[^\]]+\]: )(?!https?://|mailto:)([^)#\s]*)#?([^)\s]*)\)?", re.MULTILINE)
NAMED = re.compile(r"`([\w/]+\.py)::([\w.]+)`")


def headings(path: Path) -> set[str]:
    """The anchors that a browser knows in a page: its headings, and those written as HTML."""
    text = path.read_text(encoding="utf-8")
    titles = re.findall(r"^#+ (.+)$", text, re.MULTILINE)
    written = re.findall(r'<a id="(.+?)">', text)
    return {re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in titles} | set(written)


def test_links_lead_to_files_and_headings():
    broken = []
    for path in tracked("*.md", ":!*/course_files/*"):  # test_course.py follows their links in a generated course
        for target, heading in LINK.findall(path.read_text()):
            page = path.parent / target if target else path
            if not page.exists() or (heading and heading not in headings(page)):
                broken.append(f"{path.relative_to(ROOT)} → {target}#{heading}")
    assert broken == []


def is_named_rightly(file: str, name: str) -> bool:
    """Whether there is such a file with such a function or class. The page about Raft leaves out the package."""
    return any(path.is_file() and defines(path, name) for path in (ROOT / file, ROOT / "raft_zmq" / file))


def test_functions_and_tests_exist():
    named = {found for path in documents() for found in NAMED.findall(path.read_text(encoding="utf-8"))}
    assert len(named) > 100
    assert [f"{file}::{name}" for file, name in sorted(named) if not is_named_rightly(file, name)] == []


def test_page_states_the_limits_of_a_students_program():
    page = " ".join((ROOT / "docs" / "learn" / "teaching.md").read_text().split())
    for sentence in (
        f"server is limited to {limits.PROCESS_S_MAX} s of CPU time, {limits.MEMORY_BYTES_MAX >> 30} GB of memory",
        f"{limits.FILE_BYTES_MAX >> 20} MB per file.",
        f"Each call times out after {limits.RESPONSE_S_MAX:g} s;",
        f"limited to {limits.CALL_S_MAX:g} s of CPU time.",
        f"output beyond {limits.CALL_CHARACTERS_MAX:,} characters per call is dropped.",
        f"Compilers have the same limits as servers and time out after {limits.BUILD_S_MAX / 60:g} minutes.",
        f"or {limits.SUBMISSION_S_MAX / 60:g} minutes, grading moves on",
    ):
        assert sentence in page


@pytest.mark.parametrize("page", pages.GENERATORS)
def test_reference_page_is_current(page):
    assert (ROOT / page).read_text(encoding="utf-8") == pages.current_text(page), "run: python -m tools.reference"


def test_performance_page_shows_the_stored_results():
    run = figures.read(document.RESULTS)
    assert document.summary(run) in document.README.read_text()
    assert document.tables(run) in document.APPENDIX.read_text()


CHECKOUT_ONLY = r"(docs|examples|tests|tools)/|make (simulate|tools|test|bench)\b"


def test_messages_name_no_file_of_the_checkout():
    """Who installed the package has no checkout. A message has the needed sentence instead."""
    found = [
        f"{path.relative_to(ROOT)}: {line.strip()}"
        for path in tracked("raft_zmq", "raftlab", "experiments", "chart/templates", "chart/values*")
        if re.search(CHECKOUT_ONLY, path.read_text(encoding="utf-8"))  # parsing takes longer
        for message in messages(path)
        for line in message.splitlines()
        if re.search(rf"\b(?:{CHECKOUT_ONLY})", line)
    ]
    assert found == [], "these files are only in the checkout: write the needed sentence instead"


def test_page_states_the_limits_of_keys_and_values():
    page = (ROOT / "docs" / "reference" / "python-guarantees.md").read_text()
    assert f"| key | 1 to {commands.KEY_BYTES_MAX:,} bytes |" in page
    assert f"| value | {commands.VALUE_BYTES_MAX >> 20} MiB" in page
