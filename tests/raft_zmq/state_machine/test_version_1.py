"""The members use the newest version of the protocol that all of them support. Until then, values are limited."""

import msgspec
import pytest

from raft_zmq.core.membership import Member, Membership, encode
from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.state_machine import version_1
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire.commands import (
    Append,
    CompareAndSwap,
    Delete,
    Get,
    Increment,
    OpenSession,
    Operation,
    Outcome,
    Put,
    SessionCommand,
)

LIMIT = version_1.VALUE_BYTES_MAX
OLDER = Membership(bootstrap_id="b")
UPGRADED = Membership(bootstrap_id="b", protocol_version=2)
FIRST_RELEASE = Membership()


class Log:
    """Entries, and the replica that applies them."""

    def __init__(self, membership: Membership) -> None:
        self.replica = Replica(KeyValueStore())
        self.entries: list[Entry] = []
        self.configure(membership)
        self._session = self._apply(EntryKind.COMMAND, msgspec.msgpack.encode(OpenSession(b"nonce"))).output

    def configure(self, membership: Membership) -> None:
        self._apply(EntryKind.CONFIGURATION, encode(membership))

    def write(self, operation: Operation) -> Outcome:
        command = SessionCommand(self._session, len(self.entries), 0, msgspec.msgpack.encode(operation))
        return self._apply(EntryKind.COMMAND, msgspec.msgpack.encode(command))

    def _apply(self, kind: EntryKind, data: bytes) -> Outcome:
        self.entries.append(Entry(len(self.entries) + 1, 1, kind, data))
        (result,) = self.replica.apply(self.entries[-1:])
        return msgspec.msgpack.decode(result or msgspec.msgpack.encode(Outcome()), type=Outcome)


def size_of(replica: Replica, key: bytes) -> int:
    outcome = msgspec.msgpack.decode(replica.machine.query(msgspec.msgpack.encode(Get(key))), type=Outcome)
    return len(outcome.output or b"")


@pytest.mark.parametrize("membership", [OLDER, UPGRADED, FIRST_RELEASE], ids=["older", "upgraded", "first release"])
def test_large_values_need_upgraded_members(membership):
    """Version 0.1.0 does not execute these operations, and the release before it executes them."""
    log = Log(membership)
    assert log.write(Put(b"k", bytes(LIMIT))).error is None
    for operation in (Append(b"k", b"1"), Put(b"k", bytes(LIMIT + 1)), CompareAndSwap(b"k", None, bytes(LIMIT + 1))):
        error = log.write(operation).error
        assert ("until all nodes are upgraded" in error) if membership is OLDER else (error is None)


def test_rejected_append_stays_rejected_after_the_upgrade():
    """Nodes apply old entries again, some from the start and some after a snapshot: all must get the same state."""
    log = Log(OLDER)
    log.write(Put(b"k", bytes(LIMIT)))
    snapshot, entries_before = list(log.replica.snapshot()), len(log.entries)
    assert log.write(Append(b"k", b"1")).error
    log.configure(UPGRADED)
    assert log.write(Append(b"k", b"2")).output == LIMIT + 1
    from_start, from_snapshot = Replica(KeyValueStore()), Replica(KeyValueStore())
    from_start.apply(log.entries)
    from_snapshot.restore(snapshot, OLDER)
    from_snapshot.apply(log.entries[entries_before:])
    assert [size_of(replica, b"k") for replica in (log.replica, from_start, from_snapshot)] == [LIMIT + 1] * 3


def test_first_release_never_works_beside_version_0_1_0():
    """Only one of them would have the large values."""
    members = (Member("n1"),)
    found = [
        version_1.spoken_version(msgspec.structs.replace(membership, voters=members))
        for membership in (FIRST_RELEASE, OLDER, UPGRADED)
    ]
    assert found == [2, 1, 2]
    assert version_1.spoken_version(Membership()) == 1, "a new node can join any cluster"


def test_the_limit_applies_to_an_expected_value_and_to_a_first_append():
    log = Log(OLDER)
    assert log.write(CompareAndSwap(b"k", bytes(LIMIT + 1), b"")).error
    assert log.write(Append(b"k", bytes(LIMIT))).output == LIMIT


def test_operations_without_a_value_have_no_limit():
    log = Log(OLDER)
    assert [log.write(operation).output for operation in (Increment(b"k", 5), Delete(b"k"))] == [5, True]


def test_an_upgraded_cluster_speaks_its_own_version():
    assert version_1.spoken_version(Membership((Member("n1"),), protocol_version=3)) == 3
