"""The commands status, init, log, snapshot, transfer and fault."""

import itertools
import sys
from typing import Any

import click
import msgspec

from raft_zmq.cli.context import Control, json_option, pass_control, show_table
from raft_zmq.cli.tables import log_table, nodes_table
from raft_zmq.client.bootstrap import bootstrap
from raft_zmq.client.survey import Surveyed
from raft_zmq.errors import NotDoneError, SettingsError
from raft_zmq.observability.health import health
from raft_zmq.wire.client_messages import DISK_FAULTS, NETWORK_FAULTS, PROCESS_FAULTS

FAULT_KINDS = (*NETWORK_FAULTS, *DISK_FAULTS, *PROCESS_FAULTS, "clear")
FAULT_S = 600.0

_NODE_HELP = "NODE is a node ID or HOST:PORT (default: the leader)."


@click.command()
@json_option
@pass_control
def status(control: Control) -> None:
    """Show the state of every node.

    A line below the table says how many failures the cluster tolerates, or why it has no majority. DIGEST is a hash of
    all applied entries: nodes with the same applied index must have the same digest. Exit 3 if no node responds.
    """
    client = control.client()
    nodes = client.survey(timeout_s=min(control.timeout_s, 1.0))
    control.show(nodes, nodes_table(nodes))
    if not control.as_json:
        _show_health(nodes)
    if all(node.status is None for node in nodes):
        raise NotDoneError(
            f"No node responds: {client.engine.view.describe_responses()}. "
            "Check that the nodes run, and the addresses and keys in the configuration."
        )


def _show_health(nodes: list[Surveyed]) -> None:
    if found := health([node.status for node in nodes if node.status]):
        click.echo("\n" + "\n".join(found))


@click.command()
@click.option("--interval-s", type=click.FloatRange(0.1, 60), default=1.0, help="Refresh interval in seconds.")
@click.option("--rounds", type=click.IntRange(1), show_default="until Ctrl-C", help="Number of refreshes.")
@pass_control
def top(control: Control, interval_s: float, rounds: int | None) -> None:
    """Show the state of every node and refresh it continuously."""
    client = control.client()
    for shown in itertools.count(1):
        nodes = client.survey(timeout_s=min(interval_s, 1.0))
        click.clear()  # only on a terminal
        show_table(nodes_table(nodes))
        _show_health(nodes)
        if shown == rounds:
            break
        client.host.sleep(interval_s)


@click.command()
@click.option("--yes", is_flag=True, help="Do not ask for confirmation.")
@click.option(
    "--all-nodes", is_flag=True, help="Wait until all nodes respond, because their disks may have data of a cluster."
)
@pass_control
def init(control: Control, yes: bool, all_nodes: bool) -> None:
    """Start a new cluster from nodes with empty disks.

    Run this once. `raftctl local up` and the Helm chart run it for you. The command waits until a majority of the
    initial members has formed the cluster. If it finds a cluster, it changes nothing. It cannot find one whose nodes
    are all down.
    """
    if not yes:
        _confirm_new_cluster()
    leader_id = bootstrap(control.client(), control.timeout_s, all_nodes=all_nodes)
    click.echo(f"The cluster runs. Leader: {leader_id}")


def _confirm_new_cluster() -> None:
    """Ask on the terminal, or read the answer from a script. Raises SettingsError without one."""
    if sys.stdin.isatty():
        click.confirm(
            "This starts a new, empty cluster. If these nodes have lost the disks of an earlier one, start its other "
            "nodes instead.\nHas this cluster never run before?",
            abort=True,
        )
    elif sys.stdin.readline().strip().lower() not in ("y", "yes"):
        raise SettingsError(
            "`raftctl init` starts a new, empty cluster, so it needs a confirmation, and there is no terminal to ask. "
            "If this cluster has never run before, use `raftctl init --yes`."
        )


@click.command(epilog=_NODE_HELP)
@click.argument("node", default="")
@click.option(
    "--from",
    "first_index",
    type=click.IntRange(1, 2**63 - 1),
    show_default="newest entries",
    help="Index of the first entry to show.",
)
@click.option("--limit", type=click.IntRange(1, 10_000), default=20, help="Maximum number of entries to show.")
@json_option
@pass_control
def log(control: Control, node: str, first_index: int | None, limit: int) -> None:
    """Show the log entries of NODE.

    An entry is the same on two nodes if its term and checksum are equal.
    """
    client = control.client()
    address = client.address_of(node)
    if first_index is None:
        first_index = max(1, client.status(address).last_log_index - limit + 1)
    entries = client.log(address, first_index, limit)
    control.show([msgspec.structs.asdict(entry) for entry in entries], log_table(entries))


@click.command(epilog=_NODE_HELP)
@click.argument("node", default="")
@json_option
@pass_control
def snapshot(control: Control, node: str) -> None:
    """Take a snapshot on NODE now.

    Prints the index of the last entry in the snapshot.
    """
    client = control.client()
    index = client.snapshot(client.address_of(node))
    control.show({"index": index}, f"snapshot up to index {index}")


@click.command()
@click.argument("node", default="")
@json_option
@pass_control
def transfer(control: Control, node: str) -> None:
    """Transfer the leadership to NODE.

    NODE is the ID of a voter (default: the leader chooses one).
    """
    leader_id = control.client().transfer(node)
    control.show({"leader_id": leader_id}, f"New leader: {leader_id}")


@click.command()
@click.argument("node")
@click.argument("kind", type=click.Choice(FAULT_KINDS))
@click.option(
    "--peer",
    "peers",
    multiple=True,
    metavar="ID",
    help="Node ID of an affected peer; may be repeated (default: all peers).",
)
@click.option("--share", type=click.FloatRange(0, 1), default=1.0, help="Share of affected messages, 0 to 1.")
@click.option(
    "--seconds", type=click.FloatRange(0, 3600), default=0.0, help="Duration of a delay or a slow sync in seconds."
)
@click.option(
    "--direction",
    type=click.Choice(["both", "from", "to"]),
    default="both",
    help="Messages that a partition blocks: from the node, to it, or both.",
)
@click.option(
    "--for",
    "duration_s",
    type=click.FloatRange(0, 3600),
    help="Time in seconds after which the fault ends by itself (default: 600, or 0 if it ends the process).",
)
@pass_control
def fault(control: Control, /, node: str, kind: str, duration_s: float | None, **options: Any) -> None:
    """Inject a fault into NODE for a test.

    NODE is a node ID or HOST:PORT. The kind `clear` ends all faults. The node needs the setting fault_injection.
    """
    client = control.client()
    if duration_s is None:
        duration_s = 0.0 if kind in PROCESS_FAULTS and kind != "pause" else FAULT_S
    client.fault(client.address_of(node), kind, duration_s=duration_s, **options)
    if kind == "clear":
        click.echo("All faults ended.")
    elif kind in PROCESS_FAULTS:
        click.echo(f"Fault {kind} started.")
    else:
        click.echo(f"Fault {kind} started for {duration_s:g} s. End it earlier with `raftctl fault {node} clear`.")
