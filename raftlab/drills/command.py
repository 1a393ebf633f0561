"""The `raftlab drill` commands."""

import shlex
import textwrap
import time
from pathlib import Path

import click

from raft_zmq.client.command_line import CommandGroup
from raft_zmq.errors import RaftLabError, SettingsError
from raftlab.drills.companion import STATE
from raftlab.drills.kubernetes import KubernetesSituation
from raftlab.drills.local import LocalSituation
from raftlab.drills.situation import DrillState, Situation, load_state, own_files
from raftlab.drills.table import DRILLS, Drill
from raftlab.remote.kubernetes.release import lab_context

FOLDER = Path("build") / "drill"
NAMESPACE = "drill"
PLACES: dict[str, type[Situation]] = {"local": LocalSituation, "kubernetes": KubernetesSituation}

_dir_option = click.option(
    "--dir", "directory", type=click.Path(path_type=Path, file_okay=False), default=FOLDER, help="Drill directory."
)


@click.group(cls=CommandGroup)
def drill() -> None:
    """Practice diagnosing and repairing a broken cluster.

    A drill starts three nodes and a customer who writes to them. You see only what an operator would see.
    """


@drill.command("list")
def list_drills() -> None:
    """List all drills and where they run."""
    for each in DRILLS:
        click.echo(f"{each.name:<16} {each.title:<44} {', '.join(each.ways)}")


@drill.command()
@click.argument("name")
@click.option(
    "--on",
    "place",
    type=click.Choice(list(PLACES)),
    default="local",
    help="Where the nodes run: as local processes, or in the kind cluster created by `make lab`.",
)
@click.option("--namespace", "-n", default=NAMESPACE, help="Namespace to create for a drill on Kubernetes.")
@_dir_option
def start(name: str, place: str, namespace: str, directory: Path) -> None:
    """Start the drill NAME and show its alert or message."""
    chosen = _find(name, place)
    if directory.exists():
        if (directory / STATE).exists():
            _load(directory).end()
        elif own_files(directory):
            raise SettingsError(f"{directory} exists and is not a drill. Choose another directory with --dir.")
    state = DrillState(name, time.time())
    if place == "kubernetes":
        state.context, state.namespace = lab_context(), namespace
    situation = _situation(directory, state)
    click.echo("Starting the cluster …")
    situation.claim()
    directory.mkdir(parents=True, exist_ok=True)
    situation.save()
    situation.start()
    situation.wait_for_orders()
    click.echo("Injecting the problem …")
    chosen.prepare(situation)
    situation.state.started_s = time.time()
    situation.save()
    click.echo(f"\n{_wrap(_fill(chosen.sees, situation))}\n")
    click.echo(situation.first_steps())
    click.echo(f"When you are done: raftlab drill check{_option(directory)}")


@drill.command()
@_dir_option
def check(directory: Path) -> None:
    """Check whether the problem is solved, and report downtime and data loss.

    Exits with code 1 if it is not solved yet. Otherwise, the drill ends and its nodes are stopped.
    """
    situation = _load(directory)
    chosen = _find(situation.state.drill, _place(situation.state))
    if problems := _problems(chosen, situation):
        click.echo("Not solved yet:\n")
        for problem in problems:
            click.echo(_wrap(f"  {problem}"))
        raise SystemExit(1)
    minutes, seconds = divmod(round(time.time() - situation.state.started_s), 60)
    lost, total = len(situation.lost_orders()), len(situation.orders())
    click.echo(f"Solved in {minutes} min {seconds} s.\n")
    click.echo(f"  The longest outage lasted {situation.longest_wait_s():.1f} s.")
    click.echo(_wrap(f"  {lost} of {total} acknowledged writes were lost{_because(chosen, lost)}."))
    click.echo(f"  Solution: {_fill(chosen.ways[_place(situation.state)], situation)}")
    situation.end()


@drill.command()
@_dir_option
def stop(directory: Path) -> None:
    """Give up on the drill and show its solution."""
    situation = _load(directory)
    place = _place(situation.state)
    click.echo(f"Solution: {_fill(_find(situation.state.drill, place).ways[place], situation)}")
    situation.end()


def _find(name: str, place: str) -> Drill[Situation]:
    """The drill with this name. Raises SettingsError."""
    possible = {each.name: each for each in DRILLS if place in each.ways}
    if name not in possible:
        raise SettingsError(f"No drill {name!r} on {place}. Choose one of {', '.join(possible)}.")
    return possible[name]


def _load(directory: Path) -> Situation:
    """Resume the drill in this directory. Raises SettingsError."""
    return _situation(directory, load_state(directory))


def _situation(directory: Path, state: DrillState) -> Situation:
    return PLACES[_place(state)](directory, state)


def _place(state: DrillState) -> str:
    return "kubernetes" if state.namespace else "local"


def _problems(chosen: Drill[Situation], situation: Situation) -> list[str]:
    try:
        return [*situation.unhealthy(), *chosen.check(situation)]
    except RaftLabError as error:
        return [str(error)]


def _because(chosen: Drill[Situation], lost: int) -> str:
    if not lost:
        return ""
    return ": those made after the backup" if chosen.may_lose else ". A different repair would have preserved them"


def _fill(text: str, situation: Situation) -> str:
    facts = {
        "dir": shlex.quote(str(situation.directory)),
        "namespace": situation.state.namespace,
        **situation.state.facts,
    }
    for name, value in facts.items():
        text = text.replace(f"{{{name}}}", value)
    return text


def _wrap(text: str) -> str:
    """Wrap prose to 80 columns. Solutions are not wrapped, so that their commands can be copied."""
    wrapper = textwrap.TextWrapper(80, subsequent_indent="  ", break_long_words=False, break_on_hyphens=False)
    return "\n".join(map(wrapper.fill, text.splitlines()))


def _option(directory: Path) -> str:
    return "" if directory == FOLDER else f" --dir {shlex.quote(str(directory))}"
