"""The `raftlab experiment` command."""

import random
import re
import shlex
from contextlib import nullcontext
from pathlib import Path
from typing import Any, NamedTuple

import click
import msgspec
from click.core import ParameterSource

from raft_zmq.errors import SettingsError
from raft_zmq.text_file import read_text
from raftlab.checker.gather import gather
from raftlab.described_file import item_line
from raftlab.experiments import catalog
from raftlab.experiments.bug_report import ISSUE, write_bug_report
from raftlab.experiments.catalog import random_experiment
from raftlab.experiments.describe import Experiment, length_s, seconds
from raftlab.experiments.described_server import NOT_FROM_OUTSIDE
from raftlab.experiments.foreign import ForeignServer
from raftlab.experiments.platform import Platform
from raftlab.experiments.platforms import PLACES, PLATFORMS, choose, options_of
from raftlab.experiments.runner import Runner, possible_jobs
from raftlab.experiments.show import Coverage, Row, coverage, exit_code, json_output, overall, show_coverage, show_table
from raftlab.experiments.simulator import BUG_NAMES
from raftlab.foreign.file import describes_pods
from raftlab.learning.lessons.child import check_file
from raftlab.remote.release import release_options

# `all` starts with the experiments that find the most bugs, because a slow server may run out of time.
FIRST = (
    *("leader-isolated", "leader-killed", "leader-restarted", "power-failure", "failing-disk"),
    *("stale-leader-read", "snapshot-catch-up", "follower-isolated", "leader-paused"),
)

DEFAULT = ParameterSource.DEFAULT
FILE = click.Path(path_type=Path, exists=True, dir_okay=False)


class _Results(NamedTuple):
    """The results so far, the reasons why other experiments cannot run, and anything else that is untested."""

    rows: list[Row]
    impossible: dict[str, str]
    untested: list[str]

    def coverage(self) -> Coverage:
        return coverage(*self)


def to_seconds(_: click.Context, parameter: click.Parameter, text: str | None) -> float | None:
    """Parse a duration option such as 90s, 10m or 2h."""
    if text is None:
        return None
    if not re.fullmatch(r"[1-9]\d{0,4}[smh]", text):
        raise click.BadParameter(f"expected a duration such as 90s or 10m, found {text!r}.", param=parameter)
    return seconds(text)


@click.group()
def experiment() -> None:
    """Inject faults into a cluster, and check Raft's guarantees.

    Exit codes: 0 all expectations were met, 1 at least one was not, 2 invalid usage or an invalid file.
    """


@experiment.command("list")
def show_names() -> None:
    """List the experiments and what each one teaches."""
    for name in catalog.names():
        click.echo(f"{name:<28} {catalog.read(catalog.find(name)).lesson}")


@experiment.command()
@click.argument("name")
def show(name: str) -> None:
    """Print the definition of experiment NAME."""
    click.echo(read_text(catalog.find(name)), nl=False)


@experiment.command("run")
@click.argument("name", metavar="NAME|FILE|all")
@click.option(
    "--on",
    "place",
    type=click.Choice(list(PLACES)),
    help="Platform to run the experiment on (default: simulator, or local with --server).",
)
@click.option("--seed", type=int, help="Random seed (default: 1, or a new seed with --duration).")
@click.option("--bug", type=click.Choice(sorted(BUG_NAMES)), help="Inject a known bug into the simulated nodes.")
@click.option("--raft", type=FILE, help="Python file or program that contains your own Raft implementation.")
@click.option(
    "--server",
    type=FILE,
    help="Test your own server, as described in this file (see `raftlab server new`).",
)
@click.option(
    "--duration", callback=to_seconds, help="Repeat the steps in random order for this long, such as 10m or 90s."
)
@click.option(
    "--time-limit",
    callback=to_seconds,
    help="Time after which `all` stops starting experiments (default: 5m with --server, 15m for a running database, "
    "otherwise no limit).",
)
@click.option(
    "--jobs",
    type=click.IntRange(1, 64),
    help="With --on local: experiments that `all` runs in parallel (default: one per two idle cores, up to 4).",
)
@release_options
@click.option(
    "--registry",
    help="With --server: registry that the cluster pulls images from (default: the lab's registry on kind).",
)
@click.option("--yes", is_flag=True, help="Inject faults into existing pods without asking for confirmation.")
@click.option(
    "--json",
    "as_json",
    is_flag=True,
    help="Print the results as one JSON object. All other output goes to standard error.",
)
@click.pass_context
def run_named(call: click.Context, /, as_json: bool, **options: Any) -> None:
    """Run one experiment, or all that the platform supports.

    With --on kubernetes, --namespace and --context select the Helm release.
    """
    results = _Results([], {}, [])
    with json_output(results.rows, results.coverage) if as_json else nullcontext():
        _run(call, results, **options)
    raise SystemExit(exit_code(results.rows))


def _run(
    call: click.Context,
    results: _Results,
    /,
    name: str,
    place: str | None,
    seed: int | None,
    duration: float | None,
    time_limit: float | None,
    jobs: int | None,
    **options: Any,
) -> None:
    """Run the selected experiments, and add their rows to the results."""
    given = [option for option, value in options.items() if value and call.get_parameter_source(option) != DEFAULT]
    place, kind = choose(place, given, is_running=bool(options["server"]) and describes_pods(options["server"]))
    if jobs and jobs > 1 and not kind.cores:
        raise click.UsageError("--jobs needs --on local.")
    if options["raft"]:
        check_file(options["raft"])
    options = {option: value for option, value in options.items() if value and option in options_of(kind)}
    platform = kind(**options)
    chosen, impossible = _choose_experiments(name, place, platform)
    results.impossible.update(impossible)
    results.untested.extend(platform.untested())
    seed = seed if seed is not None else random.randrange(1_000_000) if duration else 1
    words = [
        f"--on {place}",
        f"--seed {seed}",
        *(
            f"--{option}" if value is True else f"--{option} {shlex.quote(str(value))}"
            for option, value in options.items()
        ),
    ]

    def repeat(argument: str, *more: str) -> str:
        return f"raftlab experiment run {shlex.quote(argument)} {' '.join((*words, *more))}"

    platform.agree([*chosen.values()])
    runner = Runner(platform, seed, time_limit or platform.all_s, results.rows)
    with platform:
        if duration:
            command = repeat(name, f"--duration {duration:g}s")
            mixed = random_experiment([*chosen.values()], duration, seed, platform.nodes)
            click.echo(f"Seed {seed}. To repeat the same faults: {command}")
            runner.run_all({command: mixed})
        else:
            commands = {repeat(argument): experiment for argument, experiment in chosen.items()}
            runner.run_all(commands, jobs or possible_jobs(platform.cores))
    if "bug" in options and overall(results.rows) == "passed":
        click.echo("This run did not expose the injected bug. Try another experiment or --seed.")
    if place == "simulator":
        click.echo("Only the Raft core ran, in the simulator. For real nodes, use --on local.")
    if name == "all" and not duration:
        show_table(results.rows, place)
        show_coverage(results.coverage())


@experiment.command("bug-report")
@click.argument("folder", metavar="DIR", type=click.Path(path_type=Path, exists=True, file_okay=False))
@click.option("--time-limit", callback=to_seconds, default="5m", help="Time limit for all runs combined.")
def bug_report(folder: Path, time_limit: float) -> None:
    """Write a bug report for a failed server. DIR is the run's directory.

    Reruns the experiment to find the smallest set of faults that causes the failure. DIR/bug-report then contains an
    issue draft and everything needed to reproduce the failure.
    """
    command = shlex.split(gather(folder).repeat)
    try:
        given = run_named.make_context("run", command[3:]).params
    except click.BadParameter as error:
        raise SettingsError(
            f"{error.message} Run this command from the directory where you ran the experiment."
        ) from None
    if not given["server"]:
        raise SettingsError(f"The run in {folder} did not use --server. To repeat it: {shlex.join(command)}")
    if describes_pods(given["server"]):
        raise SettingsError(f"The lab cannot start this server for a bug report. Send {folder}/report.html instead.")
    nodes, duration, seed = ForeignServer(server=given["server"]), given["duration"], given["seed"]
    chosen, _ = _choose_experiments(given["name"], "local", nodes)
    one = (
        random_experiment([*chosen.values()], duration, seed, nodes.nodes) if duration else next(iter(chosen.values()))
    )
    written = write_bug_report(folder, given["server"], one, seed, time_limit, click.echo)
    click.echo(f"Wrote {written}.zip and the issue draft {written}/{ISSUE}.")


def _choose_experiments(name: str, place: str, platform: Platform) -> tuple[dict[str, Experiment], dict[str, str]]:
    """Return the supported experiments, keyed by command-line argument, and the reason for each unsupported one.

    Raises SettingsError if a single experiment was requested and is unsupported.
    """
    possible, problems = {}, {}
    for argument in catalog.names() if name == "all" else [name]:
        path = catalog.find(argument)
        one = catalog.read(path)
        if found := _problem(path, one, place, platform):
            where, problems[argument] = found
            continue
        try:
            possible[argument] = msgspec.structs.replace(one, nodes=platform.nodes or one.nodes)
        except ValueError as error:  # a step targets a node that does not exist
            where, problems[argument] = str(path), str(error)
    if name != "all" and problems:
        hint = f" Available with --server: {', '.join(_choose_experiments('all', place, platform)[0])}."
        raise SettingsError(f"{where}: {problems[name]}{hint * problems[name].endswith(NOT_FROM_OUTSIDE)}")
    order = {argument: number for number, argument in enumerate(FIRST)}
    ordered = sorted(
        possible.items(), key=lambda item: (order.get(item[0], len(order)), item[1].nodes, length_s(item[1].steps))
    )
    if not platform.starts_nodes:  # a node that loses its disk may never rejoin
        ordered.sort(key=lambda item: any(step.kind.wipes for step in item[1].steps))
    return dict(ordered), problems


def _problem(path: Path, one: Experiment, place: str, platform: Platform) -> tuple[str, str] | None:
    """The location of the first step or situation that these nodes do not support, and the reason."""
    for number, step in enumerate(one.steps):
        problem = platform.forbids(step)
        if step.action not in platform.actions:
            able = [other for other, kind in PLATFORMS.items() if step.action in kind.actions]
            reason = f"{place} does not support {step.action}. Platforms that do: {', '.join(able)}."
            problem = platform.lacks(step.action) or reason
        if problem:
            return f"{path}:{item_line(path, 'steps', number)}", problem
    return next(((str(path), why) for why in map(platform.cannot_reach, one.situations) if why), None)
