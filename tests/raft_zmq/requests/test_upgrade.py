"""The leader finalizes an upgrade only when it is asked to, and only if all members run the new version."""

import pytest

from raft_zmq.requests.responses import RETRY_AFTER_S
from raft_zmq.requests.writes import MemoryShortage
from raft_zmq.state_machine.version_1 import VALUE_BYTES_MAX
from raft_zmq.wire.client_messages import (
    AwaitLock,
    BreakLock,
    Busy,
    Done,
    FinalizeUpgrade,
    GetHolder,
    Redirect,
    Rejected,
    Watch,
    Write,
    not_upgraded,
)
from raft_zmq.wire.commands import (
    ClaimLock,
    CloseSession,
    CompareAndSwap,
    ExtendedTransact,
    GetPrefix,
    Put,
    PutWhileHeld,
    ReleaseLock,
    RenewClaim,
    Transact,
)
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION
from tests.raft_zmq.core.raft_server import ELECTION_TIMEOUT_S
from tests.raft_zmq.requests.serving_node import Echo, Node, encode, leading_node
from tests.raft_zmq.state_machine.applied_log import AppliedLog
from tests.raft_zmq.state_machine.extended_stores import Subclass

TRANSACTION = Transact((), (), ((b"key", b"value"),))
CLAIM = Write(1, encode(ClaimLock(b"job", b"owner", 1000)))
NEW_FEATURES = {
    "FinalizeUpgrade": lambda node: FinalizeUpgrade(1),
    "ClaimLock": lambda node: CLAIM,
    "Transact": lambda node: node.write(TRANSACTION),
}
FORMAT_5 = {
    "ExtendedTransact": lambda node: node.write(ExtendedTransact((), TRANSACTION)),
    "RenewClaim": lambda node: Write(1, encode(RenewClaim(b"job", b"owner", 1))),
    "BreakLock": lambda node: BreakLock(1, b"job", 1),
}


def version(node):
    return node.raft.status().membership.protocol_version


@pytest.fixture(autouse=True)
def no_migration(monkeypatch):
    """Let versions 1 and 2 stand for a future version that is not finalized yet."""
    monkeypatch.setattr("raft_zmq.requests.upgrade.OLDEST_VERSION", 1)


def test_finalizing_succeeds_on_its_retry():
    node = leading_node(version=2)
    request = FinalizeUpgrade(1)

    assert node.call(request) == [Busy(1, RETRY_AFTER_S)]
    node.turn()
    node.replicate()
    assert version(node) == NODE_PROTOCOL_VERSION

    assert [type(response) for response in node.call(request)] == [Done]


@pytest.mark.parametrize("feature", NEW_FEATURES)
def test_a_new_feature_is_rejected_while_a_member_runs_the_old_version(feature):
    node = leading_node(version=2)
    node.upgraded.remove("n3")

    assert node.call(NEW_FEATURES[feature](node)) == [Rejected(1, "not_upgraded", not_upgraded(feature))]
    node.turn()
    assert version(node) == 2


@pytest.mark.parametrize("feature", FORMAT_5)
def test_format_4_admits_no_entry_of_format_5(feature):
    """The client checks the format for some of these, but a client in another language need not."""
    node = leading_node(version=4)
    request = FORMAT_5[feature](node)
    last_index = node.raft.log.last_index

    assert node.call(request) == [Rejected(1, "not_upgraded", not_upgraded(feature))]
    assert node.raft.log.last_index == last_index


def test_a_silent_member_prevents_the_upgrade():
    """It may be in the middle of a rollback."""
    node = leading_node(version=2)
    node.wait(2 * ELECTION_TIMEOUT_S[1])

    node.submit(FinalizeUpgrade(1))
    node.acknowledge("n2", read_token=node.raft.state.read_token)

    assert [response.kind for response in node.take_responses()] == ["not_upgraded"]


def test_a_rollback_just_after_the_request_prevents_the_upgrade():
    node = leading_node(version=2)
    node.call(FinalizeUpgrade(1))

    node.upgraded.remove("n3")
    node.turn()
    node.upgraded.add("n3")
    node.turn()

    assert version(node) == 2


def test_an_upgrade_in_the_log_is_neither_repeated_nor_denied():
    node = leading_node(version=2)
    node.call(FinalizeUpgrade(1))
    node.turn()
    node.upgraded.remove("n3")

    node.submit(FinalizeUpgrade(2))
    node.acknowledge("n2", node.commit_index, read_token=node.raft.state.read_token)

    assert node.take_responses() == [Busy(2, RETRY_AFTER_S)]
    assert node.requests.take_upgrade() == []


def test_a_follower_leaves_the_decision_to_the_leader():
    node = Node(version=2)
    node.upgraded.clear()
    assert node.call(FinalizeUpgrade(1)) == [Redirect(1, "", "")]


def test_old_features_and_watches_finalize_nothing():
    node = leading_node(version=1)
    responses = node.call(node.write(Put(b"key", bytes(VALUE_BYTES_MAX))), Watch(2, b"", None, 0.0))
    node.turn()

    assert ([type(response) for response in responses], version(node)) == ([Done, Done], 1)


def test_watches_and_locks_do_not_depend_on_the_other_members(monkeypatch):
    """Locks must keep working during a rolling upgrade to any later version."""
    monkeypatch.setattr("raft_zmq.requests.upgrade.NODE_PROTOCOL_VERSION", NODE_PROTOCOL_VERSION + 1)
    node = leading_node(version=NODE_PROTOCOL_VERSION)
    node.upgraded.clear()
    node.call(CLAIM)

    responses = node.call(Watch(1, b"", None, 0.0), GetHolder(2, b"job"), AwaitLock(3, b"job", b"owner", 0.0))

    assert [type(response) for response in responses] == [Done, Done, Done]


@pytest.mark.parametrize("command", [CloseSession(1), ReleaseLock(b"job", b"owner")])
def test_what_clients_send_on_their_own_finalizes_nothing(command):
    node = leading_node(version=2)
    (response,) = node.call(Write(1, encode(command)))
    node.turn()

    assert (response.kind, version(node)) == ("not_upgraded", 2)


@pytest.mark.parametrize(("in_use", "owner"), [(4, b""), (5, b""), (5, b"job")])
def test_a_key_that_its_holder_deletes_and_puts_at_once_is_persistent_unless_attached(in_use, owner):
    log, token = holding(in_use, b"a")
    before = log.replica.history.revision
    transaction = Transact(((b"job", token),), (), ((b"a", None), (b"a", b"2")))

    log.write(ExtendedTransact((), transaction, owners=((b"a", owner),)) if owner else transaction)

    assert dict(log.query(GetPrefix(b"")).locks).get(b"a", b"") == owner
    assert log.replica.history.feed(b"", before).changes[-1].lock == owner


def test_a_locks_keys_are_deleted_in_the_order_of_the_last_release():
    """A watch resumes within a revision by position, possibly at a node of the other version."""
    log, _ = holding(4, b"a", b"b", b"a")
    before = log.replica.history.revision
    log.add(ReleaseLock(b"job", b"owner"))

    assert [change.key for change in log.replica.history.feed(b"", before).changes] == [b"a", b"b"]


def holding(in_use, *keys):
    """Return a log in which a lock has put these keys, and the lock's token."""
    log = AppliedLog(in_use)
    token = log.add(ClaimLock(b"job", b"owner", 1000)).output
    for key in keys:
        log.write(PutWhileHeld(key, b"1", b"job", token))
    return log, token


def test_a_custom_operation_that_looks_like_a_transaction_needs_no_upgrade():
    node = leading_node(Echo(), version=2)
    (done,) = node.call(node.write(TRANSACTION, is_custom=True))
    assert done.body == encode(TRANSACTION)


def test_full_memory_also_rejects_writes_before_the_upgrade():
    node = leading_node(version=2)
    write = node.write(CompareAndSwap(b"key", None, b"value"))
    assert node.call(write, memory_full=MemoryShortage("no memory")) == [Rejected(1, "memory_full", "no memory")]


def test_an_own_operation_of_a_subclass_needs_no_upgrade():
    node = leading_node(Subclass(), version=1)
    assert [type(response) for response in node.call(node.write(b"its own"))] == [Done]
