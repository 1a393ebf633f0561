"""The key-value commands: put, get, delete, cas, append and incr."""

import re
import sys
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from itertools import takewhile

import click

from raft_zmq.cli.context import GlobalOptions, check_no_terminal, json_option, pass_control
from raft_zmq.cli.escapes import json_fields, printable, readable
from raft_zmq.client.client import RaftClient
from raft_zmq.client.receipt import Receipt
from raft_zmq.errors import RaftLabError, RejectedError
from raft_zmq.wire.commands import VALUE_BYTES_MAX

_HINT_TIMEOUT_S = 1.0
_CONTROL = re.compile(rb"[\0-\x08\x0b\x0c\x0e-\x1f\x7f]")  # bytes that do not occur in text


def encoded(text: str) -> bytes:
    return text.encode("utf-8", "surrogateescape")


def _value(text: str) -> bytes:
    """Read the value from standard input if it is "-". The client rejects one that is too large."""
    return sys.stdin.buffer.read(VALUE_BYTES_MAX + 1) if text == "-" else encoded(text)


def _needs_new_line(value: str | bytes) -> bool:
    """Whether this is text without a trailing newline, which shell scripts need in order to read a line."""
    if isinstance(value, bytes):
        if _CONTROL.search(value):
            return False
        try:
            value = value.decode()
        except UnicodeDecodeError:
            return False
    return not value.endswith("\n")


class _ValueCommand(click.Command):
    """A command whose keys and values may start with a minus sign, such as -5. Its options start with two."""

    ignore_unknown_options = True

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Reject misspelled options, which click would mistake for a key or a value."""
        options = {name for parameter in self.get_params(ctx) for name in parameter.opts}
        for argument in takewhile(lambda argument: argument != "--", args):
            if argument.startswith("--") and argument.partition("=")[0] not in options:
                raise click.UsageError(
                    f"No such option: {argument}. If it is a key or a value, put `--` before the key.", ctx
                )
        return super().parse_args(ctx, args)


value_command = partial(click.command, cls=_ValueCommand)


def _key_command(function: Callable[..., None]) -> click.Command:
    """A command for one key, with the option --json. `function` may have further parameters."""
    command: click.Command = value_command()(click.argument("key", type=encoded)(json_option(pass_control(function))))
    return command


@_key_command
@click.argument("value", type=_value)
def put(control: GlobalOptions, key: bytes, value: bytes) -> None:
    """Set KEY to VALUE.

    If VALUE is "-", it is read from standard input. If KEY or VALUE starts with two hyphens, put `--` before KEY.
    """
    revision = control.client().put(key, value)
    control.show({**json_fields(key=key), "ok": True, "revision": revision}, "ok")


@_key_command
@click.option("--raw", is_flag=True, help="Print the exact bytes of the value, without a trailing newline.")
def get(control: GlobalOptions, raw: bool, key: bytes) -> None:
    """Print the value of KEY.

    Text values are printed with a trailing newline. Binary values are written unchanged to a file or pipe, and escaped
    on a terminal. Exits with 1 if the key does not exist. The read is linearizable: it sees every previously
    acknowledged write. --json adds the revisions at which the key was `created` and `modified`, and its `flags`.
    """
    if raw:
        check_no_terminal(sys.stdout, "raftctl get --raw KEY > FILE")
    value = _show_json(control, key) if control.as_json else control.client().get(key)
    if value is not None and not control.as_json:
        shown = readable(value) if sys.stdout.isatty() else value
        click.echo(shown, nl=not raw and _needs_new_line(shown))
    if value is None:
        raise RaftLabError(f"The key {printable(key)!r} does not exist. `raftctl scan` lists the keys.")


def _show_json(control: GlobalOptions, key: bytes) -> bytes | None:
    """Print a key with what is known about it, and return its value."""
    values = control.client().get_many([key])
    shown: dict[str, object] = {**json_fields(key=key, value=values.get(key))}
    with suppress(KeyError, RejectedError):  # it does not exist, or the upgrade is not finalized
        info = values.info(key)
        shown |= {"created": info.created, "modified": info.modified, "flags": info.flags}
    control.show(shown, None)
    return values.get(key)


def _written[T](write: Callable[[], T]) -> tuple[T, int | None]:
    """Return the result of a write, and its revision unless the upgrade is not finalized."""
    with Receipt() as receipt:
        result = write()
    try:
        return result, receipt.revision
    except RejectedError:
        return result, None


@value_command()
@click.argument("key", type=encoded, required=False)
@click.option("--prefix", is_flag=True, help="Delete all keys that start with KEY, and print their number.")
@click.option("--all", "everything", is_flag=True, help="Delete all keys; omit KEY.")
@json_option
@pass_control
def delete(control: GlobalOptions, key: bytes | None, prefix: bool, everything: bool) -> None:
    """Delete KEY and print whether it existed.

    --prefix and --all delete in batches of 1,000 keys. Each batch is atomic, but not the whole command.
    """
    if prefix and not key:
        raise click.UsageError("The prefix is empty, as from an unset variable. To delete all keys, use --all instead.")
    if everything != (key is None):
        raise click.UsageError("Expected either KEY or --all.")

    if key is None or prefix:
        deleted, revision = _written(lambda: control.client().delete_prefix(key or b"", everything=everything))
        control.show({"deleted": deleted, "revision": revision}, f"deleted {deleted}")
    else:
        existed, revision = _written(lambda: control.client().delete(key))
        text = "deleted" if existed else "the key did not exist"
        control.show({**json_fields(key=key), "existed": existed, "revision": revision}, text)


@_key_command
@click.option("--absent", is_flag=True, help="Set KEY only if it does not exist; omit EXPECTED.")
@click.argument("values", nargs=-1, required=True, metavar="[EXPECTED] VALUE")
def cas(control: GlobalOptions, absent: bool, key: bytes, values: tuple[str, ...]) -> None:
    """Set KEY to VALUE if its current value is EXPECTED.

    This is an atomic compare-and-swap. If the current value is different, the command changes nothing and exits with 1.
    If VALUE is "-", it is read from standard input.
    """
    if len(values) != (1 if absent else 2):
        wanted = "KEY VALUE with --absent" if absent else "KEY EXPECTED VALUE"
        raise click.UsageError(f"Expected {wanted}, found {len(values)} values after the key.")
    expected = None if absent else encoded(values[0])
    client = control.client()
    swapped, revision = _written(lambda: client.cas(key, expected, _value(values[-1])))
    control.show({**json_fields(key=key), "swapped": swapped, "revision": revision}, "swapped" if swapped else None)
    if not swapped:
        what = "already exists" if expected is None else f"does not have the value {printable(expected)!r}"
        hint = "" if expected is None or control.as_json else _whitespace_hint(client, key, expected)
        raise RaftLabError(f"The key {printable(key)!r} {what}. Nothing was changed.{hint}")


def _whitespace_hint(client: RaftClient, key: bytes, expected: bytes) -> str:
    """Show the current value if only surrounding whitespace differs, which is invisible in the output of `get`."""
    try:
        value = client.get(key, timeout_s=_HINT_TIMEOUT_S)
    except RaftLabError:
        return ""  # the outcome of the swap is known, and decides the exit code
    if value is None or value == expected or value.strip() != expected.strip():
        return ""
    return f" Its value is {printable(value)!r}, which differs only in whitespace, such as the newline from `echo`."


@_key_command
@click.argument("value", type=_value)
def append(control: GlobalOptions, key: bytes, value: bytes) -> None:
    """Append VALUE to the value of KEY.

    Prints the new length in bytes. If VALUE is "-", it is read from standard input.
    """
    length, revision = _written(lambda: control.client().append(key, value))
    control.show({**json_fields(key=key), "bytes": length, "revision": revision}, str(length))


@_key_command
@click.argument("amount", type=click.IntRange(-(2**63), 2**63 - 1), default=1)
def incr(control: GlobalOptions, key: bytes, amount: int) -> None:
    """Add AMOUNT (default: 1) to the integer at KEY.

    Prints the new number.
    """
    number, revision = _written(lambda: control.client().incr(key, amount))
    control.show({**json_fields(key=key), "number": number, "revision": revision}, str(number))
