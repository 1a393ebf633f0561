"""The verdict of a deployment, in the terminal and as the page that tells each stage's story."""

import re
from collections.abc import Sequence
from pathlib import Path

import click
import msgspec

from raftlab.experiments.show import NOT_RUN, ResultRow, fill, overall
from raftlab.verdict.command import VERDICT_FILE
from raftlab.verdict.explaining.situations import WITHOUT_FAULTS
from raftlab.verdict.reading.gather import REPORT_FILE, gather
from raftlab.verdict.report import page, situations
from raftlab.verdict.report.timeline import build_timeline
from raftlab.verdict.verdict import Verdict

LOGS = "logs"
MARKUP = re.compile(r"(?m)^`{3,}\w*\n?|^<details><summary>|</summary>$|^</details>$")  # of a row's evidence


def show_summary(rows: Sequence[ResultRow], untested: Sequence[str]) -> None:
    for row in rows:
        click.echo(f"{row.status:<13}{row.name}")
        for line in row.why.splitlines() if row.status != NOT_RUN else ():
            click.echo(f"  {line}" if line.startswith(" ") else fill(line, "  "))

    click.echo()
    for text in untested:
        click.echo(fill(text, "Not tested: ", indent=2))


def write_summary(folder: Path, rows: Sequence[ResultRow], untested: Sequence[str], repeat: str) -> None:
    result = overall(rows)
    told = {row.name: story for row in rows if row.folder and (story := _story_of(Path(row.folder)))}
    html = page.fill(
        page.SOURCES / "steps.html",
        title=folder.name,
        result=result,
        decisive=next((row.name for row in rows if row.status == result != "passed"), ""),
        rows=rows,
        timelines={row.name: f"{Path(row.folder).name}/{REPORT_FILE}" for row in rows if row.folder},
        told=told,
        with_faults=[name for name, (story, _) in told.items() if story.title != WITHOUT_FAULTS],
        plain=lambda evidence: MARKUP.sub("", evidence).strip(),
        logs=sorted(path.relative_to(folder) for path in folder.glob(f"{LOGS}/*.log")),
        untested=untested,
        repeat=repeat,
        style=page.style_sheet(),
    )
    (folder / REPORT_FILE).write_bytes(html.encode("utf-8", "replace"))


def _story_of(folder: Path) -> tuple[situations.Story, float] | None:
    """A stage's story, and the time displayed as 0 s. None if it has nothing to show."""
    try:
        verdict = msgspec.json.decode((folder / VERDICT_FILE).read_bytes(), type=Verdict)
    except OSError, msgspec.DecodeError:
        return None

    run = gather(folder)
    timeline = build_timeline(folder, run, verdict)
    story = situations.whole_story(run, verdict, timeline)
    return (story, timeline.zero) if story else None
