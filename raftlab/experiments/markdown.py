"""Results as Markdown, for an issue or a CI summary. They report only what was observed."""

import re
from collections.abc import Iterable, Sequence

from raftlab.checker.facts import Run
from raftlab.checker.finding_text import by_severity
from raftlab.checker.verdict import Violation
from raftlab.checker.words import clock
from raftlab.events.columns import sentence
from raftlab.experiments.output import around

FENCE = "```"


def evidence(run: Run, violations: Sequence[Violation]) -> str:
    """The most serious violation, the operations that prove it, and the node output at that time; "" if none."""
    if not violations:
        return ""
    shown = violations[by_severity(violations)[0]]
    printed = [f"{clock(event['ts'])}  {event['node'] or '-':<4} {sentence(event)}" for event in around(run, [shown])]
    return paragraphs(
        shown.what,
        "\n".join(f"- {reason}" for reason in shown.why),
        f"Usual causes: {shown.cause}" if shown.cause else "",
        folded("Node output at that time (UTC)", printed),
    )


def paragraphs(*parts: str) -> str:
    """Join the non-empty parts."""
    return "\n\n".join(filter(None, parts))


def folded(title: str, lines: Sequence[str], kind: str = "text") -> str:
    """A collapsible block; "" for empty input."""
    return f"<details><summary>{title}</summary>\n\n{code(lines, kind)}\n\n</details>" if lines else ""


def code(lines: Iterable[str], kind: str = "text") -> str:
    """A code block that is safe for any content."""
    text = "\n".join(lines)
    fence = max([FENCE, *(f"{found}`" for found in re.findall("`{3,}", text))], key=len)
    return f"{fence}{kind}\n{text}\n{fence}"


def table(titles: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """A table whose cells are escaped, so they cannot add columns or rows."""
    cells = [[" ".join(text.split()).replace("|", "\\|") for text in row] for row in rows]
    return "\n".join(f"| {' | '.join(row)} |" for row in (titles, ["---"] * len(titles), *cells))
