"""Operations on all keys under a prefix."""

from hypothesis import given
from hypothesis import strategies as st

from raft_zmq.wire.commands import (
    KEYS_MAX,
    DeletePrefix,
    GetPrefix,
    Transact,
    TransactOnPrefixes,
    frees_memory,
)
from raft_zmq.wire.descriptions import describe
from tests.raft_zmq.state_machine.applied_log import AppliedLog

prefixes = st.lists(st.sampled_from(b"\x00a\xff"), max_size=3).map(bytes)
key_sets = st.sets(prefixes.filter(bool), max_size=8)


def log_with(keys):
    log = AppliedLog()
    log.write(Transact((), (), tuple((key, b"") for key in keys)))
    return log


@given(key_sets, prefixes)
def test_delete_removes_exactly_the_keys_under_the_prefix(keys, prefix):
    log = log_with(keys)
    kept = {key for key in keys if not key.startswith(prefix)}

    assert log.write(DeletePrefix(prefix)).output == len(keys - kept)
    assert dict(log.query(GetPrefix(b"")).pairs).keys() == kept


def test_one_entry_deletes_a_bounded_number_of_keys():
    log = log_with(b"k/%04d" % number for number in range(KEYS_MAX))
    log.write(Transact((), (), ((b"k/last", b""),)))

    assert log.write(DeletePrefix(b"k/")).output == KEYS_MAX
    assert log.query(GetPrefix(b"")).pairs == [(b"k/last", b"")]
    assert describe(log.entries[-1].data) == "delete prefix k/"


@given(key_sets, key_sets, st.lists(prefixes, max_size=3).map(tuple))
def test_transaction_fails_exactly_if_a_prefix_has_an_unexpected_key(known, others, read):
    log = log_with(known | others)
    transaction = Transact((), tuple((key, b"") for key in known), ((b"written", b""),))
    has_new_key = any(key.startswith(read) for key in others - known)

    assert log.write(TransactOnPrefixes(read, transaction)).output is not has_new_key
    assert bool(log.query(GetPrefix(b"written")).pairs) is not has_new_key
    assert describe(log.entries[-1].data) == "transact written"


def test_a_lost_lock_is_reported_before_a_new_key():
    transaction = Transact(((b"job", 1),), (), ())
    assert log_with([b"new"]).write(TransactOnPrefixes((b"",), transaction)).output == b"job"


def test_a_full_node_accepts_deletions_under_a_prefix():
    delete, put = (TransactOnPrefixes((b"",), Transact((), (), ((b"a", value),))) for value in (None, b""))
    commands = map(AppliedLog().command, (DeletePrefix(b"a"), delete, put))

    assert list(map(frees_memory, commands)) == [True, True, False]
