"""`python -m raftlab.clusters.evidence.wait`, with which the playbooks wait for the nodes and the client."""

from functools import partial
from pathlib import Path

import click

from raft_zmq.client import command_line
from raftlab.clusters.evidence.collect import collect
from raftlab.clusters.evidence.progress import progress_option, show_progress
from raftlab.clusters.kubernetes.diagnosis.watching import DeploymentError, PodsError
from raftlab.clusters.kubernetes.pod_logs import read_log
from raftlab.clusters.kubernetes.pod_states import wait_until_exited
from raftlab.clusters.kubernetes.pods import find_nodes
from raftlab.clusters.kubernetes.release import Release, release_options
from raftlab.clusters.kubernetes.release_diagnosis import wait_for_nodes, wait_until_running
from raftlab.verdict.parsers.client_log import summary_of_pass

NAME = click.option("--release", "name", required=True, help="Name of the Helm release.")
TIMEOUT = click.option("--timeout-s", type=float, required=True, help="Maximum time to wait.")


@click.group()
def wait() -> None:
    """Wait for pods. If they cannot work, print why on standard error and exit with 1."""


@wait.command()
@release_options
@NAME
@click.option("--dump", type=click.Path(path_type=Path), required=True, help="Directory for the logs after a failure.")
@progress_option
@TIMEOUT
def nodes(context: str, namespace: str, name: str, dump: Path, progress: Path | None, timeout_s: float) -> None:
    """Wait until all nodes are ready."""
    release = Release(context, namespace, name)
    try:
        for suspicion in wait_for_nodes(release, find_nodes(release), timeout_s, partial(show_progress, progress)):
            click.echo(f"Warning: {suspicion.sentence()}")
    except PodsError as error:
        collect(release, name, dump, dump, cause=error if isinstance(error, DeploymentError) else None)
        shown = dump.relative_to(Path.cwd()) if dump.is_relative_to(Path.cwd()) else dump
        click.echo(f"{error}\nThe logs and objects are in {shown}.", err=True)
        raise SystemExit(1) from None


@wait.command()
@release_options
@NAME
@progress_option
@TIMEOUT
def running(context: str, namespace: str, name: str, progress: Path | None, timeout_s: float) -> None:
    """Wait until all nodes are running, even if they are not ready."""
    release = Release(context, namespace, name)
    try:
        wait_until_running(release, find_nodes(release), timeout_s, partial(show_progress, progress))
    except PodsError as error:
        click.echo(error, err=True)
        raise SystemExit(1) from None


@wait.command()
@release_options
@TIMEOUT
@click.option("--verbosity", default=0, help="Above 0, list the steps of a pass.")
def client(context: str, namespace: str, timeout_s: float, verbosity: int) -> None:
    """Wait until the pod `client` has exited. Print a summary if it has passed, and otherwise its log."""
    release = Release(context, namespace)
    try:
        with release.proxied():
            code = wait_until_exited(release, "client", ("client", "history"), timeout_s)
        problem = f"The client exited with code {code}. Its output is in client.log." if code else ""
    except PodsError as error:
        problem = f"The client did not run to its end.\n{error}"

    log = read_log(release, "client", "client")
    click.echo(log.text if problem else summary_of_pass(log.text, verbosity > 0))
    if log.error and not problem:
        click.echo(f"Warning: cannot read the client's log: {log.error}", err=True)
    if problem:
        click.echo(problem, err=True)
        raise SystemExit(1)


if __name__ == "__main__":
    command_line.run(wait, "wait")
