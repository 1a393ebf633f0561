"""Check a server file. The playbooks run this module with `python -m` before they delete the old cluster."""

from pathlib import Path

import click

from raft_zmq.client import command_line
from raftlab.experiments.own_deployment.folder_checks import read_deployment
from raftlab.foreign.description.reading import describes_pods, read_running, read_server


@click.command()
@click.argument("file", type=click.Path(path_type=Path))
def check_server(file: Path) -> None:
    """Exit with 2 if the server in FILE cannot be tested on Kubernetes."""
    if not describes_pods(file):
        read_server(file, runs_here=False)
    elif read_running(file).manifests:
        read_deployment(file)


if __name__ == "__main__":
    command_line.run(check_server, "SERVER")
