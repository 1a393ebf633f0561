"""Present results: as text for a terminal, as Markdown for an issue or a CI summary, and as JSON for programs."""

import contextlib
import re
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

import click
import msgspec
from rich.console import Console
from rich.text import Text

from raft_zmq.errors import RaftLabError
from raft_zmq.wrapping import wrap
from raftlab.clusters.log_command.columns import sentence, show
from raftlab.clusters.log_command.sources import Event, fault_events, time_of
from raftlab.experiments.judging.expectations import Result
from raftlab.verdict import printed_verdict as verdict_table
from raftlab.verdict.explaining.finding_text import by_severity
from raftlab.verdict.facts import Run
from raftlab.verdict.printed_verdict import RESULT_STYLES, TEXT_WIDTH_MIN, new_console
from raftlab.verdict.reading.gather import read_output
from raftlab.verdict.report.foreign import near
from raftlab.verdict.times import to_unix_s
from raftlab.verdict.verdict import Verdict, Violation
from raftlab.verdict.words import clock, counted, shortened

NOT_RUN = "not run"
LINES_MAX = 8  # per node
FENCE = "```"
INTERRUPTED = "The run was interrupted."


class ResultRow(NamedTuple):
    """An experiment's result, its directory, and the evidence for a failure as Markdown.

    `findings` are defined in raftlab/verdict/findings.py. `reached` and `missed` list situations or phases.
    """

    name: str
    status: str
    why: str = ""
    folder: str = ""
    evidence: str = ""
    findings: Sequence[object] = ()
    reached: Sequence[str] = ()
    missed: Sequence[str] = ()


class SituationCoverage(NamedTuple):
    """The situations that were reached, and a sentence for each gap in coverage."""

    covered: list[str]
    not_covered: list[str]


def coverage(rows: Sequence[ResultRow], impossible: Mapping[str, str], untested: Sequence[str]) -> SituationCoverage:
    """Summarize which situations the experiments reached, and what remained untested.

    `impossible` maps each skipped experiment to the reason. An inconclusive run covers nothing.
    """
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

    gaps = [f"{', '.join(names)}: {why}" for why, names in by_reason.items()]
    return SituationCoverage(sorted(covered), [*gaps, *untested])


def wrapped(head: str, text: str, indent: int) -> str:
    """Put the text after its heading if both fit on one line, and below it otherwise."""
    if len(head + text) <= new_console().width:
        return (head + text).rstrip()
    return f"{head.rstrip()}\n{fill(text, ' ' * indent)}"


def fill(text: str, first: str = "", indent: int = 0) -> str:
    rest = " " * (indent or len(first))
    width = max(new_console().width, len(first) + TEXT_WIDTH_MIN)
    return "\n".join(wrap(text, width, first, rest))


def show_results(results: Sequence[Result], console: Console) -> None:
    for result in results:
        head = f"  {result.status:<13}{result.expectation + ' ':<28}"
        line = Text(wrapped(head, result.detail, indent=17))
        line.stylize(RESULT_STYLES[result.status], start=0, end=15)
        console.print(line)


def show_table(rows: Sequence[ResultRow], place: str) -> None:
    for row in rows:
        click.echo(wrapped(f"{row.status:<13}{row.name:<32}", row.why, indent=15))

    statuses = [row.status for row in rows]
    counts = ", ".join(f"{statuses.count(status)} {status}" for status in (*RESULT_STYLES, NOT_RUN))
    click.echo(f"{counted(len(rows), 'experiment')} on {place}: {counts}")
    if _mostly_not_run(rows):
        click.echo("Most experiments did not run. Allow more time: --time-limit 20m")


def show_coverage(found: SituationCoverage) -> None:
    click.echo(f"\n{fill(', '.join(found.covered) or 'nothing', 'Covered: ')}")
    if found.not_covered:
        click.echo("Not covered:")
    for text in found.not_covered:
        click.echo(fill(text, "  - "))


def overall(rows: Sequence[ResultRow]) -> str:
    """The overall result: a pass if at least half of the experiments ran and all of those passed."""
    found = {row.status for row in rows}
    if "failed" in found:
        return "failed"
    if found - {NOT_RUN} == {"passed"} and not _mostly_not_run(rows):
        return "passed"
    return "inconclusive"


def exit_code(rows: Sequence[ResultRow]) -> int:
    """0 if the experiments passed."""
    return 0 if overall(rows) == "passed" else 1


def _mostly_not_run(rows: Sequence[ResultRow]) -> bool:
    return 2 * sum(row.status == NOT_RUN for row in rows) > len(rows)


def explain(run: Run, found: Verdict, console: Console) -> str:
    """Print the violations. Returns a description of the most serious one; "" if there are none.

    Nodes that log no events can only be observed from outside. Most violations then share a cause, so only one is
    printed, along with the node output around it.
    """
    if not run.outputs:
        verdict_table.explain(found, console)
        return found.violations[0].what if found.violations else ""

    shown = [found.violations[number] for number in by_severity(found.violations)[:1]]
    for violation in shown:
        verdict_table.show_violation(violation, found.coverage.clients_begin, console, found.coverage.zero)
    if rest := len(found.violations) - len(shown):
        console.print(f"verdict.json lists {counted(rest, 'more violation')}.\n")

    events = around(run, shown)
    if any(event["node"] for event in events):
        click.echo("Node output around that time:")
        show(list(run.outputs), events)
        click.echo()
    return shown[0].what if shown else ""


def around(run: Run, shown: Sequence[Violation]) -> list[Event]:
    """The faults and each node's output around the first violation, or else around the last fault."""
    moments = [violation.ts for violation in shown] + [fault.ts for fault in reversed(run.faults)]
    moment = next(filter(None, moments), "")
    if not run.outputs or not moment:
        return []

    at_s = to_unix_s(moment)
    events = near(fault_events(run.faults), at_s, LINES_MAX)
    for path in run.outputs.values():
        events += [{**line, "text": shortened(line["text"])} for line in near(read_output(path), at_s, LINES_MAX)]
    return sorted(events, key=time_of)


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


@contextlib.contextmanager
def json_output(
    rows: Sequence[ResultRow], cover: Callable[[], SituationCoverage] = lambda: SituationCoverage([], [])
) -> Iterator[None]:
    """Print the rows as one JSON object at the end, even after an error. All other output goes to standard error."""
    output = sys.stdout
    problem = INTERRUPTED
    try:
        with contextlib.redirect_stdout(sys.stderr):
            yield
        problem = ""
    except (RaftLabError, click.ClickException) as error:
        problem = str(error)
        raise
    except Exception as error:
        problem = f"The lab raised {type(error).__name__}: {error}"
        raise
    finally:
        result = "inconclusive" if problem and overall(rows) == "passed" else overall(rows)
        coverage = cover()
        found = {
            "result": result,
            "error": problem,
            "interrupted": problem == INTERRUPTED,
            "experiments": [row._asdict() for row in rows],
            **coverage._asdict(),
            "markdown": _as_markdown(result, problem, rows, coverage),
        }
        click.echo(msgspec.json.format(msgspec.json.encode(found, enc_hook=str)), file=output)


def _as_markdown(result: str, problem: str, rows: Sequence[ResultRow], coverage: SituationCoverage) -> str:
    """The results as Markdown: either the error, or a table and the evidence for each failure."""
    return paragraphs(
        f"### Experiments: {result}",
        code([problem]) if problem else "",
        table(("result", "experiment", "why"), [(row.status, row.name, row.why) for row in rows]) if rows else "",
        folded("Not covered", coverage.not_covered),
        *(f"#### {row.name}\n\n{row.evidence}" for row in rows if row.evidence),
    )
