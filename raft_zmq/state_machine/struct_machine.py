"""A base class that provides the snapshots of a small state machine."""

from collections.abc import Iterable, Iterator

import msgspec

from raft_zmq.errors import StorageError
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
        """Encode all fields. Raises SnapshotError if one does not have its declared type."""
        try:
            state = msgspec.msgpack.encode(self)
            msgspec.msgpack.decode(state, type=type(self))
        except _ENCODING_ERRORS as error:
            field = _invalid_field(self)
            reason = f"the field {field} is invalid: {error}" if field else error
            raise SnapshotError(type(self).__name__, reason, field) from error
        return (state[start : start + CHUNK_BYTES] for start in range(0, len(state), CHUNK_BYTES))

    def restore(self, chunks: Iterable[bytes]) -> None:
        try:
            restored = msgspec.msgpack.decode(b"".join(chunks), type=type(self))
        except (msgspec.DecodeError, UnicodeDecodeError) as error:
            raise StorageError(
                f"The snapshot does not match the fields of {type(self).__name__}: {error}. "
                "Use the state machine that wrote it."
            ) from error
        for name in self.__struct_fields__:
            setattr(self, name, getattr(restored, name))


def _invalid_field(machine: StructMachine) -> str:
    """The first field that does not have its declared type, or ""."""
    for field in msgspec.structs.fields(machine):
        try:
            msgspec.msgpack.decode(msgspec.msgpack.encode(getattr(machine, field.name)), type=field.type)
        except _ENCODING_ERRORS:
            return field.name
    return ""
