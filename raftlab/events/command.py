"""The command `raftlab log`."""

from itertools import chain
from pathlib import Path

import click

from raft_zmq.errors import SettingsError
from raftlab.events import sources
from raftlab.events.columns import show
from raftlab.remote.kubernetes.release import Release, release_name_option, release_options


@click.command("log")
@click.argument(
    "folder", metavar="[DIR]", required=False, type=click.Path(exists=True, file_okay=False, path_type=Path)
)
@click.option("--follow", "-f", is_flag=True, help="Keep printing new events until Ctrl-C.")
@release_options
@release_name_option
def log(folder: Path | None, follow: bool, namespace: str, context: str, release: str = "") -> None:
    """Show all nodes' events as one merged log.

    Each node has its own column.

    DIR is a run directory in artifacts/, or the directory of a cluster started with `raftctl local up`. Without DIR,
    --follow streams the events of the nodes on Kubernetes.

    \b
    raftlab log artifacts/latest
    raftlab log --follow /tmp/raft
    raftlab log --follow --namespace raft
    """
    events = sources.read_folder(folder) if folder else []
    if folder and not events:
        raise SettingsError(
            f"{folder} contains no node events. Use a run directory in artifacts/, "
            "or the directory passed to `raftctl local up --dir`."
        )
    if follow:
        nodes = Release(context, namespace, release)
        commands = sources.file_commands(folder) if folder else sources.pod_commands(nodes)
        show(list(commands), chain.from_iterable(sources.follow(commands)))
    elif folder:
        show(sources.names_of(events), events)
    else:
        raise click.UsageError("Specify a run directory, or use --follow for the nodes on Kubernetes.")
