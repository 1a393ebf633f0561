"""A base class that provides the snapshots of a small state machine."""

from collections.abc import Iterable, Iterator
from functools import cache
from typing import Any

import msgspec

from raft_zmq.errors import StorageError
from raft_zmq.state_machine.comparison import Column, columns, difference, own_attributes
from raft_zmq.state_machine.errors import SnapshotError

CHUNK_BYTES = 64 << 10
_ENCODING_ERRORS = (msgspec.MsgspecError, TypeError, ValueError, OverflowError, RecursionError)


class StructMachine(msgspec.Struct):
    """A `StateMachine` whose state is its annotated fields. Give each a default, and define `apply`.

    The node stalls while it encodes and checks the fields for a snapshot, so keep them below ten megabytes.
    """

    def query(self, query: bytes) -> bytes:  # noqa: ARG002  # for subclasses
        """Return all fields as JSON."""
        return msgspec.json.encode(self)

    def snapshot(self) -> Iterator[bytes]:
        """Encode all fields. Raises SnapshotError if one does not have its declared type.

        The iterator raises it too, if a field would be restored with other values or types.
        """
        try:
            state = msgspec.msgpack.encode(self)
            restored = msgspec.msgpack.decode(state, type=_data_type(type(self)))
        except _ENCODING_ERRORS as error:
            field = _invalid_field(self)
            reason = f"the field {field} is invalid: {error}" if field else error
            raise SnapshotError(type(self).__name__, reason, field) from error

        kind = type(self)
        is_trusted = kind.snapshot is not StructMachine.snapshot and kind.restore is not StructMachine.restore
        names = () if is_trusted else self.__struct_fields__
        fields = {name: columns(getattr(self, name), is_encoded=True) for name in names}
        return _checked_chunks(state, fields, restored)

    def restore(self, chunks: Iterable[bytes]) -> None:
        try:
            restored = msgspec.msgpack.decode(b"".join(chunks), type=_data_type(type(self)))
        except (msgspec.DecodeError, UnicodeDecodeError) as error:
            raise StorageError(
                f"The snapshot does not match the fields of {type(self).__name__}: {error}. "
                "Use the state machine that wrote it."
            ) from error
        for name in self.__struct_fields__:
            msgspec.structs.force_setattr(self, name, getattr(restored, name))  # the class may be frozen
        for name in getattr(self, "__dict__", {}).keys() - own_attributes(type(self), [self]):
            del vars(self)[name]  # the result of a `cached_property`


@cache
def _data_type(kind: type[StructMachine]) -> type[msgspec.Struct]:
    """A class with the same fields and encoding, but with none of the machine's code."""
    field: Any = msgspec.field  # its type hints do not allow NODEFAULT
    fields = [
        (info.name, info.type, field(name=info.encode_name, default=info.default, default_factory=info.default_factory))
        for info in msgspec.structs.fields(kind)
    ]
    config = kind.__struct_config__
    return msgspec.defstruct(
        kind.__name__,
        fields,
        kw_only=True,
        array_like=config.array_like,
        forbid_unknown_fields=config.forbid_unknown_fields,
        tag=config.tag,
        tag_field=config.tag_field,
    )


def _checked_chunks(state: bytes, fields: dict[str, list[Column]], restored: msgspec.Struct) -> Iterator[bytes]:
    for name, original in fields.items():
        if found := difference(original, columns(getattr(restored, name), is_encoded=True)):
            raise SnapshotError(type(restored).__name__, f"the field {name} would be restored {found}", name)
    for start in range(0, len(state), CHUNK_BYTES):
        yield state[start : start + CHUNK_BYTES]


def _invalid_field(machine: StructMachine) -> str:
    """The first field that does not have its declared type, or ""."""
    for field in msgspec.structs.fields(machine):
        try:
            msgspec.msgpack.decode(msgspec.msgpack.encode(getattr(machine, field.name)), type=field.type)
        except _ENCODING_ERRORS:
            return field.name
    return ""
