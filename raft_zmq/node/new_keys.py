"""Remember which clients have appeared with a new key during a rotation of the cluster secret.

The record is saved, so that a client which connects once a day need not appear again after a restart. If it is lost,
`raftctl keys rotate use` only names more clients.
"""

import contextlib
from collections.abc import Collection
from pathlib import Path

import msgspec

from raft_zmq.keys.pairs import NodeKeys
from raft_zmq.storage.disk import REAL_DISK, read_file, write_durably
from raft_zmq.storage.record import UNREADABLE

_FILE = "rotation.json"


class NewKeys:
    """The new public keys that clients have used. `heard` is a live view of all keys on the client port."""

    def __init__(self, data_dir: Path, heard: Collection[str]) -> None:
        self._file = data_dir / _FILE
        self._heard = heard
        self._saved: frozenset[str] = frozenset()
        with contextlib.suppress(OSError, *UNREADABLE):
            self._saved = msgspec.json.decode(read_file(REAL_DISK, self._file), type=frozenset[str])

    def by_client(self, keys: NodeKeys) -> dict[str, bool]:
        """Return whether each accepted client has used its new key; {} outside a rotation."""
        used = self._used(keys)
        return {keys.clients[key].name: key in used for key in keys.new_client_keys}

    def save(self, keys: NodeKeys) -> None:
        """Write the file if the record has changed. After an error, such as a full disk, the next call tries again."""
        if (used := self._used(keys)) != self._saved:
            with contextlib.suppress(OSError):
                write_durably(REAL_DISK, self._file, msgspec.json.encode(sorted(used)))
                self._saved = used

    def _used(self, keys: NodeKeys) -> frozenset[str]:
        return frozenset(key for key in keys.new_client_keys if key in self._saved or key in self._heard)
