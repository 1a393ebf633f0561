"""Deprecated commands, listed in docs/reference/deprecated-names.md. Each still works or points to its replacement.

For an unknown command, such as `cont` in the group `local`, a CommandGroup looks here for `local_cont`.
"""

from pathlib import Path

import click

from raft_zmq.cli import admin
from raft_zmq.cli.context import Control, json_option, pass_control
from raft_zmq.cli.data_directory import check_data
from raft_zmq.cli.plugins import plugin
from raft_zmq.errors import NotDoneError, RaftLabError, SettingsError
from raft_zmq.local import cluster as local_cluster
from raft_zmq.local import folder
from raft_zmq.local.processes import process_id
from raft_zmq.old_names import warn

PATH = click.Path(path_type=Path, file_okay=False)
_dir_option = click.option("--dir", "directory", required=True, type=PATH)


@click.command()
@_dir_option
@click.argument("node")
def local_cont(directory: Path, node: str) -> None:
    """Resume or restart NODE. `raftctl local stop` used to suspend the process, and now terminates it."""
    warn("`raftctl local cont` is deprecated. Use `resume` after `pause`, and `start` after `stop`.")
    if process_id(directory, folder.load(directory).node(node)):
        local_cluster.resume(directory, node)
    else:
        local_cluster.start(directory, node)
    click.echo(f"Resumed {node}.")


@click.command()
@_dir_option
@json_option
@pass_control
def local_status(control: Control, directory: Path) -> None:
    """Show the status of every node. Exits with 1 if any node is not running."""
    warn("`raftctl local status --dir DIR` is deprecated. Use `raftctl --config DIR/client.yaml status`.")
    control.config = directory / "client.yaml"
    ended = [node.node_id for node in folder.load(directory).nodes if not process_id(directory, node)]
    try:
        click.get_current_context().invoke(admin.status)
    except NotDoneError:
        if not ended:
            raise
    if ended:
        raise RaftLabError(f"Not running: {', '.join(ended)}. Start a node with `raftctl local start`.")


@click.command()
@click.argument("directory", metavar="DIR", type=PATH)
@click.option("--json", "as_json", is_flag=True)
def client_verify(directory: Path, as_json: bool) -> None:
    """Check the logs and histories of one run."""
    warn("`python -m client verify` is deprecated. Use `raftlab verify`, which writes verdict.json.")
    checker = plugin("verify")
    if not as_json:
        click.get_current_context().invoke(checker.verify, folder=directory)
    _, verdict = checker.check_folder(directory)
    click.echo((directory / checker.VERDICT_FILE).read_text(encoding="utf-8"), nl=False)
    raise SystemExit(0 if verdict.ok else 1)


@click.command()
@click.argument("directory", metavar="DIR", type=PATH)
def client_report(directory: Path) -> None:
    """Write a report about one run."""
    warn("`python -m client report` is deprecated. Use `raftlab report`.")
    click.get_current_context().invoke(plugin("report"), folder=directory)


@click.command()
@click.argument("directory", metavar="DIR", type=PATH, envvar="RAFT_DATA_DIR")
def node_check(directory: Path) -> None:
    """Check a data directory for corruption."""
    warn("`raft-node check` is deprecated. Use `raft-node --check-data`.")
    click.echo(check_data(directory))


@click.command(context_settings={"ignore_unknown_options": True})
@click.argument("directory", metavar="DIR", type=PATH, envvar="RAFT_DATA_DIR")
@click.argument("options", nargs=-1)
def node_repair(directory: Path, options: tuple[str, ...]) -> None:  # noqa: ARG001  # a check needs none of them
    """Check a data directory. Errors describe the corruption and the fix."""
    warn("`raft-node repair` is deprecated. `raft-node --check-data` explains how to repair a directory.")
    click.echo(check_data(directory))


def _without_successor(instead: str) -> click.Command:
    @click.command(context_settings={"ignore_unknown_options": True})
    @click.argument("arguments", nargs=-1)
    def removed(arguments: tuple[str, ...]) -> None:  # noqa: ARG001  # the same error for all of them
        raise SettingsError(
            f"This command no longer exists, because all keys are derived from cluster.secret. {instead}"
        )

    return removed


_CLIENTS = "clients.yaml in the keys directory"
keys_add = _without_successor(f"To add a client, add a line such as `shop: {{role: read-write}}` to {_CLIENTS}.")
keys_list = _without_successor(f"The clients are listed in {_CLIENTS}.")
keys_revoke = _without_successor(f"To revoke a client, set its role to none in {_CLIENTS}.")
