"""Tables of nodes, members and log entries."""

import sys
from collections.abc import Iterable, Sequence

import click
import msgspec
from rich.console import Console
from rich.table import Column, Table
from rich.text import Text

from raft_zmq.client.survey import Surveyed
from raft_zmq.core.interface import Follower
from raft_zmq.core.messages import EntryKind
from raft_zmq.wire.client_messages import LogEntry, NodeStatus

COLUMN_SPACE = 2

_ROLE_STYLES = {"leader": "bold green", "candidate": "yellow", "pre_candidate": "yellow"}


def print_table(console: Console, table: Table) -> None:
    """Print the table. If the terminal is too narrow, split it, repeating the first column."""
    name, *others = table.columns
    parts: list[list[Column]] = [[name]]
    for column in others:
        if len(parts[-1]) > 1 and _width(console, [*parts[-1], column]) > console.width:
            parts.append([name])
        parts[-1].append(column)
    console.width = max(console.width, *(_width(console, part) for part in parts))  # rich would truncate longer lines
    for number, columns in enumerate(parts):
        if number:
            console.print()
        console.print(_table_of(columns))


def _width(console: Console, columns: Sequence[Column]) -> int:
    """Return the width that the columns need."""
    unlimited = console.options.update(max_width=sys.maxsize)

    def width(column: Column) -> int:
        return max(console.measure(cell, options=unlimited).maximum for cell in (column.header, *column.cells))

    return sum(map(width, columns)) + COLUMN_SPACE * (len(columns) - 1)


def _table_of(columns: Sequence[Column]) -> Table:
    table = _empty_table()
    for column in columns:
        table.add_column(column.header, justify=column.justify, no_wrap=True)
    for row in zip(*(column.cells for column in columns), strict=True):
        table.add_row(*row)
    return table


def nodes_table(nodes: Sequence[Surveyed]) -> Table:
    """Return one row for each node, with versions if they differ. `--json` and the cluster page show more."""
    upgrading = len({node.status.version for node in nodes if node.status}) > 1
    version = ["version"] if upgrading else []
    table = new_table("node", "role", ">term", "leader", ">log", ">applied", "digest", "ready", *version)
    for node in nodes:
        status = node.status
        if status is None:
            table.add_row(node.name, "[red]no response")
            continue
        table.add_row(
            node.name,
            Text(status.role, _ROLE_STYLES.get(status.role, "")),
            str(status.term),
            status.leader_id or "-",
            str(status.last_log_index),
            str(status.last_applied),
            status.digest,
            "yes" if status.ready else "[yellow]no",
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
    table = new_table("member", "kind", "state", ">match", ">behind", "active", "address")
    for member in list_members(status):
        state = ["-", "-", "-", "-"]
        if member.node_id == status.node_id:
            state = ["leader", str(status.last_log_index), "0", "yes"]
        elif peer := member.peer:
            behind = str(status.last_log_index - peer.match_index)
            state = [peer.state, str(peer.match_index), behind, "yes" if peer.active else "[red]no"]
        table.add_row(member.node_id, member.kind, *state, member.address)
    return table


def log_text(entries: Iterable[LogEntry]) -> str:
    """Return one line for each entry. A table of rich would take a millisecond for each line."""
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


def new_table(*columns: str) -> Table:
    """Return an empty table; columns with a name that starts with ">" are right-aligned."""
    table = _empty_table()
    for column in columns:
        right = column.startswith(">")
        table.add_column(column.removeprefix(">").upper(), justify="right" if right else "left", no_wrap=True)
    return table


def _empty_table() -> Table:
    return Table(box=None, pad_edge=False, padding=(0, COLUMN_SPACE, 0, 0))
