"""The verdict of a deployment, in the terminal and as the page that leads to each stage's timeline."""

import re
from collections.abc import Sequence
from pathlib import Path

import click

from raftlab.checker.reading.gather import REPORT_FILE
from raftlab.experiments.show import NOT_RUN, Row, fill, overall
from raftlab.report import page

LOGS = "logs"
MARKUP = re.compile(r"(?m)^`{3,}\w*\n?|^<details><summary>|</summary>$|^</details>$")  # of a row's evidence


def show_summary(rows: Sequence[Row], untested: Sequence[str]) -> None:
    for row in rows:
        click.echo(f"{row.status:<13}{row.name}")
        for line in row.why.splitlines() if row.status != NOT_RUN else ():
            click.echo(f"  {line}" if line.startswith(" ") else fill(line, "  "))

    click.echo()
    for text in untested:
        click.echo(fill(text, "Not tested: ", indent=2))


def write_summary(folder: Path, rows: Sequence[Row], untested: Sequence[str], repeat: str) -> None:
    result = overall(rows)
    html = page.fill(
        page.SOURCES / "steps.html",
        title=folder.name,
        result=result,
        decisive=next((row.name for row in rows if row.status == result != "passed"), ""),
        rows=rows,
        timelines={row.name: f"{Path(row.folder).name}/{REPORT_FILE}" for row in rows if row.folder},
        plain=lambda evidence: MARKUP.sub("", evidence).strip(),
        logs=sorted(path.relative_to(folder) for path in folder.glob(f"{LOGS}/*.log")),
        untested=untested,
        repeat=repeat,
        style=(page.SOURCES / "style.css").read_text(encoding="utf-8"),
    )
    (folder / REPORT_FILE).write_bytes(html.encode("utf-8", "replace"))
