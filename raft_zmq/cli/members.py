"""The `raftctl members` commands: list and change the membership (§6)."""

import click
import msgspec

from raft_zmq.cli.context import GlobalOptions, json_option, pass_control
from raft_zmq.cli.tables import list_members, members_table
from raft_zmq.client.command_line import CommandGroup
from raft_zmq.settings import parse_members

_MEMBER = "ID=HOST:PEER_PORT:CLIENT_PORT"


@click.group(cls=CommandGroup, invoke_without_command=True)
@json_option
@click.pass_context
def members(context: click.Context) -> None:
    """List or change the cluster's members.

    Each command makes a single configuration change, even for several nodes, and returns once the new configuration is
    committed.
    """
    if context.invoked_subcommand is None:
        context.invoke(show)


@members.command("list")
@json_option
@pass_control
def show(control: GlobalOptions) -> None:
    """List the members and their replication progress."""
    status = control.client().status()
    control.show(list_members(status), members_table(status))


@members.command()
@click.argument("servers", nargs=-1, required=True, metavar=f"{_MEMBER}...")
@click.option("--learner", is_flag=True, help="Keep the new members as learners.")
@pass_control
def add(control: GlobalOptions, servers: tuple[str, ...], learner: bool) -> None:
    """Add nodes to the cluster.

    The nodes must already be running with empty data directories. They start as learners and become voters once they
    have caught up.
    """
    new = parse_members(",".join(servers))
    new = tuple(msgspec.structs.replace(member, auto_promote=not learner) for member in new)
    control.client().change_members(add=new)
    click.echo(f"Added {', '.join(member.node_id for member in new)}.")


@members.command()
@click.argument("nodes", nargs=-1, required=True, metavar="ID...")
@pass_control
def promote(control: GlobalOptions, nodes: tuple[str, ...]) -> None:
    """Promote learners to voters now.

    The leader rejects a learner that has not caught up.
    """
    control.client().change_members(promote=nodes)
    click.echo(f"Promoted {', '.join(nodes)}.")


@members.command()
@click.argument("nodes", nargs=-1, required=True, metavar="ID...")
@pass_control
def remove(control: GlobalOptions, nodes: tuple[str, ...]) -> None:
    """Remove nodes from the cluster.

    A leader that is being removed remains leader until the change is committed.
    """
    control.client().change_members(remove=nodes)
    click.echo(f"Removed {', '.join(nodes)}.")


@members.command()
@click.option("--add", "added", multiple=True, metavar=_MEMBER, help="Node to add; may be repeated.")
@click.option(
    "--promote", "promoted", multiple=True, metavar="ID", help="Learner to promote to voter; may be repeated."
)
@click.option("--remove", "removed", multiple=True, metavar="ID", help="Node to remove; may be repeated.")
@pass_control
def change(control: GlobalOptions, added: tuple[str, ...], promoted: tuple[str, ...], removed: tuple[str, ...]) -> None:
    """Add, promote and remove nodes in a single change."""
    if not (added or promoted or removed):
        raise click.UsageError("No change given. Use --add, --promote or --remove.")
    control.client().change_members(parse_members(",".join(added)), promoted, removed)
    click.echo("Changed the membership.")
