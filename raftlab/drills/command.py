"""The commands `raftlab drill`."""

import shlex
import time
from pathlib import Path

import click

from raft_zmq.client.command_line import CommandGroup
from raft_zmq.errors import RaftLabError, SettingsError
from raftlab.drills.companion import STATE
from raftlab.drills.kubernetes import KubernetesSituation
from raftlab.drills.local import LocalSituation
from raftlab.drills.situation import Situation, State, load_state, own_files
from raftlab.drills.table import DRILLS, Drill
from raftlab.remote.release import lab_context

FOLDER = Path("build") / "drill"
NAMESPACE = "drill"
PLACES: dict[str, type[Situation]] = {"local": LocalSituation, "kubernetes": KubernetesSituation}

_dir_option = click.option(
    "--dir", "directory", type=click.Path(path_type=Path, file_okay=False), default=FOLDER, help="Folder of the drill."
)


@click.group(cls=CommandGroup)
def drill() -> None:
    """Find out what is wrong with a cluster, and repair it.

    A drill starts three nodes and a customer who writes to them. You see only what an operator sees.
    """


@drill.command("list")
def list_drills() -> None:
    """Show all drills, and where they run."""
    for each in DRILLS:
        click.echo(f"{each.name:<16} {each.title:<44} {', '.join(each.ways)}")


@drill.command()
@click.argument("name")
@click.option(
    "--on",
    "place",
    type=click.Choice(list(PLACES)),
    default="local",
    help="Where the nodes run: as processes of this machine, or in the kind cluster of `make lab`.",
)
@click.option("--namespace", "-n", default=NAMESPACE, help="New namespace for a drill on Kubernetes.")
@_dir_option
def start(name: str, place: str, namespace: str, directory: Path) -> None:
    """Prepare the situation NAME, and show what you would see at work."""
    chosen = _find(name, place)
    if directory.exists():
        if (directory / STATE).exists():
            _load(directory).end()
        elif own_files(directory):
            raise SettingsError(f"{directory} exists and is not a drill. Choose another folder with --dir.")
    state = State(name, time.time())
    if place == "kubernetes":
        state.context, state.namespace = lab_context(), namespace
    situation = _situation(directory, state)
    click.echo("Starting the cluster …")
    situation.claim()
    directory.mkdir(parents=True, exist_ok=True)
    situation.save()
    situation.start()
    situation.wait_for_orders()
    click.echo("Preparing the problem …")
    chosen.prepare(situation)
    situation.state.started_s = time.time()
    situation.save()
    click.echo(f"\n{_fill(chosen.sees, situation)}\n")
    click.echo(situation.first_steps())
    click.echo(f"When you are done: raftlab drill check{_option(directory)}")


@drill.command()
@_dir_option
def check(directory: Path) -> None:
    """Say whether the problem is solved, what was lost, and how long the outage lasted.

    Exit code 1: it is not solved yet. Otherwise, the drill ends, and its nodes stop.
    """
    situation = _load(directory)
    chosen = _find(situation.state.drill, _place(situation.state))
    if problems := _problems(chosen, situation):
        click.echo("Not solved yet:\n")
        for problem in problems:
            click.echo(f"  {problem}")
        raise SystemExit(1)
    minutes, seconds = divmod(round(time.time() - situation.state.started_s), 60)
    lost, total = len(situation.lost_orders()), len(situation.orders())
    click.echo(f"Solved in {minutes} min {seconds} s.\n")
    click.echo(f"  The longest outage lasted {situation.longest_wait_s():.1f} s.")
    click.echo(f"  {lost} of {total} acknowledged writes are lost{_because(chosen, lost)}.")
    click.echo(f"  A short way: {_fill(chosen.ways[_place(situation.state)], situation)}")
    situation.end()


@drill.command()
@_dir_option
def stop(directory: Path) -> None:
    """Give up the drill and show its solution."""
    situation = _load(directory)
    place = _place(situation.state)
    click.echo(f"A short way: {_fill(_find(situation.state.drill, place).ways[place], situation)}")
    situation.end()


def _find(name: str, place: str) -> Drill[Situation]:
    """The drill of this name. Raises SettingsError."""
    possible = {each.name: each for each in DRILLS if place in each.ways}
    if name not in possible:
        raise SettingsError(f"No drill {name!r} on {place}. Choose one of {', '.join(possible)}.")
    return possible[name]


def _load(directory: Path) -> Situation:
    """Continue with a folder. Raises SettingsError."""
    return _situation(directory, load_state(directory))


def _situation(directory: Path, state: State) -> Situation:
    return PLACES[_place(state)](directory, state)


def _place(state: State) -> str:
    return "kubernetes" if state.namespace else "local"


def _problems(chosen: Drill[Situation], situation: Situation) -> list[str]:
    try:
        return [*situation.unhealthy(), *chosen.check(situation)]
    except RaftLabError as error:
        return [str(error)]


def _because(chosen: Drill[Situation], lost: int) -> str:
    if not lost:
        return ""
    return ": those after the backup" if chosen.may_lose else ". A different repair would have kept them"


def _fill(text: str, situation: Situation) -> str:
    facts = {
        "dir": shlex.quote(str(situation.directory)),
        "namespace": situation.state.namespace,
        **situation.state.facts,
    }
    for name, value in facts.items():
        text = text.replace(f"{{{name}}}", value)
    return text


def _option(directory: Path) -> str:
    return "" if directory == FOLDER else f" --dir {shlex.quote(str(directory))}"
