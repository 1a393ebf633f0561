"""Keys and writes have revisions, which reads return, transactions compare, and watches resume from."""

import copy
import pickle
from unittest.mock import Mock

import pytest

from raft_zmq import Change, CompactedError, KeyInfo, Match, Receipt, RejectedError
from raft_zmq.state_machine import kv
from tests.raft_zmq.client.programs import Async, Blocking, restore

ALL_FLAGS = 2**64 - 1


@pytest.fixture
def cluster(simulate):
    return simulate(1)


@pytest.fixture
def client(cluster):
    return cluster.client()


@pytest.fixture(params=[Blocking, Async])
def program(request, cluster):
    return request.param(cluster)


def info(client, key):
    return client.get_many([key]).info(key)


def test_key_knows_its_creation_its_last_change_and_its_flags(client):
    created = client.put(b"key", b"1")
    client.transact(put={b"key": b"2"}, flags={b"key": ALL_FLAGS})
    modified = client.put(b"key", b"3")
    assert info(client, b"key") == client.get_prefix(b"k").info(b"key") == KeyInfo(created, modified, ALL_FLAGS, b"")

    client.delete(b"key")
    again = client.put(b"key", b"")
    assert info(client, b"key") == KeyInfo(again, again, 0, b"")


@pytest.mark.parametrize(
    "kept",
    [lambda old: old, copy.copy, copy.deepcopy, lambda old: pickle.loads(pickle.dumps(old)), lambda old: {} | old],
    ids=["itself", "copy", "deepcopy", "pickle", "merged"],
)
def test_transaction_notices_a_key_that_was_changed_back(client, kept):
    client.put(b"job", b"idle")
    old = client.get_many([b"job"])
    assert client.transact(expect=kept(old)) is True

    client.put(b"job", b"running")
    client.put(b"job", b"idle")

    assert client.transact(expect=kept(old)) is False
    assert client.transact(expect=old) is False, "the copy has not taken the revisions"
    assert client.transact(expect=dict(old)) is True


def test_value_that_the_caller_has_set_is_only_compared(client):
    client.transact(put={b"a": b"1", b"b": b"1", b"c": b"1"})
    known = client.get_many([b"a", b"b", b"c"])
    client.transact(put={b"a": b"1", b"b": b"2", b"c": b"2"})

    known[b"a"] = b"1"
    known.update({b"b": b"2"})
    del known[b"c"]

    assert client.transact(expect=known) is True


def test_match_compares_the_fields_that_it_names(client):
    created, modified = client.put(b"key", b"1"), client.put(b"key", b"2")

    for match in (Match(), Match(created, modified, 0, b""), Match(modified=modified)):
        assert client.transact(expect={b"key": match, b"missing": Match(modified=0)}) is True
    for match in (Match(created=modified), Match(modified=created), Match(flags=1), Match(lock=b"job")):
        assert client.transact(expect={b"key": match}) is False
    assert client.transact(expect=client.get_prefix(b"k") | {b"key": Match(created=created)}) is True


@pytest.mark.parametrize(
    "arguments",
    [
        {"flags": {b"other": 1}},
        {"flags": {b"key": -1}},
        {"flags": {b"key": ALL_FLAGS + 1}},
        {"detach": [b"other"]},
        {"expect": {b"key": Match(modified="7")}},
    ],
)
def test_invalid_transaction_is_rejected(client, arguments):
    with pytest.raises(RejectedError, match="invalid"):
        client.transact(put={b"key": b""}, **arguments)


def test_every_write_tells_its_revision(client):
    writes = (
        lambda: client.cas(b"key", None, b"1") is True,
        lambda: client.incr(b"key") == 2,
        lambda: client.append(b"key", b"0") == 2,
        lambda: client.transact(put={b"key": b""}) is True,
        lambda: client.delete(b"key") is True,
        lambda: client.put(b"key", b""),
        lambda: client.delete_prefix(b"key") == 1,
    )
    with client.watch() as watch:
        for write in writes:
            with Receipt() as receipt:
                assert write()
            assert receipt.revision == watch.next().revision


def test_receipt_has_only_the_writes_of_its_task(cluster):
    program = Async(cluster)

    async def write(key):
        with Receipt() as receipt:
            await program.client.incr(key)
            await program.sleep(0.1)
        return receipt.revision

    first, second = program.start(write, b"a"), program.start(write, b"b")
    assert [first.wait(1), second.wait(1)] == [info(cluster.client(), key).modified for key in (b"a", b"b")]


def test_prefix_of_several_pages_has_the_revisions_of_changes_between_them(cluster, client, monkeypatch):
    monkeypatch.setattr(kv, "PAGE_PAIRS_MAX", 1)
    client.transact(put={b"k/%02d" % number: b"" for number in range(1, 40)})
    program = Blocking(cluster)
    reading = program.start(program.client.get_prefix, b"k/")
    cluster.run_until(lambda: cluster["n1"].node.parts.measures.counters.reads > 2)

    client.transact(put={b"k/00": b"", b"k/01": b""}, flags={b"k/01": 7})

    values = reading.wait(5)
    assert list(values) == sorted(values)
    assert [values.info(key) for key in (b"k/00", b"k/01")] == [info(client, key) for key in (b"k/00", b"k/01")]


@pytest.mark.parametrize("handled", [0, 1, 2])
def test_watch_resumes_within_a_transaction(client, handled):
    with client.watch() as watch:
        client.transact(put={b"c": b"", b"a": b"", b"b": b""})
        client.put(b"a", b"later")
        changes = [watch.next() for _ in range(4)]

    with client.watch(after=changes[handled]) as resumed:
        assert [resumed.next() for _ in changes[handled + 1 :]] == changes[handled + 1 :]


def test_watch_after_a_change_that_was_lost_has_a_gap(cluster, client):
    """The change directly follows the last entry that all disks have."""
    lost = Change(client.put(b"key", b"kept") + 1, b"key", b"lost")
    cluster.kill("n1")
    cluster.start("n1")
    client.put(b"key", b"new")

    with pytest.raises(CompactedError):
        client.watch(after=lost).next()


def test_watcher_takes_a_transaction_whole(program, client):
    transactions = program.watch().transactions()
    take = transactions.__next__ if isinstance(program, Blocking) else transactions.__anext__
    client.transact(put={b"a": b"", b"b": b""})
    client.put(b"c", b"")

    assert [[change.key for change in program.call(take)] for _ in range(2)] == [[b"a", b"b"], [b"c"]]


def test_watcher_of_one_key_is_not_woken_by_longer_ones(cluster, client):
    program = Async(cluster)
    watch = program.call(program.client.watch(key=b"leader").__aenter__)
    waiting = program.start(watch.next)
    cluster.run_for(0.1)
    watches = cluster["n1"].node.parts.requests._watches
    watches._line_up = Mock(wraps=watches._line_up)

    client.put(b"leader-old", b"")
    cluster.run_for(0.1)
    assert not watches._line_up.called

    revision = client.put(b"leader", b"new")
    assert waiting.wait() == Change(revision, b"leader", b"new")


def test_gap_in_the_watch_of_one_key_has_only_that_key(client):
    client.transact(put={b"leader": b"", b"leader-old": b""})

    with pytest.raises(CompactedError) as caught:
        client.watch(key=b"leader", after=2**60).next()

    assert caught.value.values == {b"leader": b""}


def test_follow_yields_whole_states_and_continues_after_a_gap(program, cluster, client, tmp_path):
    client.put(b"config/a", b"old")
    cluster.succeed("backup", str(tmp_path / "backup"))
    states = program.client.follow(b"config/")
    assert program.call(states.next) == {b"config/a": b"old"}

    client.transact(put={b"config/b": b"1", b"other": b""}, delete=[b"config/a"])
    state = program.call(states.next)
    assert state == {b"config/b": b"1"}
    assert client.transact(expect=state) is True

    restore(cluster, tmp_path / "backup")
    assert program.call(states.next) == {b"config/a": b"old"}
