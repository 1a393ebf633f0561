"""Shared by all raftctl commands: configuration, timeout and output format."""

import contextlib
import os
import sys
from collections.abc import Callable
from pathlib import Path
from typing import IO, TYPE_CHECKING, Any

import click
import msgspec

from raft_zmq.client import DEFAULT_TIMEOUT_S
from raft_zmq.errors import RaftLabError, SettingsError
from raft_zmq.waiting import wait

if TYPE_CHECKING:  # slow imports: most commands print no table, and --version needs no client
    from raft_zmq.cli.columns import Table
    from raft_zmq.client.client import RaftClient
    from raft_zmq.host import Host
    from raft_zmq.wire.client_messages import NodeStatus

POLL_S = 0.2


class GlobalOptions:
    """Global options, given before the command name."""

    def __init__(self, host: Host | None = None) -> None:
        from raft_zmq.host import REAL_HOST

        self.host = host or REAL_HOST
        self.config: Path | None = None
        self.timeout_s = DEFAULT_TIMEOUT_S
        self.as_json = False

    def client(self) -> RaftClient:
        """Return a client that closes when the command ends; raises SettingsError without a configuration."""
        from raft_zmq.client.client import RaftClient
        from raft_zmq.client.config import load

        if self.config is not None:
            config = load(self.config)
        elif node_settings := os.environ.get("RAFT_CONFIG"):  # inside a node's pod
            from raft_zmq.cli.node_config import config_beside_node  # slow import

            config = config_beside_node(Path(node_settings))
        else:
            raise SettingsError(
                "No client configuration given. Use `raftctl --config DIR/client.yaml …` or set RAFTCTL_CONFIG."
            )
        client = RaftClient(config, timeout_s=self.timeout_s, host=self.host)
        click.get_current_context().call_on_close(client.close)
        return client

    def show(self, value: object, text: Table | str | bytes | None) -> None:
        """Print `value` as JSON with --json, else `text`, if there is one."""
        if self.as_json:
            click.echo(msgspec.json.encode(value))
        elif isinstance(text, str | bytes):
            click.echo(text)
        elif text is not None:
            show_table(text)


pass_control = click.make_pass_decorator(GlobalOptions)


def show_table(table: Table) -> None:
    """Print a table that fits the terminal. When output is redirected, the table is never split."""
    import shutil  # a slow import

    width = shutil.get_terminal_size().columns if sys.stdout.isatty() or "COLUMNS" in os.environ else sys.maxsize
    is_plain = os.environ.get("NO_COLOR") or os.environ.get("TERM") == "dumb"
    click.echo(table.text(width), color=False if is_plain else None)


def wait_for_leader(client: RaftClient, condition: Callable[[NodeStatus], bool], timeout_s: float) -> NodeStatus | None:
    """Return the leader's status once it meets the condition, or None on timeout."""

    def ask() -> NodeStatus | None:
        with contextlib.suppress(RaftLabError):
            if condition(leader := client.status(timeout_s=1.0)):
                return leader
        return None

    return wait(ask, timeout_s, POLL_S, clock=client.host)


def check_no_terminal(stream: IO[Any], command: str) -> None:
    """Raise SettingsError if data would go through a terminal, which alters some bytes, as `kubectl exec -t` does."""
    if stream.isatty():
        raise SettingsError(f"A terminal would corrupt the data. Redirect it, and omit -t: `{command}`.")


def _store_json(context: click.Context, parameter: click.Parameter, value: bool) -> None:  # noqa: ARG001  # click requires it
    if value:
        context.ensure_object(GlobalOptions).as_json = True


json_option = click.option(
    "--json", is_flag=True, expose_value=False, callback=_store_json, help="Print JSON instead of text."
)
