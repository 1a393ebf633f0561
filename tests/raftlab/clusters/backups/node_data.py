"""The data directories of stopped nodes."""

from msgspec.msgpack import decode, encode

from raft_zmq.core import membership
from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.messages import Entry, EntryKind, HardState
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.storage import Storage
from raft_zmq.wire.commands import OpenSession, Outcome, Put, SessionCommand
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION


def write_node(folder, name, *, term=1, writes=1, cluster="aa", predecessors=(), operation=None):
    """Each write stores the node's name under `key`. The node does not know that any of them is committed."""
    members = Membership(tuple(map(Member, "abc")), (), (), cluster, NODE_PROTOCOL_VERSION, predecessors)
    entries = [
        Entry(1, 1, EntryKind.CONFIGURATION, membership.encode(members)),
        Entry(2, 1, EntryKind.COMMAND, encode(OpenSession(b"nonce"))),
    ]
    session = decode(Replica(KeyValueStore()).apply(entries)[-1], type=Outcome).output
    for number in range(1, writes + 1):
        command = SessionCommand(session, number, 0, operation or encode(Put(b"key", name.encode())))
        entries.append(Entry(2 + number, term, EntryKind.COMMAND, encode(command)))

    with Storage(folder / name, cluster_id="raft", node_id=name, segment_bytes=1 << 16) as storage:
        storage.wal.write(HardState(term), entries)
