"""Explain a failed experiment, using the nodes' log events if available, and their raw output otherwise."""

from collections.abc import Sequence

import click
from rich.console import Console

from raftlab.checker import table
from raftlab.checker.facts import Run
from raftlab.checker.finding_text import by_severity
from raftlab.checker.gather import read_output
from raftlab.checker.times import to_unix_s
from raftlab.checker.verdict import Verdict, Violation
from raftlab.checker.words import counted, shortened
from raftlab.events.columns import show
from raftlab.events.sources import Event, fault_events, time_of
from raftlab.report.foreign import near

LINES_MAX = 8  # per node


def explain(run: Run, found: Verdict, console: Console) -> str:
    """Print the violations. Returns a description of the most serious one; "" if there are none.

    Nodes that log no events can only be observed from outside. Most violations then share a cause, so only one is
    printed, along with the node output around it.
    """
    if not run.outputs:
        table.explain(found, console)
        return found.violations[0].what if found.violations else ""
    shown = [found.violations[number] for number in by_severity(found.violations)[:1]]
    for violation in shown:
        table.show_violation(violation, found.coverage.clients_begin, console, found.coverage.zero)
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
    moments = [one.ts for one in shown] + [one.ts for one in reversed(run.faults)]
    moment = next(filter(None, moments), "")
    if not run.outputs or not moment:
        return []
    at_s = to_unix_s(moment)
    events = near(fault_events(run.faults), at_s, LINES_MAX)
    for path in run.outputs.values():
        events += [{**line, "text": shortened(line["text"])} for line in near(read_output(path), at_s, LINES_MAX)]
    return sorted(events, key=time_of)
