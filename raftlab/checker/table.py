"""Print the verdict: a table of all checks, an explanation of each broken rule, and what the evidence covers."""

import datetime
import os
import sys
from collections.abc import Iterator

from rich import box
from rich.console import Console, JustifyMethod
from rich.table import Table
from rich.text import Text

from raftlab.checker.gather import REPORT_FILE
from raftlab.checker.verdict import Coverage, Verdict, Violation
from raftlab.checker.words import clock, counted

STYLES = {"pass": "green", "fail": "bold red", "inconclusive": "bold yellow"}
RESULT_STYLES = {"passed": "green", "failed": "bold red", "inconclusive": "bold yellow"}
PLAIN_WIDTH = 200  # columns, if the output is not a terminal
WIDE_TABLE = 120  # columns


def new_console(*, soft_wrap: bool = False) -> Console:
    """A console for the output of commands, as wide as the terminal or as COLUMNS says."""
    has_width = sys.stdout.isatty() or "COLUMNS" in os.environ
    return Console(highlight=False, width=None if has_width else PLAIN_WIDTH, soft_wrap=soft_wrap)


def show(verdict: Verdict) -> None:
    """Print everything, the result last."""
    console = new_console()
    console.print(_checks(verdict, console))
    explain(verdict, console)
    for check in verdict.checks:
        for missing in check.missing:
            console.print(Text(f"{check.name} lacks evidence: {missing}", STYLES["inconclusive"]), soft_wrap=True)
    if verdict.not_checked:
        rules = ", ".join(verdict.not_checked)
        console.print(Text(f"Not checked, because there are no log events of nodes: {rules}"), soft_wrap=True)
    for line in covered(verdict.coverage):
        console.print(Text(line), soft_wrap=True)
    console.print(Text(conclusion(verdict), RESULT_STYLES[verdict.result]), soft_wrap=True)


def _checks(verdict: Verdict, console: Console) -> Table:
    """A narrow table leaves the sections of the paper to the report, and the counts to the evidence."""
    is_wide = console.width >= WIDE_TABLE
    columns = ("check", "section", "status", "checked", "evidence") if is_wide else ("check", "status", "evidence")
    table = Table(box=box.SIMPLE_HEAD if console.is_terminal else None, pad_edge=False)
    for column in columns:
        justify: JustifyMethod = "right" if column == "checked" else "left"
        table.add_column(column, justify=justify, overflow="fold", no_wrap=column != "evidence")
    for check in verdict.checks:
        cells = {
            "check": Text(check.name),
            "section": Text(check.section),
            "status": Text(check.status, STYLES[check.status]),
            "checked": Text(str(check.checked)),
            "evidence": Text(check.detail),
        }
        table.add_row(*(cells[column] for column in columns))
    return table


def explain(verdict: Verdict, console: Console) -> None:
    """Print the first violation of each broken rule, in the order of time: the first one often causes the others."""
    shown = {one.rule: one for one in reversed(verdict.violations)}
    for violation in sorted(shown.values(), key=verdict.violations.index):
        show_violation(violation, verdict.coverage.begin, console)
    if rest := len(verdict.violations) - len(shown):
        console.print(Text(f"verdict.json lists {counted(rest, 'more violation')} of these rules.\n"))
    if verdict.smallest_faults is not None:
        faults = ", ".join(verdict.smallest_faults) or "none is needed"
        console.print(Text(f"Smallest set of faults that causes it: {faults}"), soft_wrap=True)


def show_violation(violation: Violation, begin: str, console: Console) -> None:
    """Print one violation; `begin` is the start of the report's time axis, "" without a report."""
    section = f" ({violation.section})" if violation.section else ""
    head = Text.assemble(("FAILED", "bold red"), "  ", (f"{violation.rule}{section}", "bold"))
    moment = ", ".join(filter(None, (f"term {violation.term}" * bool(violation.term), clock(violation.ts))))
    console.print(head, Text(moment, "dim"), sep="    ", soft_wrap=True)
    rows = Table.grid(padding=(0, 2))
    rows.add_column(no_wrap=True, style="dim")
    rows.add_column(overflow="fold")
    for label, text in _rows(violation, begin):
        rows.add_row(f"  {label}", Text(text))
    console.print(Text(f"  {violation.what}"), soft_wrap=not console.is_terminal)
    console.print(rows)
    console.print()


def _rows(violation: Violation, begin: str) -> Iterator[tuple[str, str]]:
    if violation.finding:
        yield "Finding", violation.finding.id
    if violation.claim:
        yield "Rule", violation.claim
    for number, reason in enumerate(violation.why):
        yield "" if number else "Why", reason
    for number, cause in enumerate(violation.usual_causes):
        yield "" if number else "Usual causes", cause
    if begin and violation.ts:
        yield "See", f"{REPORT_FILE}#t={_seconds(begin, violation.ts):.3f}"
    if violation.evidence:
        yield "Logs", ", ".join(violation.evidence)
    if violation.repeat:
        yield "Repeat", violation.repeat


def _seconds(begin: str, end: str) -> float:
    """The time on the axis of the report, which begins at a whole millisecond."""
    first, last = map(datetime.datetime.fromisoformat, (begin, end))
    return (last - first).total_seconds() + first.microsecond % 1000 / 1e6


def covered(coverage: Coverage) -> Iterator[str]:
    """Say which time the evidence covers."""
    if not coverage.begin:
        return
    yield f"The logs cover {clock(coverage.begin)} to {clock(coverage.end)} UTC."
    if coverage.clients_begin:
        yield f"The clients' operations cover {clock(coverage.clients_begin)} to {clock(coverage.clients_end)}."


def conclusion(verdict: Verdict) -> str:
    """Summarize the verdict in one line."""
    passed = sum(check.status == "pass" for check in verdict.checks)
    details = ""
    for status, word in (("fail", "failed"), ("inconclusive", "inconclusive")):
        names = [check.name for check in verdict.checks if check.status == status]
        details += f"; {word}: {', '.join(names)}" if names else ""
    return f"VERDICT: {verdict.result}, {passed} of {len(verdict.checks)} checks passed{details}"
