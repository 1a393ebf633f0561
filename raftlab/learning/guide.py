"""The students' guide, which specifies the lessons: where this installation has it, and a copy to hand out."""

import posixpath
import re
from pathlib import Path

from raftlab.base.lab_files import LAB_FILES

DOCS = LAB_FILES / "docs"
GUIDES = {"en": "learn/write-your-own.md", "es": "es/write-your-own.md"}
PAGES = (*GUIDES.values(), "reference/common-mistakes.md", "reference/json-protocol.md")
IN_COURSE = "guide"  # the folder with a course's copy

_RELATIVE_LINK = re.compile(r"\[(?P<words>[^][]+)\]\((?P<file>[\w./-]+\.\w+)(#[^)]*)?\)")


def find_guide(language: str) -> Path:
    """Return the copy of the course in the current directory, or else the installed one."""
    handed_out = Path(IN_COURSE, GUIDES[language])
    return handed_out if handed_out.is_file() else DOCS / GUIDES[language]


def standalone_page(name: str) -> str:
    """Return one of PAGES, with plain words instead of the links that lead to other files."""

    def link_or_words(link: re.Match[str]) -> str:
        target = posixpath.normpath(posixpath.join(posixpath.dirname(name), link["file"]))
        return link[0] if target in PAGES else link["words"]

    return _RELATIVE_LINK.sub(link_or_words, (DOCS / name).read_text(encoding="utf-8"))
