"""Read the output of `raftctl --json scan` one item at a time, so that its size does not matter.

The array may be formatted in any way. Its items alone work too, as `jq '.[]'` prints them.
"""

import codecs
import re
from collections.abc import Iterator
from typing import Annotated, BinaryIO, NamedTuple

import msgspec

from raft_zmq.cli.escapes import printable
from raft_zmq.client.checks import check_key, size_of
from raft_zmq.errors import RejectedError, SettingsError
from raft_zmq.wire.commands import UNREADABLE, VALUE_BYTES_MAX

_READ_BYTES = 1 << 20
_ITEM_BYTES_MAX = 8 * VALUE_BYTES_MAX  # a byte takes up to 6 characters as an escape, and less than 2 in Base64
_SEPARATORS = b", \t\r\n"
_STRING = rb'"(?:[^"\\]++|\\.)*+"'
_TOKEN = re.compile(rb'[%s]*+(\[|\]|\{(?:[^"{}]++|%s)*+\})' % (_SEPARATORS, _STRING))  # a bracket, or a flat object


class _Item(msgspec.Struct, forbid_unknown_fields=True, gc=False):
    key: str
    value: str
    key_base64: bytes | None = None
    value_base64: bytes | None = None
    lock: str | None = None
    flags: Annotated[int, msgspec.Meta(ge=0)] = 0


_decode_item = msgspec.json.Decoder(_Item).decode


class SavedPair(NamedTuple):
    """A key, its value, its flags, and whether it belonged to a lock."""

    key: bytes
    value: bytes
    has_lock: bool
    flags: int = 0


class SavedPairs:
    """The items of a file. Iterating raises SettingsError at the first invalid one."""

    def __init__(self, file: BinaryIO) -> None:
        self._file = file
        self._buffer = file.read(_READ_BYTES).removeprefix(codecs.BOM_UTF8)
        self._position = 0  # of the current token in the buffer
        self._dropped_lines = 0  # before the buffer
        self._items = 0

    def __iter__(self) -> Iterator[SavedPair]:
        if not self._buffer.strip():
            raise self._error("the input is empty")

        open_arrays = 0
        for token in self._tokens():
            if token in (b"[", b"]"):
                open_arrays += 1 if token == b"[" else -1
            else:
                yield self._pair(token)
                self._items += 1
        if open_arrays > 0:
            raise self._error("the input ends before the closing bracket, so it is incomplete")

    def _tokens(self) -> Iterator[bytes]:
        while True:
            while found := _TOKEN.match(self._buffer, self._position):
                self._position = found.start(1)
                yield found[1]
                self._position = found.end()

            rest = self._drop_read_part()
            may_continue = rest[:1] in (b"", b"{") and len(rest) < _ITEM_BYTES_MAX
            # Doubling keeps the time for a large item linear.
            more = self._file.read(max(_READ_BYTES, len(rest))) if may_continue else b""
            if not more and rest:
                start = rest[:40].decode(errors="replace")
                raise self._error(f'expected a whole object like {{"key":"…","value":"…"}} in UTF-8, found {start!r}')
            if not more:
                return
            self._buffer += more

    def _drop_read_part(self) -> bytes:
        rest = self._buffer[self._position :].lstrip(_SEPARATORS)
        self._dropped_lines += self._buffer.count(b"\n", 0, len(self._buffer) - len(rest))
        self._buffer, self._position = rest, 0
        return rest

    def _pair(self, token: bytes) -> SavedPair:
        try:
            item = _decode_item(token)
            key = self._data("key", item.key, item.key_base64)
            value = self._data("value", item.value, item.value_base64)
            check_key(key)
            size_of("value", value, VALUE_BYTES_MAX)
        except (*UNREADABLE, RejectedError) as error:
            raise self._error(str(error)) from error
        return SavedPair(key, value, item.lock is not None, item.flags)

    def _data(self, field: str, text: str, binary: bytes | None) -> bytes:
        """Return a field's bytes. The text beside binary data only shows it, so an edit of that would be lost."""
        if binary is None:
            return text.encode()
        if text and text != printable(binary) and text != binary.decode(errors="backslashreplace"):  # as in 0.12.0
            raise self._error(f'{field} and {field}_base64 differ. Remove {field}_base64, or set {field} to ""')
        return binary

    def _error(self, problem: str) -> SettingsError:
        line = 1 + self._dropped_lines + self._buffer.count(b"\n", 0, self._position)
        return SettingsError(f"Cannot read item {self._items + 1}, in line {line}: {problem}.")
