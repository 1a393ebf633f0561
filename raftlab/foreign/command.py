"""The `raftlab server` command."""

import shlex
import tempfile
from collections.abc import Iterable
from pathlib import Path
from string import Template

import click

from raft_zmq.errors import SettingsError
from raftlab.foreign.cluster import local_cluster
from raftlab.foreign.file import describes_pods, read_server
from raftlab.foreign.sources import SOURCES
from raftlab.foreign.trial import begin
from raftlab.foreign.workflow import ADDRESS, workflow_for

TEMPLATES = Path(__file__).with_name("templates")
FILE = "server.yaml"
OWN = "own"  # directory of the generic template; the others are for specific servers
KINDS = sorted(folder.name for folder in TEMPLATES.iterdir() if folder.name != OWN)
NODES = 3
RESTART_S = 10.0  # allowed after killing all nodes, in addition to the initial startup time


@click.group()
def server() -> None:
    """Describe your own server so that experiments can test it.

    Exit codes: 0 success, 1 the server does not work as described, 2 invalid usage or an invalid file.
    """


@server.command()
@click.argument("paths", nargs=-1, type=click.Path(path_type=Path), metavar="[PATH] [FILE]")
@click.option("--like", type=click.Choice(KINDS), help="Server template to start from.")
@click.option(
    "--workflow",
    is_flag=True,
    help="Also write a GitHub Actions workflow that tests the server on every push. An existing FILE is kept.",
)
def new(paths: tuple[Path, ...], like: str | None, workflow: bool) -> None:
    """Write a commented FILE (default: server.yaml) and any helper programs that the template needs.

    PATH is your solution for `--like mit`, and your node's executable for `--like maelstrom`.
    """
    source, file = _split(paths, like)
    templates = {
        file if template.name == FILE else file.with_name(template.name): template.read_text(encoding="utf-8")
        for template in sorted((TEMPLATES / (like or OWN)).iterdir())
        if template.is_file()  # pip adds a __pycache__ folder
    }
    if like and source:
        templates[file] = Template(templates[file]).substitute(SOURCES[like](source, file.parent))
    texts = {} if workflow and file.exists() and not like else templates
    if workflow:
        texts |= workflow_for(file)
    if existing := [path for path in texts if path.exists()]:
        raise SettingsError(f"{existing[0]} already exists. Choose another name, or delete it.")
    for path, text in texts.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
        click.echo(f"Wrote {path}.")
    if workflow:
        click.echo("Add the steps that build your server to the workflow.")
        if any(ADDRESS in text for text in texts.values()):
            click.echo(f"In the workflow, replace {ADDRESS} with the clone URL of the lab's repository.")
    click.echo(
        f"Read the comments in {shlex.quote(str(file))}, then run: raftlab server check {shlex.quote(str(file))}"
    )


def _split(paths: tuple[Path, ...], like: str | None) -> tuple[Path | None, Path]:
    """The path of the user's code, if the template needs it, and the file to write."""
    if like in SOURCES and not paths:
        raise click.UsageError(f"--like {like} needs the path of your code: raftlab server new --like {like} PATH")
    source, files = (paths[0], paths[1:]) if like in SOURCES else (None, paths)
    if len(files) > 1:
        raise click.UsageError(f"Got unexpected extra argument ({files[1]})")
    if files and files[0].is_dir():
        raise click.UsageError(f"{files[0]} is a directory. Specify the file to write, such as {files[0] / FILE}.")
    return source, files[0] if files else Path(FILE)


@server.command()
@click.argument("file", type=click.Path(path_type=Path, exists=True, dir_okay=False), default=FILE)
def check(file: Path) -> None:
    """Start three nodes, write to each, read everything back, then kill and restart them. Report any problems.

    Lines that start with ! are warnings: the server works, but server.yaml is incomplete.
    """
    if describes_pods(file):
        raise SettingsError(
            f"This server is already running. Run: raftlab experiment run leader-restarted --server {file}"
        )
    description = read_server(file)
    with tempfile.TemporaryDirectory(prefix="raftlab-") as folder:
        count = description.nodes or NODES
        with local_cluster(description, file.parent, count, Path(folder)) as cluster:
            click.echo(f"Starting {count} nodes: {shlex.join(cluster.nodes[0].command)}")
            trial = begin(cluster, Path(folder))
            _show(trial.steps, trial.notes)
            if not description.in_memory:
                problem = trial.restart(RESTART_S + 2 * cluster.start_s)
                _show([] if problem else trial.steps, filter(None, [problem]))
    click.echo(f"Next: raftlab experiment run leader-killed --server {shlex.quote(str(file))}")


def _show(steps: Iterable[str], notes: Iterable[str]) -> None:
    for line in (*(f"✓ {step}" for step in steps), *(f"! {note}" for note in notes)):
        click.echo(line)
