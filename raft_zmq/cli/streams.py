"""The commands for any number of keys, in constant memory: scan, import and watch."""

import sys
from collections.abc import Iterable, Iterator
from typing import BinaryIO

import click
import msgspec

from raft_zmq.cli.context import GlobalOptions, check_no_terminal, json_option, pass_control
from raft_zmq.cli.escapes import json_fields, one_line, printable
from raft_zmq.cli.saved_pairs import SavedPair, SavedPairs
from raft_zmq.cli.values import encoded, value_command
from raft_zmq.client.checks import expect
from raft_zmq.client.client import RaftClient
from raft_zmq.client.threads import received
from raft_zmq.errors import RaftLabError, SettingsError
from raft_zmq.wire.commands import KEYS_MAX, Change, GetPrefix, Page

_BATCH_BYTES = 1 << 20  # of one transaction, unless a single value is larger


@value_command()
@click.argument("prefix", type=encoded, default="")
@click.option("--limit", type=click.IntRange(1), show_default="all", help="Maximum number of pairs to print.")
@click.option("--after", metavar="KEY", type=encoded, default="", show_default=False, help="Start after this key.")
@json_option
@pass_control
def scan(control: GlobalOptions, prefix: bytes, limit: int | None, after: bytes) -> None:
    """Print keys and values in key order, one pair per line.

    With PREFIX, only keys that start with it are printed. Control characters are escaped, such as \\n for a newline.
    With --json, a key or value that is not valid UTF-8 is also included losslessly as key_base64 or value_base64, and
    a key that belongs to a lock has its name in the field `lock`.
    """
    pages = _pages(control.client(), prefix, after, limit or sys.maxsize)
    if control.as_json:
        _print_array(map(_json_items, pages))
        return
    for page in pages:
        click.echo("\n".join(f"{one_line(key)}\t{one_line(value)}" for key, value in page.pairs))


def _pages(client: RaftClient, prefix: bytes, after: bytes, limit: int) -> Iterator[Page]:
    while limit > 0:
        page = expect(client.query(GetPrefix(prefix, after)), Page)
        if page.pairs:
            yield msgspec.structs.replace(page, pairs=page.pairs[:limit])
        if not page.more:
            return
        after, limit = page.pairs[-1][0], limit - len(page.pairs)


def _json_items(page: Page) -> list[dict[str, str | None]]:
    locks = {key: {"lock": printable(name)} for key, name in page.locks}
    return [json_fields(key=key, value=value) | locks.get(key, {}) for key, value in page.pairs]


def _print_array(parts: Iterable[list[dict[str, str | None]]]) -> None:
    """Print one JSON array. After an error, it has no closing bracket, so that no reader takes it for complete."""
    before = b"["
    for items in parts:
        click.echo(before + msgspec.json.encode(items)[1:-1], nl=False)
        before = b","
    click.echo(b"]" if before == b"," else b"[]")


@click.command("import")
@click.argument("file", type=click.File("rb"), default="-")
@json_option
@pass_control
def import_(control: GlobalOptions, file: BinaryIO) -> None:
    """Put the keys that `raftctl --json scan` has printed.

    Reads FILE, or standard input. Existing keys are overwritten, and others stay. Keys that belonged to a lock are
    skipped, because they would outlive it. An import is not atomic. After an error or Ctrl-C, it says how far it got.
    """
    check_no_terminal(file, "raftctl import < FILE")
    client = control.client()
    imported = skipped = 0
    try:
        for batch in _batches(SavedPairs(file)):
            lasting = [(pair.key, pair.value) for pair in batch if not pair.has_lock]
            client.transact(put=dict(lasting))
            imported += len(lasting)
            skipped += len(batch) - len(lasting)
    except RaftLabError as error:
        stopped = RaftLabError(f"{error} {_progress(imported + skipped)}")
        stopped.exit_code = error.exit_code
        raise stopped from error
    except KeyboardInterrupt as error:
        error.add_note(f"{_progress(imported + skipped)} The next batch may have been written too.")
        raise

    text = f"imported {imported}" + (f", skipped {skipped} that belonged to a lock" if skipped else "")
    control.show({"imported": imported, "skipped": skipped}, text)


def _progress(done: int) -> str:
    return f"The import stopped after item {done}." if done else "The import stopped before its first item."


def _batches(pairs: Iterable[SavedPair]) -> Iterator[list[SavedPair]]:
    """Group the pairs into transactions. An invalid item ends the last one, so all items before it are written."""
    batch: list[SavedPair] = []
    size_bytes = 0
    try:
        for pair in pairs:
            pair_bytes = len(pair.key) + len(pair.value)
            if len(batch) == KEYS_MAX or (batch and size_bytes + pair_bytes > _BATCH_BYTES):
                yield batch
                batch, size_bytes = [], 0
            batch.append(pair)
            size_bytes += pair_bytes
    except SettingsError:
        if batch:
            yield batch
        raise
    yield batch


@value_command()
@click.argument("prefix", type=encoded, default="")
@click.option(
    "--after", metavar="REVISION", type=click.IntRange(0), show_default="now", help="Revision to resume from."
)
@json_option
@pass_control
def watch(control: GlobalOptions, prefix: bytes, after: int | None) -> None:
    """Stream changes to the keys that start with PREFIX.

    Each line contains the revision, the operation (put or delete), the key and the new value. The command runs until
    interrupted, and exits with 1 if the requested changes are no longer available.
    """
    watching = control.client().watch(prefix, after=after)
    for first in watching:
        changes = [first, *received(watching)]
        click.echo(b"\n".join(map(_json_line, changes)) if control.as_json else "\n".join(map(_text_line, changes)))


def _json_line(change: Change) -> bytes:
    return msgspec.json.encode({"revision": change.revision, **json_fields(key=change.key, value=change.value)})


def _text_line(change: Change) -> str:
    if change.value is None:
        return f"{change.revision}\tdelete\t{one_line(change.key)}"
    return f"{change.revision}\tput\t{one_line(change.key)}\t{one_line(change.value)}"
