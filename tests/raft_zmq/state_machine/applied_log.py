"""A log whose entries a replica applies at once, with an open session."""

import msgspec

from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire.commands import OpenSession, Outcome, SessionCommand
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION

encode = msgspec.msgpack.encode


class AppliedLog:
    def __init__(self, version=NODE_PROTOCOL_VERSION, replica=None):
        self.replica = replica or Replica(KeyValueStore())
        self.entries = []
        self.configure(version)
        self.session_id = self.add(OpenSession(b"nonce")).output

    def configure(self, version):
        self.apply(Membership(bootstrap_id="b", protocol_version=version), EntryKind.CONFIGURATION)

    def apply(self, command, kind=EntryKind.COMMAND):
        self.entries.append(Entry(self.replica.last_applied + 1, 1, kind, encode(command)))
        return self.replica.apply(self.entries[-1:])[0]

    def add(self, command):
        return msgspec.msgpack.decode(self.apply(command), type=Outcome)

    def command(self, operation):
        number = len(self.entries)
        encoded = operation if isinstance(operation, bytes) else encode(operation)
        return SessionCommand(self.session_id, number, number - 1, encoded)

    def write(self, operation):
        return self.add(self.command(operation))

    def query(self, query):
        return msgspec.msgpack.decode(self.replica.query(encode(query)), type=Outcome).output
