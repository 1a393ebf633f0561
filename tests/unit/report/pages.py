"""Read a report as its reader sees it."""

import html
import re


def text_of(page: str, section: str) -> str:
    """The text of the section with this ID, without tags and on one line."""
    return _plain(_section(page, section))


def rows_of(page: str, section: str) -> list[str]:
    return [_plain(row) for row in re.findall(r"<tr.*?</tr>", _section(page, section), re.DOTALL)]


def _section(page: str, name: str) -> str:
    found = re.search(rf'<section id="{name}".*?</section>', page, re.DOTALL)
    assert found, f"the page has no section {name}"
    return found[0]


def _plain(markup: str) -> str:
    blocks = re.sub(r"</(p|dt|dd|li|th|td|summary)>", " ", markup)
    return " ".join(html.unescape(re.sub(r"<[^>]*>", "", blocks)).split())
