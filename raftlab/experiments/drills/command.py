"""The `raftlab drill` commands."""

import shlex
import time
from pathlib import Path

import click

from raft_zmq.client.command_line import CommandGroup
from raft_zmq.errors import RaftLabError, SettingsError
from raft_zmq.wrapping import wrap_lines
from raftlab.clusters.kubernetes.release import Release, announce_target, lab_context
from raftlab.experiments.drills.companion import STATE
from raftlab.experiments.drills.kubernetes import RELEASE, KubernetesDrillCluster
from raftlab.experiments.drills.local import LocalDrillCluster
from raftlab.experiments.drills.situation import DrillCluster, DrillState, load_state, own_files
from raftlab.experiments.drills.table import DRILLS, Drill

FOLDER = Path("build") / "drill"
NAMESPACE = "drill"
PLACES: dict[str, type[DrillCluster]] = {"local": LocalDrillCluster, "kubernetes": KubernetesDrillCluster}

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
    state = DrillState(name, time.time())
    if place == "kubernetes":
        state.context, state.namespace = lab_context(), namespace
    if state.context:
        announce_target(Release(state.context, namespace), f"release {RELEASE}")

    if directory.exists():
        if (directory / STATE).exists():
            _load(directory).end()
        elif own_files(directory):
            raise SettingsError(f"{directory} exists and is not a drill. Choose another directory with --dir.")

    cluster = _cluster(directory, state)
    click.echo("Starting the cluster …")
    cluster.claim()
    directory.mkdir(parents=True, exist_ok=True)
    cluster.save()
    cluster.start()
    cluster.wait_for_orders()
    click.echo("Injecting the problem …")
    chosen.prepare(cluster)
    cluster.state.started_s = time.time()
    cluster.save()
    click.echo(f"\n{_wrap(_fill(chosen.sees, cluster))}\n")
    click.echo(cluster.first_steps())
    click.echo(f"When you are done: raftlab drill check{_option(directory)}")


@drill.command()
@_dir_option
def check(directory: Path) -> None:
    """Check whether the problem is solved, and report downtime and data loss.

    Exits with code 1 if it is not solved yet. Otherwise, the drill ends and its nodes are stopped.
    """
    cluster = _load(directory)
    chosen = _find(cluster.state.drill, _place(cluster.state))
    if problems := _problems(chosen, cluster):
        click.echo("Not solved yet:\n")
        for problem in problems:
            click.echo(_wrap(f"  {problem}"))
        raise SystemExit(1)
    minutes, seconds = divmod(round(time.time() - cluster.state.started_s), 60)
    lost, total = len(cluster.lost_orders()), len(cluster.orders())
    click.echo(f"Solved in {minutes} min {seconds} s.\n")
    click.echo(f"  The longest outage lasted {cluster.longest_wait_s():.1f} s.")
    click.echo(_wrap(f"  {lost} of {total} acknowledged writes were lost{_because(chosen, lost)}."))
    click.echo(f"  Solution: {_fill(chosen.ways[_place(cluster.state)], cluster)}")
    cluster.end()


@drill.command()
@_dir_option
def stop(directory: Path) -> None:
    """Give up on the drill and show its solution."""
    cluster = _load(directory)
    place = _place(cluster.state)
    click.echo(f"Solution: {_fill(_find(cluster.state.drill, place).ways[place], cluster)}")
    cluster.end()


def _find(name: str, place: str) -> Drill[DrillCluster]:
    """The drill with this name. Raises SettingsError."""
    possible = {each.name: each for each in DRILLS if place in each.ways}
    if name not in possible:
        raise SettingsError(f"No drill {name!r} on {place}. Choose one of {', '.join(possible)}.")
    return possible[name]


def _load(directory: Path) -> DrillCluster:
    """Resume the drill in this directory. Raises SettingsError."""
    return _cluster(directory, load_state(directory))


def _cluster(directory: Path, state: DrillState) -> DrillCluster:
    return PLACES[_place(state)](directory, state)


def _place(state: DrillState) -> str:
    return "kubernetes" if state.namespace else "local"


def _problems(chosen: Drill[DrillCluster], cluster: DrillCluster) -> list[str]:
    try:
        return [*cluster.unhealthy(), *chosen.check(cluster)]
    except RaftLabError as error:
        return [str(error)]


def _because(chosen: Drill[DrillCluster], lost: int) -> str:
    if not lost:
        return ""
    return ": those made after the backup" if chosen.may_lose else ". A different repair would have preserved them"


def _fill(text: str, cluster: DrillCluster) -> str:
    facts = {
        "dir": shlex.quote(str(cluster.directory)),
        "namespace": cluster.state.namespace,
        **cluster.state.facts,
    }
    for name, value in facts.items():
        text = text.replace(f"{{{name}}}", value)
    return text


def _wrap(text: str) -> str:
    """Wrap prose to 80 columns. Solutions are not wrapped, so that their commands can be copied."""
    return wrap_lines(text, 80)


def _option(directory: Path) -> str:
    return "" if directory == FOLDER else f" --dir {shlex.quote(str(directory))}"
