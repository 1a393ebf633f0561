"""Read a report as its reader sees it."""

import html
import re


def text_of(page: str, section: str) -> str:
    """The text of the section with this ID, without tags and on one line."""
    return _plain(_section(page, section))


def whole_text(page: str) -> str:
    """The text of the page, including the parts that are folded or hidden."""
    return _plain(re.sub(r"<(script|style).*?</\1>", "", page, flags=re.DOTALL))


def stories_of(page: str) -> dict[str, str]:
    """The text of each story, by its entry in the list, such as "✓ Slow syncs"."""
    found = re.findall(r'<label for="choice.*?>(.*?)</label>\s*(<section.*?</section>)', page, re.DOTALL)
    return {_plain(label): _plain(story) for label, story in found}


def answers_of(page: str) -> list[str]:
    """What the nodes did, for each story."""
    return [_plain(answer) for answer in re.findall(r'<dd class="outcome.*?>(.*?)</dd>', page, re.DOTALL)]


def opening_answer(page: str) -> str:
    """What the nodes did, in the story on which the page opens."""
    return answers_of(page.partition('" checked>')[2])[0]


def count_sentences(text: str) -> int:
    return len(re.findall(r"\.(?: |$)", text))


def by_index(table):
    """The cells of a table of logs, by node and index."""
    return {
        row.node: {index: cell for column, cell in zip(table.columns, row.cells, strict=True) for index in column}
        for row in table.rows
    }


def _section(page: str, name: str) -> str:
    found = re.search(rf'<section id="{name}".*?</section>', page, re.DOTALL)
    assert found, f"the page has no section {name}"
    return found[0]


def _plain(markup: str) -> str:
    blocks = re.sub(r"</(p|dt|dd|li|th|td|summary)>", " ", markup)
    return " ".join(html.unescape(re.sub(r"<[^>]*>", "", blocks)).split())
