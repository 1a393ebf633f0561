"""The `raftctl locks` commands: for an admin, and for a lock that outlives the command that has acquired it."""

import math
import os
import sys

import click
import msgspec

from raft_zmq.cli.columns import Table
from raft_zmq.cli.context import GlobalOptions, json_option, pass_control
from raft_zmq.cli.escapes import json_fields, one_line
from raft_zmq.cli.lock import ttl_option, wait_option
from raft_zmq.cli.supervisor import handle_signals
from raft_zmq.client.command_line import CommandGroup
from raft_zmq.errors import RaftLabError
from raft_zmq.wire.client_messages import LockStatus

_handle_argument = click.argument("handle", envvar="RAFTCTL_LOCK_HANDLE")


@click.group(cls=CommandGroup, invoke_without_command=True)
@json_option
@click.pass_context
def locks(context: click.Context) -> None:
    """List or break locks, or hold one across several commands."""
    if context.invoked_subcommand is None:
        context.invoke(show)


@locks.command("list")
@json_option
@pass_control
def show(control: GlobalOptions) -> None:
    """List the locks and their holders. This needs an admin."""
    found = control.client().locks()
    if control.as_json:
        control.show([msgspec.structs.asdict(each) | _json_names(each) for each in found], None)
        return

    table = Table("name", ">token", "holder", "client", ">ttl", ">keys", ">waiters")
    for each in found:
        holder = one_line(each.identity) + (" (broken)" if each.is_broken else "")
        ttl = f"{each.ttl_s:g} s"
        table.add_row(one_line(each.name), each.token, holder, each.client, ttl, each.keys, each.waiters)
    control.show(None, table if found else "No lock is held.")


def _json_names(lock: LockStatus) -> dict[str, str | None]:
    return json_fields(name=lock.name, identity=lock.identity)


@locks.command("break")
@click.argument("name", type=os.fsencode)
@click.option(
    "--token",
    type=click.IntRange(1, 2**63 - 1),
    show_default="the current one",
    help="Fencing token of the holder, so that a later holder keeps the lock.",
)
@pass_control
def break_(control: GlobalOptions, name: bytes, token: int | None) -> None:
    """Take the lock NAME from its holder. This needs an admin.

    The holder's writes under the lock are rejected at once. The lock passes on within about 10 s, which gives the
    holder time to notice and stop. Exits with 1 if there is no such holder.
    """
    client = control.client()
    if token is None and (holder := client.holder(name)):
        token = holder.token
    if not client.break_lock(name, token or 0):
        whose = f" with the token {token}" if token else ""
        raise RaftLabError(f"The lock '{one_line(name)}' has no holder{whose}. `raftctl locks` lists the locks.")
    click.echo(f"Broke the lock '{one_line(name)}'. It passes on within about 10 s.")


@locks.command()
@click.argument("name", type=os.fsencode)
@ttl_option(help="Time in seconds after which the lock expires without a renewal.")
@wait_option
@json_option
@pass_control
def claim(control: GlobalOptions, name: bytes, ttl_s: float, wait_s: float | None) -> None:
    """Acquire the lock NAME, and print its secret handle.

    The lock lasts until `raftctl locks release`, or for --ttl-s after the last `raftctl locks renew`. --json adds the
    fencing token. Exits with 1 if another client still holds the lock after --wait-s.
    """
    handle_signals(lambda number: sys.exit(128 + number))  # an exception leaves the queue
    lock = control.client().claim(name, ttl_s=ttl_s, wait_s=math.inf if wait_s is None else wait_s)
    control.show({"handle": lock.handle, "token": lock.token}, lock.handle)


@locks.command()
@_handle_argument
@json_option
@pass_control
def renew(control: GlobalOptions, handle: str) -> None:
    """Extend a lock by its TTL, and print its fencing token.

    Exits with 1 if the lock has ended. Other users can see a command's arguments, so pass HANDLE in the variable
    RAFTCTL_LOCK_HANDLE.
    """
    token = control.client().renew(handle).token
    control.show({"token": token}, str(token))


@locks.command()
@_handle_argument
@pass_control
def release(control: GlobalOptions, handle: str) -> None:
    """Release a lock, unless it has ended.

    HANDLE can be in the variable RAFTCTL_LOCK_HANDLE.
    """
    control.client().release(handle)
    click.echo("released")
