"""Fencing tokens and revisions never repeat, not even after a restore or a recovery."""

import itertools
import re
from datetime import datetime, timedelta

import msgspec
import pytest

from raft_zmq import CompactedError
from raft_zmq.events import Message
from raft_zmq.wire.commands import ClaimLock, ReleaseLock, Transact
from raftlab.simulation.nodes.host import BEGIN_S, SimulatedHost

DAY_S = 86_400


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


def set_clocks(monkeypatch, cluster, *, nodes_s, others_s):
    """Shift the wall clocks of the nodes and of the clients."""

    def unix_time_s(host):
        is_node = any(node.host is host for node in cluster)
        return BEGIN_S + cluster.now_s + (nodes_s if is_node else others_s)

    monkeypatch.setattr(SimulatedHost, "unix_time_s", unix_time_s)


def test_revisions_grow_in_a_recovery_with_a_clock_that_was_reset(simulate, monkeypatch):
    cluster = simulate(1)
    revision = cluster.client().put(b"key", b"")
    set_clocks(monkeypatch, cluster, nodes_s=-BEGIN_S, others_s=-BEGIN_S)
    rebuild(cluster, "data")
    assert cluster.client().get_many([]).revision > revision


def test_leader_warns_if_its_clock_is_behind_the_revisions(simulate, monkeypatch):
    cluster = simulate(1)
    for shift_s, warns in ((0, False), (-DAY_S, True)):
        set_clocks(monkeypatch, cluster, nodes_s=shift_s, others_s=0)
        cluster.kill("n1")
        cluster.start("n1")
        cluster.put(b"key", b"")
        assert any("s behind" in message.text for message in cluster["n1"].logged(Message)) is warns


def test_restore_uses_the_clock_of_raftctl_if_that_of_the_node_is_behind(simulate, monkeypatch):
    cluster = simulate(1)
    back_up(cluster, "backup")
    set_clocks(monkeypatch, cluster, nodes_s=-DAY_S, others_s=0)
    for _ in range(2):
        lost = cluster.client().put(b"key", b"lost")
        rebuild(cluster, "backup")
        assert cluster.client().get_many([]).revision > lost


def test_restore_refuses_clocks_that_are_behind_the_backup_and_names_a_way_through(simulate, monkeypatch):
    cluster = simulate(1)
    set_clocks(monkeypatch, cluster, nodes_s=DAY_S, others_s=DAY_S)  # a day after the election
    cluster.put(b"key", b"saved")
    back_up(cluster, "backup")
    cluster.wipe("n1")
    cluster.start("n1")
    set_clocks(monkeypatch, cluster, nodes_s=DAY_S / 2, others_s=DAY_S / 2)

    refused = cluster.raftctl("restore", str(cluster.folder / "backup"))

    assert refused.exit_code == 2
    assert not cluster["n1"].status.voters
    taken = datetime.fromisoformat(re.search(r"--time at least a day after (\S+Z)", refused.error)[1])
    cluster.succeed("restore", str(cluster.folder / "backup"), f"--time={(taken + timedelta(days=1)).isoformat()}")
    assert cluster.client().get(b"key") == b"saved"
