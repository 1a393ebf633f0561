"""The `raftlab experiment` command."""

import random
import re
import shlex
from contextlib import nullcontext
from pathlib import Path
from typing import Any, NamedTuple

import click
from click.core import ParameterSource

from raft_zmq.errors import SettingsError
from raft_zmq.text_file import read_text
from raftlab.cli.experiment_selection import Selection, select
from raftlab.cli.platforms import PLACES, choose, options_of
from raftlab.clusters.kubernetes.release import release_name_option, release_options
from raftlab.experiments.our_nodes.simulator import BUG_NAMES
from raftlab.experiments.plan import catalog
from raftlab.experiments.plan.catalog import random_experiment
from raftlab.experiments.plan.experiment_format import Experiment, seconds
from raftlab.experiments.plan.random_steps import drawn
from raftlab.experiments.platform import Platform
from raftlab.experiments.run_folder import link_to, recorded_experiment
from raftlab.experiments.runner import Runner, possible_jobs
from raftlab.experiments.show import (
    ResultRow,
    SituationCoverage,
    coverage,
    exit_code,
    json_output,
    overall,
    show_coverage,
    show_table,
)
from raftlab.learning.lessons.child import check_file
from raftlab.servers.bug_report import ISSUE, write_bug_report
from raftlab.servers.own_deployment.run import DeploymentRun
from raftlab.servers.platforms.server_platform import ForeignServer
from raftlab.servers.server_yaml.reading import describes_pods, read_running
from raftlab.verdict.reading.gather import gather

DEFAULT = ParameterSource.DEFAULT
FILE = click.Path(path_type=Path, exists=True, dir_okay=False)


class _Results(NamedTuple):
    """The results so far, the reasons why other experiments cannot run, and anything else that is untested."""

    rows: list[ResultRow]
    impossible: dict[str, str]
    untested: list[str]

    def coverage(self) -> SituationCoverage:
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
    "--duration", callback=to_seconds, help="Draw random steps, which may overlap, for this long, such as 10m or 90s."
)
@click.option(
    "--time-limit",
    callback=to_seconds,
    help="Time after which `all` stops starting experiments (default: 7m with --server, 15m for a running database, "
    "otherwise no limit).",
)
@click.option(
    "--jobs",
    type=click.IntRange(1, 64),
    help="With --on local: experiments that `all` runs in parallel (default: one per two idle cores, up to 4).",
)
@release_options
@release_name_option
@click.option(
    "--registry",
    help="With --server: registry that the cluster pulls images from (default: the lab's registry on kind).",
)
@click.option("--yes", is_flag=True, help="Inject faults into existing pods without asking for confirmation.")
@click.option("--link", type=click.Path(path_type=Path), help="Point this symbolic link to the newest run's directory.")
@click.option(
    "--json",
    "as_json",
    is_flag=True,
    help="Print the results as one JSON object. All other output goes to standard error.",
)
@click.pass_context
def run_named(call: click.Context, /, as_json: bool, **options: Any) -> None:
    """Run one experiment, or all that the platform supports.

    With --on kubernetes, --context, --namespace and --release select the Helm release.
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
    link: Path | None,
    **options: Any,
) -> None:
    """Run the selected experiments, and add their rows to the results."""
    given = [option for option, value in options.items() if value and call.get_parameter_source(option) != DEFAULT]
    is_running = bool(options["server"]) and describes_pods(options["server"])
    place, kind = choose(place, given, is_running)
    if jobs and jobs > 1 and not kind.cores:
        raise click.UsageError("--jobs needs --on local.")
    if options["raft"]:
        check_file(options["raft"])

    if is_running and name == "all" and not duration and read_running(options["server"]).manifests:
        deployment = DeploymentRun(options["server"], options["context"], results.rows, results.untested)
        link_to(deployment.run(seed or 1, time_limit), link)
        return

    options = {option: value for option, value in options.items() if value and option in options_of(kind)}
    platform = kind(**options)
    selection = select(name, place, platform, repeats=bool(duration))
    results.impossible.update(selection.impossible)
    results.untested.extend([*platform.untested(), *selection.left_out])

    if seed is None:
        seed = random.randrange(1_000_000) if duration else 1
    repeated_options = {"on": place, "seed": seed, **options}
    if duration:
        repeated_options["duration"] = f"{duration:g}s"
    planned = _plan(name, selection, platform, seed, duration)
    commands = {_command(argument, repeated_options): one for argument, one in planned.items()}

    platform.agree([*selection.chosen.values()])
    runner = Runner(platform, seed, time_limit or platform.all_s, results.rows)
    with platform:
        if duration:
            click.echo(f"Seed {seed}. To repeat the same faults: {_command(name, repeated_options)}")
        try:
            runner.run_all(commands, jobs or possible_jobs(platform.cores))
        finally:
            if folders := [row.folder for row in results.rows if row.folder]:
                link_to(Path(folders[-1]), link)

    if "bug" in options and overall(results.rows) == "passed":
        click.echo("This run did not expose the injected bug. Try another experiment or --seed.")
    if place == "simulator":
        click.echo("Only the Raft core ran, in the simulator. For real nodes, use --on local.")
    if name == "all" and not duration:
        show_table(results.rows, place)
        show_coverage(results.coverage())
    else:
        for left_out in selection.left_out:
            click.echo(f"Not tested: {left_out}")


def _plan(
    name: str, selection: Selection, platform: Platform, seed: int, duration_s: float | None
) -> dict[str, Experiment]:
    """The experiments with their final steps, keyed by command-line argument. A duration mixes them into one."""
    if not duration_s:
        return {argument: drawn(one, seed) for argument, one in selection.chosen.items()}

    chosen = list(selection.chosen.values())
    return {name: random_experiment(chosen, duration_s, seed, platform.nodes, overlap=not platform.why_no_overlap)}


def _command(argument: str, options: dict[str, object]) -> str:
    """The command that runs an experiment with these options."""
    words = ["raftlab", "experiment", "run", argument]
    for option, value in options.items():
        words.append(f"--{option}")
        if value is not True:
            words.append(str(value))
    return shlex.join(words)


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

    failed = recorded_experiment(folder)
    if failed is None:
        platform = ForeignServer(server=given["server"])
        selection = select(given["name"], "local", platform)
        (failed,) = _plan(given["name"], selection, platform, given["seed"], given["duration"]).values()

    written = write_bug_report(folder, given["server"], failed, given["seed"], time_limit, click.echo)
    click.echo(f"Wrote {written}.zip and the issue draft {written}/{ISSUE}.")
