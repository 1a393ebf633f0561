"""The command `raftlab log`."""

import os
import sys
import tempfile
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain
from pathlib import Path

import click
from click.core import ParameterSource

from raft_zmq.errors import SettingsError
from raftlab.clusters.kubernetes.release import Release, release_name_option, release_options
from raftlab.clusters.log_command import columns, sources
from raftlab.clusters.log_command.selection import EventFilter, check_key, check_nodes, find_situation, listing, span
from raftlab.clusters.log_command.sources import Event
from raftlab.verdict.explaining.fault_words import faults_of
from raftlab.verdict.explaining.situations import Chapter, situations_of, zero_ts
from raftlab.verdict.facts import Run
from raftlab.verdict.reading.gather import EXPERIMENT_FILE, gather
from raftlab.verdict.times import seconds, to_unix_s
from raftlab.verdict.words import clock, in_order


@click.command("log")
@click.argument(
    "folder", metavar="[DIR]", required=False, type=click.Path(exists=True, file_okay=False, path_type=Path)
)
@click.option("--situation", "-s", metavar="NAME", help="Only this situation: its number, or a part of its title.")
@click.option("--node", "nodes", metavar="NAME", multiple=True, help="Only this node. Repeat it for several nodes.")
@click.option("--from", "since", metavar="TIME", help="Start, in seconds as in the report (22.5) or UTC (12:03:41.2).")
@click.option("--to", "until", metavar="TIME", help="End, in the same form.")
@click.option("--key", metavar="KEY", help="Only the logged writes to this key.")
@click.option("--elections", is_flag=True, help="Only elections and faults.")
@click.option("--follow", "-f", is_flag=True, help="Keep printing new events until Ctrl-C.")
@release_options
@release_name_option
def log(
    folder: Path | None,
    follow: bool,
    namespace: str,
    context: str,
    release: str = "",
    *,
    situation: str | None = None,
    nodes: Sequence[str] = (),
    since: str | None = None,
    until: str | None = None,
    key: str | None = None,
    elections: bool = False,
) -> None:
    """Show all nodes' events as one merged log.

    Each node has its own column, and each situation and fault is marked. In an experiment, --situation selects a
    fault.

    DIR is a run directory in artifacts/, or the directory of a cluster started with `raftctl local up`. Without DIR,
    --namespace or --follow shows the events of the nodes on Kubernetes.

    \b
    raftlab log artifacts/latest --situation diverged
    raftlab log artifacts/latest --elections --from 20 --to 25
    raftlab log --follow /tmp/raft
    raftlab log --namespace raft --key color
    """
    if follow and (situation or since or until):
        raise click.UsageError("--follow cannot be combined with --situation, --from or --to.")
    if not (folder or follow or _names_a_release()):
        raise click.UsageError("Specify a run directory, or --namespace for the nodes on Kubernetes.")

    selection = EventFilter(nodes, key or "", elections)
    pods = Release(context, namespace, release)
    if follow:
        _follow(folder, pods, selection)
    else:
        run, events = _read_run(folder) if folder else _read_pods(pods)
        _page(_lines(run, events, selection, situation or "", since or "", until or ""))


def _names_a_release() -> bool:
    source_of = click.get_current_context().get_parameter_source
    return any(source_of(name) != ParameterSource.DEFAULT for name in ("namespace", "context", "release"))


def _follow(folder: Path | None, pods: Release, selection: EventFilter) -> None:
    if folder:
        _read_events(folder)
    commands = sources.file_commands(folder) if folder else sources.pod_commands(pods)
    check_nodes(selection.nodes, list(commands))

    earlier = {} if folder else {pod: sources.pod_lines(pods, pod) for pod in commands}
    shown = [node for node in commands if node in (selection.nodes or commands)]
    columns.show(shown, selection.of(chain.from_iterable(sources.follow(commands, earlier))))


def _read_events(folder: Path) -> list[Event]:
    """Read the events of the run in this directory. Raises SettingsError if there are none."""
    if events := sources.read_folder(folder):
        return events

    if runs := sorted(f"\n  {path.parent}" for path in folder.glob(f"*/{EXPERIMENT_FILE}")):
        raise SettingsError(f"{folder} has a directory for each experiment. Choose one:{''.join(runs)}")
    raise SettingsError(
        f"{folder} contains no node events. Use a run directory in artifacts/, "
        "or the directory passed to `raftctl local up --dir`."
    )


def _read_run(folder: Path) -> tuple[Run, list[Event]]:
    """Read a run, and return it with its events in chronological order.

    The events have the same faults as the report, including those that only the nodes have logged.
    """
    logged = [event for event in _read_events(folder) if event["node"]]
    run = gather(folder)
    faults = [fault | {"text": f"Fault: {fault['text']}"} for fault in sources.fault_events(faults_of(run))]
    return run, sorted([*faults, *logged], key=sources.time_of)


def _read_pods(pods: Release) -> tuple[Run, list[Event]]:
    with tempfile.TemporaryDirectory() as name:
        for problem in sources.save_pod_logs(pods, Path(name)):
            click.echo(f"Warning: {problem}", err=True)
        if not sources.read_folder(Path(name)):
            raise SettingsError(f"Found no node events in the namespace {pods.namespace}.")
        return _read_run(Path(name))


def _lines(run: Run, events: list[Event], selection: EventFilter, wanted: str, since: str, until: str) -> Iterator[str]:
    """The text of a selection. Raises SettingsError at once, before a pager can start."""
    nodes = in_order({*sources.names_of(events), *run.outputs})  # a system under test may print nothing
    check_nodes(selection.nodes, nodes)
    check_key(selection.key, events)

    zero_s = round(to_unix_s(zero_ts(run) or events[0]["ts"]), 3)
    situations = dict(enumerate(situations_of(run), start=1))
    has_headings = run.fault_scenario or (wanted and not run.is_scripted)
    headings = [_heading(number, found, zero_s) for number, found in situations.items() if has_headings]

    begin, end = span(since, until, zero_s)
    footer = []
    if wanted:
        situation = find_situation(wanted, situations)
        begin, end = max(begin, situation.begin), min(end, situation.end)
        footer = ["", "Select another situation with --situation NUMBER:", listing(situations)]

    selected = list(selection._replace(begin=begin, end=end).of(sorted([*headings, *events], key=sources.time_of)))
    if not selected:
        raise SettingsError(f"No event matches. The log covers {_extent(events, zero_s)}.")

    is_like_report = (wanted or since or until) and ":" not in since + until
    shown = [node for node in nodes if node in (selection.nodes or nodes)]
    return chain(columns.lines(shown, selected, zero_s if is_like_report else None), footer)


def _heading(number: int, situation: Chapter, zero_s: float) -> Event:
    text = f"Situation {number}: {situation.title} (at {seconds(to_unix_s(situation.begin) - zero_s)})"
    what = situation.action or " ".join(claim.text for claim in situation.claims)
    about = f"{what} {situation.duty}"
    return {"ts": situation.begin, "node": "", "event": "situation", "text": text, "about": about}


def _extent(events: Sequence[Event], zero_s: float) -> str:
    first, last = events[0]["ts"], events[-1]["ts"]
    in_seconds = " to ".join(seconds(to_unix_s(ts) - zero_s) for ts in (first, last))
    return f"{in_seconds} ({clock(first)} to {clock(last)} UTC)"


def _page(lines: Iterable[str]) -> None:
    if not sys.stdout.isatty():
        for line in lines:
            click.echo(line)
        return

    os.environ.setdefault("LESS", "-FRX")  # as git does: keep the colors, and do not page what fits on the screen
    click.echo_via_pager("\n".join(lines))
