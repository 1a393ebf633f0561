"""Tables of nodes, members and log entries."""

from collections.abc import Iterable, Sequence
from typing import Any

import click
import msgspec

from raft_zmq.cli.columns import Table
from raft_zmq.client.survey import Surveyed
from raft_zmq.core.followers import Follower
from raft_zmq.core.messages import EntryKind
from raft_zmq.wire.client_messages import LogEntry, NodeStatus

_ROLE_STYLES: dict[str, dict[str, Any]] = {
    "leader": {"fg": "green", "bold": True},
    "candidate": {"fg": "yellow"},
    "pre_candidate": {"fg": "yellow"},
}


def nodes_table(nodes: Sequence[Surveyed]) -> Table:
    """Return one row for each node, with versions if they differ. `--json` and the cluster page show more."""
    upgrading = len({node.status.version for node in nodes if node.status}) > 1
    version = ["version"] if upgrading else []
    table = Table("node", "role", ">term", "leader", ">log", ">applied", "digest", "ready", *version)
    for node in nodes:
        status = node.status
        if status is None:
            table.add_row(node.name, click.style("no response", fg="red"))
            continue
        table.add_row(
            node.name,
            click.style(status.role, **_ROLE_STYLES.get(status.role, {})),
            status.term,
            status.leader_id or "-",
            status.last_log_index,
            status.last_applied,
            status.digest,
            "yes" if status.ready else click.style("no", fg="yellow"),
            *([status.version] if upgrading else []),
        )
    return table


class ListedMember(msgspec.Struct):
    """A member of the cluster, as the leader reports it. `raftctl members --json` prints these fields."""

    node_id: str
    kind: str  # voter, learner, or leaving: a voter only in the old configuration (§6)
    address: str
    peer: Follower | None


def member_kinds(status: NodeStatus) -> dict[str, str]:
    """Return the kind of each member, sorted by their IDs."""
    kinds = dict.fromkeys(status.outgoing, "leaving") | dict.fromkeys(status.learners, "learner")
    return dict(sorted((kinds | dict.fromkeys(status.voters, "voter")).items()))


def list_members(status: NodeStatus) -> list[ListedMember]:
    peers = {peer.node_id: peer for peer in status.peers}
    addresses, kinds = status.client_addresses, member_kinds(status)
    return [ListedMember(name, kind, addresses.get(name, ""), peers.get(name)) for name, kind in kinds.items()]


def members_table(status: NodeStatus) -> Table:
    """Return one row for each member."""
    table = Table("member", "kind", "state", ">match", ">behind", "active", "address")
    for member in list_members(status):
        state = ["-", "-", "-", "-"]
        if member.node_id == status.node_id:
            state = ["leader", str(status.last_log_index), "0", "yes"]
        elif peer := member.peer:
            behind = str(status.last_log_index - peer.match_index)
            state = [peer.state, str(peer.match_index), behind, "yes" if peer.active else click.style("no", fg="red")]
        table.add_row(member.node_id, member.kind, *state, member.address)
    return table


def log_text(entries: Iterable[LogEntry]) -> str:
    """Return one line for each entry. Unlike a Table, it is never split, because the commands can be long."""
    kinds = {int(kind): kind.name.lower() for kind in EntryKind}
    rows = [("INDEX", "TERM", "KIND", "BYTES", "CHECKSUM", "COMMAND")]
    for entry in entries:
        kind = kinds.get(entry.kind, str(entry.kind))  # a newer node may have others
        checksum = f"{entry.checksum:016x}"
        rows.append((str(entry.index), str(entry.term), kind, str(entry.data_bytes), checksum, entry.command))

    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    layout = "{{:>{}}}  {{:>{}}}  {{:{}}}  {{:>{}}}  {{:{}}}  {{}}".format(*widths)
    head, *lines = (layout.format(*row).rstrip() for row in rows)
    return "\n".join([click.style(head, bold=True), *lines])
