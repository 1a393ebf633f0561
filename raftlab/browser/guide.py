"""Reference pages for the editor: docs/learn/write-your-own.md and the source of the built-in Raft."""

import html
import re
from importlib import resources
from pathlib import Path

from markdown_it import MarkdownIt

import raft_zmq
from raftlab.learning.guide import DOCS, GUIDES

SECTION = 1  # of each guide: "Your class", after "Start"

PAGE = """<!doctype html>
<html lang="{language}"><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>{title}</title><link rel="icon" href="data:,"><link rel="stylesheet" href="style.css">
<body class="text">{body}</body></html>
"""


def write(site: Path) -> None:
    """Write the pages in each language."""
    for language, name in GUIDES.items():
        text = (DOCS / name).read_text(encoding="utf-8")
        _, *sections = re.split(r"^(?=## )", text, flags=re.MULTILINE)
        without_title = sections[SECTION].partition("\n")[2]
        (site / f"guide.{language}.html").write_text(_render(without_title), encoding="utf-8")
        _write_page(site / f"write-your-own.{language}.html", language, text.partition("\n")[0][2:], _render(text))
    _write_page(site / "source.html", "en", "The built-in Raft", _source())


def _render(markdown: str) -> str:
    """Render HTML without relative links, whose targets are not part of the site."""
    rendered: str = MarkdownIt("commonmark").enable("table").render(markdown)
    return re.sub(r'<a href="(?!https?:)[^"]*">(.*?)</a>', r"\1", rendered)


def _source() -> str:
    files = sorted(Path(str(resources.files(raft_zmq))).glob("core/*.py"))
    texts = ((file.name, html.escape(file.read_text(encoding="utf-8"))) for file in files)
    return "<h1>The built-in Raft</h1>" + "".join(f"<h2>{name}</h2><pre>{text}</pre>" for name, text in texts)


def _write_page(file: Path, language: str, title: str, body: str) -> None:
    file.write_text(PAGE.format(language=language, title=html.escape(title), body=body), encoding="utf-8")
