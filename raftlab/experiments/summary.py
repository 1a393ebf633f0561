"""The results table, with one row per experiment, and the coverage summary."""

import textwrap
from collections.abc import Mapping, Sequence
from typing import NamedTuple

import click

from raftlab.checker.table import RESULT_STYLES, TEXT_WIDTH_MIN, new_console
from raftlab.checker.words import counted

NOT_RUN = "not run"


class Row(NamedTuple):
    """An experiment's result, its directory, and the evidence for a failure as Markdown.

    `findings` are defined in raftlab/checker/findings.py. `reached` and `missed` list situations or phases.
    """

    name: str
    status: str
    why: str = ""
    folder: str = ""
    evidence: str = ""
    findings: Sequence[object] = ()
    reached: Sequence[str] = ()
    missed: Sequence[str] = ()


class Coverage(NamedTuple):
    """The situations that were reached, and a sentence for each gap in coverage."""

    covered: list[str]
    not_covered: list[str]


def coverage(rows: Sequence[Row], impossible: Mapping[str, str], untested: Sequence[str]) -> Coverage:
    """`impossible` maps each skipped experiment to the reason. An inconclusive run covers nothing."""
    covered = {name for row in rows if row.status in ("passed", "failed") for name in row.reached}
    by_reason: dict[str, list[str]] = {}
    for row in rows:
        if row.status == NOT_RUN:
            by_reason.setdefault(row.why, []).append(row.name)
        elif row.status == "inconclusive":
            reason = f"Not reached: {', '.join(row.missed)}." if row.missed else "Inconclusive."
            by_reason.setdefault(reason, []).append(row.name)
    for name, reason in impossible.items():
        by_reason.setdefault(reason, []).append(name)
    return Coverage(sorted(covered), [*(f"{', '.join(names)}: {why}" for why, names in by_reason.items()), *untested])


def wrapped(head: str, text: str, indent: int) -> str:
    """Put the text after its heading if both fit on one line, and below it otherwise."""
    if len(head + text) <= new_console().width:
        return (head + text).rstrip()
    return f"{head.rstrip()}\n{_fill(text, ' ' * indent)}"


def _fill(text: str, first: str) -> str:
    rest, width = " " * len(first), max(new_console().width, len(first) + TEXT_WIDTH_MIN)
    return textwrap.fill(
        text, width, initial_indent=first, subsequent_indent=rest, break_long_words=False, break_on_hyphens=False
    )


def show_table(rows: Sequence[Row], place: str) -> None:
    for row in rows:
        click.echo(wrapped(f"{row.status:<13}{row.name:<32}", row.why, 15))
    statuses = [row.status for row in rows]
    counts = ", ".join(f"{statuses.count(status)} {status}" for status in (*RESULT_STYLES, NOT_RUN))
    click.echo(f"{counted(len(rows), 'experiment')} on {place}: {counts}")
    if _mostly_not_run(rows):
        click.echo("Most experiments did not run. Allow more time: --time-limit 20m")


def show_coverage(found: Coverage) -> None:
    click.echo(f"\n{_fill(', '.join(found.covered) or 'nothing', 'Covered: ')}")
    if found.not_covered:
        click.echo("Not covered:")
    for text in found.not_covered:
        click.echo(_fill(text, "  - "))


def overall(rows: Sequence[Row]) -> str:
    """The overall result: a pass if at least half of the experiments ran and all of those passed."""
    found = {row.status for row in rows}
    if "failed" in found:
        return "failed"
    return (
        "passed" if "passed" in found and found <= {"passed", NOT_RUN} and not _mostly_not_run(rows) else "inconclusive"
    )


def exit_code(rows: Sequence[Row]) -> int:
    """0 if the experiments passed."""
    return 0 if overall(rows) == "passed" else 1


def _mostly_not_run(rows: Sequence[Row]) -> bool:
    return 2 * sum(row.status == NOT_RUN for row in rows) > len(rows)
