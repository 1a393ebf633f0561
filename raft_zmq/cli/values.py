"""The key-value commands: put, get, delete, cas, append, incr, scan and watch."""

import base64
import re
import sys
from collections.abc import Callable
from functools import partial
from itertools import takewhile

import click

from raft_zmq.cli.context import Control, check_no_terminal, json_option, pass_control, printable, readable
from raft_zmq.client.client import RaftClient
from raft_zmq.errors import RaftLabError
from raft_zmq.wire.commands import VALUE_BYTES_MAX

_HINT_TIMEOUT_S = 1.0
_CONTROL = re.compile(rb"[\0-\x08\x0b\x0c\x0e-\x1f\x7f]")  # bytes that do not occur in text


def _encoded(text: str) -> bytes:
    return text.encode("utf-8", "surrogateescape")


def _value(text: str) -> bytes:
    """Read the value from standard input if it is "-". The client rejects one that is too large."""
    return sys.stdin.buffer.read(VALUE_BYTES_MAX + 1) if text == "-" else _encoded(text)


def _json_fields(**fields: bytes | None) -> dict[str, str | None]:
    """Return bytes as JSON strings. Escapes are ambiguous, so invalid UTF-8 also gets a field NAME_base64."""
    shown = {name: None if data is None else printable(data) for name, data in fields.items()}
    for name, data in fields.items():
        if data is not None and printable(data).encode() != data:
            shown[f"{name}_base64"] = base64.b64encode(data).decode()
    return shown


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


_value_command = partial(click.command, cls=_ValueCommand)


def _key_command(function: Callable[..., None]) -> click.Command:
    """A command for one key, with the option --json. `function` may have further parameters."""
    command: click.Command = _value_command()(click.argument("key", type=_encoded)(json_option(pass_control(function))))
    return command


@_key_command
@click.argument("value", type=_value)
def put(control: Control, key: bytes, value: bytes) -> None:
    """Set KEY to VALUE.

    If VALUE is "-", it is read from standard input. If KEY or VALUE starts with two hyphens, put `--` before KEY.
    """
    control.client().put(key, value)
    control.show({**_json_fields(key=key), "ok": True}, "ok")


@_key_command
@click.option("--raw", is_flag=True, help="Print the exact bytes of the value, without a trailing newline.")
def get(control: Control, raw: bool, key: bytes) -> None:
    """Print the value of KEY.

    Text values are printed with a trailing newline. Binary values are written unchanged to a file or pipe, and escaped
    on a terminal. Exits with 1 if the key does not exist. The read is linearizable: it sees every previously
    acknowledged write.
    """
    if raw:
        check_no_terminal(sys.stdout, "raftctl get --raw KEY > FILE")
    value = control.client().get(key)
    if control.as_json:
        control.show(_json_fields(key=key, value=value), None)
    elif value is not None:
        shown = readable(value) if sys.stdout.isatty() else value
        click.echo(shown, nl=not raw and _needs_new_line(shown))
    if value is None:
        raise RaftLabError(f"The key {printable(key)!r} does not exist. `raftctl scan` lists the keys.")


@_key_command
def delete(control: Control, key: bytes) -> None:
    """Delete KEY and print whether it existed."""
    existed = control.client().delete(key)
    control.show({**_json_fields(key=key), "existed": existed}, "deleted" if existed else "the key did not exist")


@_key_command
@click.option("--absent", is_flag=True, help="Set KEY only if it does not exist; omit EXPECTED.")
@click.argument("values", nargs=-1, required=True, metavar="[EXPECTED] VALUE")
def cas(control: Control, absent: bool, key: bytes, values: tuple[str, ...]) -> None:
    """Set KEY to VALUE if its current value is EXPECTED.

    This is an atomic compare-and-swap. If the current value is different, the command changes nothing and exits with 1.
    If VALUE is "-", it is read from standard input.
    """
    if len(values) != (1 if absent else 2):
        wanted = "KEY VALUE with --absent" if absent else "KEY EXPECTED VALUE"
        raise click.UsageError(f"Expected {wanted}, found {len(values)} values after the key.")
    expected = None if absent else _encoded(values[0])
    client = control.client()
    swapped = client.cas(key, expected, _value(values[-1]))
    control.show({**_json_fields(key=key), "swapped": swapped}, "swapped" if swapped else None)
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
def append(control: Control, key: bytes, value: bytes) -> None:
    """Append VALUE to the value of KEY.

    Prints the new length in bytes. If VALUE is "-", it is read from standard input.
    """
    length = control.client().append(key, value)
    control.show({**_json_fields(key=key), "bytes": length}, str(length))


@_key_command
@click.argument("amount", type=click.IntRange(-(2**63), 2**63 - 1), default=1)
def incr(control: Control, key: bytes, amount: int) -> None:
    """Add AMOUNT (default: 1) to the integer at KEY.

    Prints the new number.
    """
    number = control.client().incr(key, amount)
    control.show({**_json_fields(key=key), "number": number}, str(number))


@_value_command()
@click.argument("prefix", type=_encoded, default="")
@click.option("--limit", type=click.IntRange(1), show_default="all", help="Maximum number of pairs to print.")
@click.option("--after", metavar="KEY", type=_encoded, default="", show_default=False, help="Start after this key.")
@json_option
@pass_control
def scan(control: Control, prefix: bytes, limit: int | None, after: bytes) -> None:
    """Print keys and values in key order, one pair per line.

    With PREFIX, only keys that start with it are printed. Control characters are escaped, such as \\n for a newline.
    With --json, a key or value that is not valid UTF-8 is also included losslessly as key_base64 or value_base64.
    """
    parts = control.client().scan_parts(prefix, limit=limit, after=after)
    if control.as_json:
        pairs = (_json_fields(key=key, value=value) for part in parts for key, value in part)
        control.show(list(pairs), None)
        return
    for part in parts:
        for key, value in part:
            click.echo(f"{readable(key, keep='')}\t{readable(value, keep='')}")


@_value_command()
@click.argument("prefix", type=_encoded, default="")
@click.option(
    "--after", metavar="REVISION", type=click.IntRange(0), show_default="now", help="Revision to resume from."
)
@json_option
@pass_control
def watch(control: Control, prefix: bytes, after: int | None) -> None:
    """Stream changes to the keys that start with PREFIX.

    Each line contains the revision, the operation (put or delete), the key and the new value. The command runs until
    interrupted, and exits with 1 if the requested changes are no longer available.
    """
    for change in control.client().watch(prefix, after=after):
        key = readable(change.key, keep="")
        text = f"delete\t{key}" if change.value is None else f"put\t{key}\t{readable(change.value, keep='')}"
        fields = {"revision": change.revision, **_json_fields(key=change.key, value=change.value)}
        control.show(fields, f"{change.revision}\t{text}")
