"""Print the verdict: a table of all checks, an explanation of each violated rule, and what the evidence covers."""

import datetime
import os
import re
import sys
from collections.abc import Iterator

from rich.console import Console
from rich.text import Text

from raft_zmq.wrapping import GLUE, wrap
from raftlab.verdict.explaining.broken_rules import broken_rules, is_of_the_lab
from raftlab.verdict.inferences.gaps import describe_gap
from raftlab.verdict.reading.gather import REPORT_FILE
from raftlab.verdict.times import with_run_times
from raftlab.verdict.verdict import (
    Check,
    Coverage,
    NodeCoverage,
    Verdict,
    Violation,
    has_incomplete_logs,
    incomplete_headline,
    missing_evidence,
    outage,
)
from raftlab.verdict.words import capitalized, clock, counted

STYLES = {"pass": "green", "fail": "bold red", "inconclusive": "bold yellow"}
RESULT_STYLES = {"passed": "green", "failed": "bold red", "inconclusive": "bold yellow"}
PLAIN_WIDTH = 80  # columns, if the output is not a terminal
TEXT_WIDTH_MIN = 20  # next to a label, in a very narrow terminal
QUOTED = re.compile("'[^']*'|\"[^\"]*\"")
CONTINUED = " \\"


def new_console(*, soft_wrap: bool = False) -> Console:
    """A console for command output. Its width comes from the terminal or from COLUMNS."""
    has_width = sys.stdout.isatty() or "COLUMNS" in os.environ
    return Console(highlight=False, width=None if has_width else PLAIN_WIDTH, soft_wrap=soft_wrap)


def print_wrapped(console: Console, text: str, label: Text | str = "", style: str = "") -> None:
    """Print the text next to the label. Lines break only between words, so paths and URLs stay intact."""
    _print_lines(console, _wrap(text, console.width - len(label)), label, style)


def _wrap(text: str, width: int) -> list[str]:
    return wrap(text, max(width, TEXT_WIDTH_MIN))


def _print_lines(console: Console, lines: list[str], label: Text | str, style: str = "") -> None:
    for number, line in enumerate(lines or [""]):
        console.print(Text.assemble(" " * len(label) if number else label, (line, style)), soft_wrap=True)


def show(verdict: Verdict, is_brief: bool = False) -> None:
    """Print everything, the result last. If `is_brief`, a pass shows only its limits and the result."""
    console = new_console()
    if is_brief and verdict.ok:
        _show_limits(verdict, console)
        _show_result(verdict, console)
        return
    if outage(verdict):  # the other checks can wait until the cluster is back
        _show_result(verdict, console)
        return
    if verdict.violations and is_of_the_lab(verdict):
        _show_cause_and_consequences(verdict, console)
        return
    if has_incomplete_logs(verdict):
        _show_missing_logs(verdict, console)
        return

    _show_checks(verdict.checks, console)
    explain(verdict, console)

    for names, missing in missing_evidence(verdict):
        print_wrapped(console, f"Inconclusive ({names}): {missing}", style=STYLES["inconclusive"])
    _show_limits(verdict, console)

    for line in covered(verdict.coverage):
        print_wrapped(console, line)
    _show_result(verdict, console)


def _show_missing_logs(verdict: Verdict, console: Console) -> None:
    print_wrapped(console, incomplete_headline(verdict), style="bold")
    _show_ending(verdict, console)
    for _, missing in missing_evidence(verdict):
        print_wrapped(console, missing, "Inconclusive: ", STYLES["inconclusive"])
    _show_conclusion(verdict, console)


def _show_result(verdict: Verdict, console: Console) -> None:
    _show_ending(verdict, console)
    _show_conclusion(verdict, console)


def _show_ending(verdict: Verdict, console: Console) -> None:
    if verdict.ending:
        print_wrapped(console, verdict.ending.summary, style="bold")
        for reason in verdict.ending.reasons:
            print_wrapped(console, reason, "  ")


def _show_conclusion(verdict: Verdict, console: Console) -> None:
    """Print what to do next, and the result."""
    for remedy in verdict.remedies:
        print_wrapped(console, f"{remedy.purpose}:")
        _print_lines(console, wrap_command(remedy.command, console.width - 2), "  ")
    print_wrapped(console, conclusion(verdict), style=RESULT_STYLES[verdict.result])


def _show_limits(verdict: Verdict, console: Console) -> None:
    for not_tested in verdict.not_tested:
        print_wrapped(console, not_tested, "Not tested: ")
    if verdict.not_checked:
        print_wrapped(console, f"Not checked, because the nodes logged no events: {', '.join(verdict.not_checked)}")


def _show_cause_and_consequences(verdict: Verdict, console: Console) -> None:
    [cause], consequences = broken_rules(verdict)
    show_violation(verdict.violations[cause.first], verdict.coverage.begin, console, verdict.coverage.zero)
    for heading, broken in consequences.items():
        _list_violations(heading, [verdict.violations[each.first] for each in broken], console)

    print_wrapped(console, f"{REPORT_FILE} and verdict.json have all checks and their evidence.")
    _show_result(verdict, console)


def _list_violations(heading: str, violations: list[Violation], console: Console) -> None:
    """Print a line for each. A simulated one also gets its command, because it replays in seconds."""
    print_wrapped(console, f"{heading}:", style="bold")
    for violation in violations:
        when = f"{clock(violation.ts)}  " if violation.ts else ""
        print_wrapped(console, capitalized(violation.failure or violation.rule), f"  {when}")
        if violation.simulated and violation.repeat:
            label = "    Repeat  "
            _print_lines(console, wrap_command(violation.repeat, console.width - len(label)), label)
    console.print()


def _show_checks(checks: tuple[Check, ...], console: Console) -> None:
    rows = [("status", "check", "evidence"), *((check.status, check.name, _evidence(check)) for check in checks)]
    status_width = max(len(status) for status, _, _ in rows) + 2
    name_width = max(len(name) for _, name, _ in rows) + 2

    for status, name, evidence in rows:
        style = "" if status in STYLES else "bold"
        label = Text.assemble((status.ljust(status_width), STYLES.get(status, style)), (name.ljust(name_width), style))
        print_wrapped(console, evidence, label, style)
    console.print()


def _evidence(check: Check) -> str:
    evidence = f"{check.detail}{_source(check.section)}"
    if check.tested_by:
        evidence += f"; tested by: {', '.join(check.tested_by)}"
    return evidence


def _source(section: str) -> str:
    """Where the paper or the thesis states a rule. Other sections, such as "inputs", only group the checks."""
    return f" ({section})" if any(character.isdigit() for character in section) else ""


def explain(verdict: Verdict, console: Console) -> None:
    """Print one violation of each rule, chronologically, because the first often causes the rest."""
    shown = [verdict.violations[cause.first] for cause in broken_rules(verdict).causes]
    for violation in shown:
        show_violation(violation, verdict.coverage.begin, console, verdict.coverage.zero)
    if rest := len(verdict.violations) - len(shown):
        print_wrapped(console, f"verdict.json lists {counted(rest, 'more violation')} of these rules.")
        console.print()
    if verdict.smallest_faults is not None:
        faults = ", ".join(verdict.smallest_faults) or "none (it fails without faults)"
        print_wrapped(console, f"Smallest failing set of faults: {faults}")


def show_violation(violation: Violation, begin: str, console: Console, zero: str = "") -> None:
    """Print one violation; `begin` is the start of the report's time axis, "" without a report.

    With `zero`, times are shown as seconds since then, matching the experiment's steps and the report.
    """
    source = f" [{violation.finding.id}]" if violation.finding else _source(violation.section)
    head = f"{capitalized(violation.failure or violation.rule)}{source}"
    print_wrapped(console, head, Text.assemble(("FAILED", "bold red"), "  "), "bold")
    print_wrapped(console, violation.what, "  ")

    rows = list(_rows(violation, begin, zero))
    width = max((len(label) for label, _ in rows), default=0)
    for label, text in rows:
        padded = Text.assemble((f"  {label:<{width}}  ", "dim"))
        breaks = wrap_command if label == "Repeat" else wrap
        _print_lines(console, breaks(text, console.width - len(padded)), padded)
    console.print()


def wrap_command(command: str, width: int) -> list[str]:
    """Wrap a command with shell line continuations. To keep its meaning, no line ends inside quotes or an escape."""
    if len(command) <= width or "\\" in command or not command.isprintable():
        return [command]

    glued = QUOTED.sub(lambda quoted: quoted[0].replace(" ", GLUE), command)
    *first, last = _wrap(glued, width - len(CONTINUED))
    return [*(line + CONTINUED for line in first), last]


def _rows(violation: Violation, begin: str, zero: str) -> Iterator[tuple[str, str]]:
    def in_run_time(text: str) -> str:
        return with_run_times(text, zero, 0.0 if zero else None)

    at = clock(violation.ts)
    when = f"{in_run_time(at)} ({at} UTC)" if zero and at else at  # the logs have UTC
    term = f"term {violation.term}" if violation.term else ""
    moment = ", ".join(filter(None, (when, term)))
    if moment:
        yield "When", moment
    if violation.simulated:
        yield "Found", "in the simulator, with the deployed code on nodes n1, n2, …"
    if violation.function:
        yield "Look at", violation.function

    if violation.claim and not violation.finding:
        yield "Rule", f"{violation.rule}: {violation.claim[:1].lower()}{violation.claim[1:]}"
    for number, reason in enumerate(violation.why):
        yield "" if number else "Evidence", in_run_time(reason)
    for number, cause in enumerate(violation.usual_causes):
        yield "" if number else "Usual causes", cause

    if begin and violation.ts:
        yield "See", f"{REPORT_FILE}#t={_seconds(begin, violation.ts):.3f}"
    if violation.evidence:
        yield "Logs", ", ".join(violation.evidence)
    if violation.repeat:
        yield "Repeat", violation.repeat


def _seconds(begin: str, end: str) -> float:
    """The position on the report's time axis, which starts at a whole millisecond."""
    first, last = map(datetime.datetime.fromisoformat, (begin, end))
    return (last - first).total_seconds() + first.microsecond % 1000 / 1e6


def covered(coverage: Coverage) -> Iterator[str]:
    """Describe the time span that the evidence covers."""
    if coverage.judged_from:
        yield f"The verdict covers only the time since {clock(coverage.judged_from)} UTC."
    elif coverage.begin:
        yield f"The logs cover {clock(coverage.begin)} to {clock(coverage.end)} UTC."
    else:
        return

    if any(node.state or node.gaps for node in coverage.nodes):
        yield from map(_covered_by, coverage.nodes)
    if coverage.clients_begin:
        yield f"The clients' operations cover {clock(coverage.clients_begin)} to {clock(coverage.clients_end)}."


def _covered_by(node: NodeCoverage) -> str:
    parts = [describe_gap(gap) for gap in node.gaps]
    if node.begin:
        day = "" if node.begin[:10] == node.end[:10] else f"{node.begin[:10]} "
        parts = [f"{day}{clock(node.begin)} to {clock(node.end)}", *(parts or ["no gaps"])]
    if node.state not in ("", "running", "stopped"):
        parts.append(f"not running ({node.state})")
    return f"{node.node}: {'; '.join(parts) or 'no events'}."


def conclusion(verdict: Verdict) -> str:
    """Summarize the verdict in one line."""
    if outage(verdict):
        return "VERDICT: inconclusive, because the cluster does not work"
    if has_incomplete_logs(verdict):
        return "VERDICT: inconclusive, because the missing lines could hide a violation"

    passed = sum(check.status == "pass" for check in verdict.checks)
    details = ""
    for status, word in (("fail", "failed"), ("inconclusive", "inconclusive")):
        names = [check.name for check in verdict.checks if check.status == status]
        if names:
            details += f"; {word}: {', '.join(names)}"
    return f"VERDICT: {verdict.result}, {passed} of {len(verdict.checks)} checks passed{details}"
