"""Fencing tokens and revisions never repeat, not even after a restore or a recovery."""

import itertools

import msgspec
import pytest

from raft_zmq import CompactedError
from raft_zmq.wire.commands import ClaimLock, ReleaseLock, Transact
from raftlab.simulation.nodes.host import SimulatedHost


def claim(client, name, owner):
    return client.send_command(msgspec.msgpack.encode(ClaimLock(name, owner, 3_600_000)))


def release(client, name, owner):
    client.send_command(msgspec.msgpack.encode(ReleaseLock(name, owner)))


def back_up(cluster, name):
    cluster.succeed("backup", str(cluster.folder / name))


def rebuild(cluster, source):
    """Recover from the node's own "data", or restore the backup with this name."""
    if source == "data":
        cluster.kill("n1")
        cluster["n1"].start(recovers=True)
    else:
        cluster.wipe("n1")
        cluster.start("n1")
        cluster.succeed("restore", str(cluster.folder / source))
    cluster.wait_for_voters()


@pytest.mark.parametrize("sources", list(itertools.product(("first", "second", "data"), repeat=2)), ids="-".join)
def test_tokens_and_revisions_only_grow(simulate, sources):
    """The second backup comes from a cluster that was itself restored."""
    cluster = simulate(1)
    back_up(cluster, "first")
    for number, source in enumerate(("first", *sources)):
        client, name = cluster.client(), b"job %d" % number
        token = claim(client, name, b"owner")
        release(client, name, b"owner")
        revision = client.get_many([]).revision
        rebuild(cluster, source)
        if not number:
            back_up(cluster, "second")
        assert client.get_many([]).revision > revision
        assert revision < claim(client, name, b"owner") < 2**53, "JSON and Prometheus would round a larger number"
        assert client.write(Transact(((name, token),), (), ())) == name
        with pytest.raises(CompactedError):
            next(client.watch(after=revision))


def test_holder_keeps_its_lock_and_waiters_get_new_tokens(simulate):
    """The holder may still be working, so a waiter must not get the lock at once."""
    cluster = simulate(1)
    client = cluster.client()
    old, _ = claim(client, b"job", b"holder"), claim(client, b"job", b"waiter")
    revision = client.get_many([]).revision
    rebuild(cluster, "data")
    assert claim(client, b"job", b"waiter") == 0
    assert claim(client, b"job", b"holder") == old
    release(client, b"job", b"holder")
    assert revision < claim(client, b"job", b"waiter") < claim(client, b"other", b"owner")


def test_revisions_grow_if_the_clock_was_reset(simulate, monkeypatch):
    cluster = simulate(1)
    rebuild(cluster, "data")
    back_up(cluster, "backup")
    for _ in range(10):
        cluster.put(b"key", b"lost")
    revision = cluster.client().get_many([]).revision
    monkeypatch.setattr(SimulatedHost, "unix_time_s", lambda _: 0.0)
    rebuild(cluster, "backup")
    assert cluster.client().get_many([]).revision > revision
