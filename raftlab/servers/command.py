"""The `raftlab server` command."""

import random
import re
import shlex
import shutil
import tempfile
import time
from collections.abc import Iterable, Sequence
from pathlib import Path
from string import Template

import click
from msgspec.structs import replace

from raft_zmq.errors import SettingsError
from raft_zmq.text_file import read_text
from raftlab import servers
from raftlab.experiments.judging.situations import SITUATIONS, proof
from raftlab.experiments.plan.experiment_format import Expectations, Experiment, Step
from raftlab.experiments.run import warm_up
from raftlab.experiments.show import fill
from raftlab.experiments.steps import play
from raftlab.servers.draft.text import Draft, printable
from raftlab.servers.draft.ways_to_deploy import NoManifestsError
from raftlab.servers.draft.writing import describe_folder
from raftlab.servers.platforms.described_server import ServerProcesses
from raftlab.servers.platforms.server_platform import ServerPlatform
from raftlab.servers.server_yaml.github_workflow import ADDRESS, workflow_for
from raftlab.servers.server_yaml.reading import describes_pods
from raftlab.servers.server_yaml.wrapped_code import SOURCES
from raftlab.servers.smoke_test.first_operations import begin

TEMPLATES = Path(servers.__file__).with_name("templates")
FILE = "server.yaml"
OWN = "own"  # directory of the generic template; the others are for specific servers
KINDS = sorted(folder.name for folder in TEMPLATES.iterdir())
GO_CLIENT = TEMPLATES / "go-rpc" / "lab-client.go"
EDIT_CLIENT = (
    "Edit `client`: its HTTP requests are only an example. For another protocol, delete the file, and run this command "
    "again with `--like own`."
)
NODES = 3
RESTART_S = 10.0  # allowed after killing all nodes, in addition to the initial startup time
FAILOVER = Experiment(
    name="failover",
    lesson=SITUATIONS["failover"].meaning,
    steps=(Step(action="kill", duration="0s", until="failover"),),
    expect=Expectations(),
)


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

    If FILE's directory has Kubernetes manifests, a Helm chart or a kustomization at any depth, FILE describes how to
    build and deploy them, and the command lists what it assumed. If it cannot test them, it writes nothing. Without
    manifests, or with `--like`, FILE is a template for local processes. A directory as FILE means server.yaml in it.

    PATH is your solution for `--like mit`, and your node's executable for `--like maelstrom`.
    """
    source, file = _split(paths, like)
    kind, advice = like or OWN, ""
    if not like and not workflow:
        _refuse_existing([file])
        try:
            _write_draft(describe_folder(file.parent), file)
        except NoManifestsError as error:
            kind, advice = error.template, printable(error.advice)
            click.echo(fill(f"{printable(str(error))} {file} therefore describes nodes that run as local processes."))
        else:
            return

    templates = {
        file if template.name == FILE else file.with_name(template.name): template.read_text(encoding="utf-8")
        for template in sorted((TEMPLATES / kind).iterdir())
        if template.is_file()  # pip adds a __pycache__ folder
    }
    if like and source:
        templates[file] = Template(templates[file]).substitute(SOURCES[like](source, file.parent))

    texts = {} if workflow and file.exists() and not like else templates
    if workflow:
        texts |= workflow_for(file)
    _write(texts)

    if advice:
        _show_list("To do", [advice, EDIT_CLIENT], "! ")
        click.echo()
    if workflow:
        click.echo("Add the steps that build your server to the workflow.")
        if any(ADDRESS in text for text in texts.values()):
            click.echo(f"In the workflow, replace {ADDRESS} with the clone URL of the lab's repository.")
    quoted = shlex.quote(str(file))
    click.echo(f"Read the comments in {quoted}, then run: raftlab server check {quoted}")


def _refuse_existing(paths: Iterable[Path]) -> None:
    if existing := [path for path in paths if path.exists()]:
        raise SettingsError(f"{existing[0]} already exists. Choose another name, or delete it.")


def _write(texts: dict[Path, str]) -> None:
    _refuse_existing(texts)
    for path, text in texts.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
        click.echo(f"Wrote {path}.")


def _write_draft(draft: Draft, file: Path) -> None:
    texts = {file: draft.text}
    client = file.with_name(GO_CLIENT.name)
    if draft.uses_go_rpc and not client.exists():  # the user may have adapted it
        texts[client] = GO_CLIENT.read_text(encoding="utf-8")
    _write(texts)

    _show_list("Assumptions", draft.assumptions, "- ")
    _show_list("Guesses", draft.doubts, "? ")
    _show_list("To do", draft.warnings, "! ")
    click.echo(f"\nNext, in the lab's directory: {_lab_command(file)}")


def _show_list(heading: str, texts: Sequence[str], mark: str) -> None:
    if texts:
        click.echo(f"\n{heading}:")
    for text in texts:
        click.echo(fill(text, mark))


def _lab_command(file: Path) -> str:
    """The command that deploys and tests the server. It runs beside the lab's Makefile, which may be elsewhere."""
    path, here = file.resolve(), Path.cwd()
    is_in_lab = path.is_relative_to(here) and (here / "raftlab").is_dir()
    return f"make lab SERVER={shlex.quote(str(path.relative_to(here) if is_in_lab else path))}"


def _split(paths: tuple[Path, ...], like: str | None) -> tuple[Path | None, Path]:
    """The path of the user's code, if the template needs it, and the file to write."""
    if like in SOURCES and not paths:
        raise click.UsageError(f"--like {like} needs the path of your code: raftlab server new --like {like} PATH")

    files = list(paths)
    source = files.pop(0) if like in SOURCES else None
    if len(files) > 1:
        raise click.UsageError(f"Got unexpected extra argument ({files[1]})")
    if files and files[0].is_dir():
        return source, files[0] / FILE
    return source, files[0] if files else Path(FILE)


@server.command()
@click.argument("file", type=click.Path(path_type=Path, exists=True, dir_okay=False), default=FILE)
def check(file: Path) -> None:
    """Start three nodes, write to each, read everything back, restart them, and try a failover. Report any problems.

    Lines that start with ! are warnings: the server works, but server.yaml is incomplete.
    """
    if describes_pods(file):
        if re.search(r"^manifests\s*:", read_text(file), re.MULTILINE):
            raise SettingsError(f"This server runs in the lab's kind cluster. Run: {_lab_command(file)}")
        command = f"raftlab experiment run leader-restarted --server {shlex.quote(str(file))}"
        raise SettingsError(f"This server is already running. Run: {command}")

    folder = Path(tempfile.mkdtemp(prefix="raftlab-"))
    has_problems = True
    try:
        deployment = ServerProcesses(file, folder)
        with ServerPlatform(deployment) as platform:
            restart_failed = _check_operations(deployment, folder)
            failover_failed = _check_failover(platform, folder / FAILOVER.name)
            has_problems = restart_failed or failover_failed
    finally:
        if not has_problems or not any(folder.iterdir()):  # otherwise, the messages refer to the nodes' output
            shutil.rmtree(folder)
    click.echo(f"Next: raftlab experiment run leader-killed --server {shlex.quote(str(file))}")


def _check_operations(deployment: ServerProcesses, folder: Path) -> bool:
    """Run the smoke test before and after a restart. Returns whether the restart caused a problem."""
    with deployment.start(deployment.nodes or NODES) as cluster:
        click.echo(f"Starting {len(cluster.nodes)} nodes: {shlex.join(cluster.nodes[0].command)}")
        trial = begin(cluster, folder)
        _show(trial.steps, trial.notes)
        if deployment.wipes("kill"):
            return False
        problem = trial.restart(RESTART_S + 2 * cluster.start_s)
        if problem:
            _show(steps=[], notes=[problem])
        else:
            _show(trial.steps, notes=[])
    return bool(problem)


def _check_failover(platform: ServerPlatform, folder: Path) -> bool:
    """Kill the leader of a new cluster, whose nodes may not all be voters yet. Returns whether there was a problem."""
    count = platform.nodes or NODES
    if count < NODES or platform.cannot_reach("failover"):
        return False

    click.echo(f"Trying a failover with new nodes, for up to {platform.behavior.failover_timeout_s:g} s")
    folder.mkdir()
    platform.prepare(replace(FAILOVER, nodes=count), 1, folder)
    platform.start_clients()
    for wait_s in play(FAILOVER.steps, platform, warm_up(platform), random.Random(1), platform.begin, lambda _: None):
        time.sleep(wait_s)

    (fault,) = platform.faults
    if found := proof("failover", platform.seen(), [fault]):
        _show([f"failover: {fault.nodes[0]} was killed, and {found}"], [])
        return False

    why = fault.effect.what
    if fault.can_cause_failover:
        why = f"no write succeeded for {fault.held_s:.0f} s without {fault.nodes[0]}. {SITUATIONS['failover'].setting}"
    _show([], [f"Experiments that need a failover will be inconclusive: {why}\nThe nodes' output is in {folder}"])
    return True


def _show(steps: Iterable[str], notes: Iterable[str]) -> None:
    for step in steps:
        click.echo(f"✓ {step}")
    for note in notes:
        click.echo(f"! {note}")
