"""A node's address book, initialized from its settings and persisted in its data directory.

This lets the nodes find each other after a full shutdown. A corrupt file is treated as missing, and a node that has
lost its sequence number recovers it from its peers.
"""

import contextlib
from collections.abc import Sequence
from pathlib import Path

import msgspec

from raft_zmq.addresses.book import AddressBook
from raft_zmq.core.config import Config
from raft_zmq.core.membership import Member
from raft_zmq.storage.disk import REAL_DISK, Disk, read_file, write_durably
from raft_zmq.storage.record import UNREADABLE
from raft_zmq.wire.frames import Contact

_FILE = "contacts.json"


class SavedAddressBook(AddressBook):
    """An address book that saves its contacts in the data directory."""

    def __init__(self, config: Config, data_dir: str, disk: Disk = REAL_DISK) -> None:
        """Load the saved contacts, and persist this start's sequence number before any other node can learn it."""
        listed = (member for member in config.initial_members if member.node_id == config.node_id)
        own = config.own_record or next(listed, Member(config.node_id))
        self._file = Path(data_dir, _FILE)
        self._disk = disk
        self._saved: tuple[Contact, ...] = ()
        with contextlib.suppress(OSError, *UNREADABLE):
            self._saved = msgspec.json.decode(read_file(disk, self._file), type=tuple[Contact, ...])
        super().__init__(
            Contact(own.node_id, own.peer_address, own.client_address),
            config.initial_members,
            self._saved,
            own_is_fixed=config.own_record is not None,
        )
        if changed := self.take_changed():
            self.write(changed)

    def take_changed(self) -> tuple[Contact, ...]:
        """All contacts if one has changed since the last call, and otherwise ()."""
        if self.contacts == self._saved:
            return ()
        self._saved = self.contacts
        return self._saved

    def write(self, contacts: Sequence[Contact]) -> None:
        """Replace the file. Any thread may do that."""
        with contextlib.suppress(OSError):  # such as a full disk; the node can run without the file
            write_durably(self._disk, self._file, msgspec.json.format(msgspec.json.encode(contacts)) + b"\n")
