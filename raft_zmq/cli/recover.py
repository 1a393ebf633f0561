"""The `raftctl recover` command."""

import shlex
import sys

import click

from raft_zmq.cli.context import GlobalOptions, pass_control, wait_for_leader
from raft_zmq.client.survey import Surveyed
from raft_zmq.errors import NotDoneError, SettingsError
from raft_zmq.wire.client_messages import NodeStatus, RecoverCluster

LEADER_S = 60.0  # base timeout for the node to become leader, plus …
KEYS_PER_S = 20_000  # … time to rebuild its data twice


@click.command()
@click.option("--yes", is_flag=True, help="Do not ask for confirmation.")
@pass_control
def recover(control: GlobalOptions, yes: bool) -> None:
    """Recover a cluster that has permanently lost quorum.

    Use this when half or more of the voters have lost their disks. The command chooses the running node with the most
    recent log; writes missing from that node are lost. The other nodes rejoin with empty disks. If a majority still has
    its data, nothing is changed.
    """
    client = control.client()
    # A slow node may have the newest data, and one lost DNS query takes 5 s, which is the whole default timeout.
    nodes = client.survey(timeout_s=2 * control.timeout_s)

    chosen = _choose(nodes)
    _explain(nodes, chosen)
    if not yes:
        click.echo(f"To back up this data first: {_copy_command(control, chosen.node_id)}")
        _confirm(chosen.node_id)
    timeout_s = LEADER_S + chosen.keys // KEYS_PER_S
    client.ask(RecoverCluster, type(None), client.address_of(chosen.node_id), timeout_s, retry=False)
    if not wait_for_leader(client, lambda leader: leader.node_id == chosen.node_id, timeout_s):
        raise NotDoneError(
            f"{chosen.node_id} did not become leader within {timeout_s:g} s. Check its log for the reason."
        )
    click.echo(f"The cluster was recovered from {chosen.node_id}. Nodes with empty disks will join automatically.")


def _choose(nodes: list[Surveyed]) -> NodeStatus:
    """Return the node with the most recent log. Raises SettingsError if there is none, or no need to recover."""
    found = _with_data(nodes)
    if not found:
        silent = ", ".join(node.name for node in nodes if node.status is None)
        doubt = f" No response: {silent}. If one of them is running, try again with a longer --timeout-s."
        raise SettingsError(
            f"No responding node has cluster data.{doubt if silent else ''} Start the nodes that still have it. If "
            "there are none, restore a backup with `raftctl restore`."
        )
    newest = max(found, key=lambda status: (status.last_log_term, status.last_log_index))
    if newest.spare_voters({status.node_id for status in found if _can_vote(status, newest)}) >= 0:
        raise SettingsError(
            "A majority of the voters still have their data, so the cluster does not need recovery. Run `raftctl "
            "status` to see its state."
        )
    return newest


def _can_vote(node: NodeStatus, newest: NodeStatus) -> bool:
    """A new disk may have received entries from the last leader, but its vote does not count."""
    return not node.stale_data and newest.voter_incarnations.get(node.node_id, node.incarnation) == node.incarnation


def _with_data(nodes: list[Surveyed]) -> list[NodeStatus]:
    return [node.status for node in nodes if node.status and node.status.voters and not node.status.outdated]


def _explain(nodes: list[Surveyed], chosen: NodeStatus) -> None:
    """Explain what will be lost, and how it might still be saved."""
    running = {node.node_id for node in nodes if node.status}
    with_data = {status.node_id for status in _with_data(nodes)}
    others = [name for name in chosen.every_voter() if name != chosen.node_id]
    if lost := [name for name in others if name in running - with_data]:
        click.echo(f"Empty disk: {', '.join(lost)}.")
    if silent := [name for name in others if name not in running]:
        click.echo(f"No response: {', '.join(silent)}. If any of them still has its disk, start that node instead.")
    if older := [name for name in others if name in with_data]:
        click.echo(f"Older data: {', '.join(older)}. Afterwards, restart each of them with an empty data directory.")
    last = f"entry {chosen.last_log_index} from term {chosen.last_log_term}"
    click.echo(
        f"Newest data: {chosen.node_id}, up to {last}. Later writes will be lost, even if they were acknowledged."
    )


def _copy_command(control: GlobalOptions, node_id: str) -> str:
    """Return the command that backs up the node's data, including from inside a pod."""
    if control.config is None:
        return f"(umask 077; kubectl exec {node_id} -n NAMESPACE -- raftctl backup --node {node_id} - > last.backup)"
    return shlex.join(["raftctl", "--config", str(control.config), "backup", "--node", node_id, "last.backup"])


def _confirm(node_id: str) -> None:
    if not sys.stdin.isatty():
        raise SettingsError(
            "`raftctl recover` can lose writes and requires confirmation, but standard input is not a terminal. To "
            "confirm, add --yes."
        )
    click.confirm(f"Recover the cluster from {node_id}?", abort=True)
