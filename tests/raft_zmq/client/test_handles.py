"""Another process can renew, release or break a lock."""

import json

import pytest

from raft_zmq import LockBusyError, LockLostError, RaftLabError, RejectedError
from raft_zmq.client.lock import CHECK_S
from raft_zmq.wire import client_messages as wire
from raft_zmq.wire.commands import BROKEN_TTL_MS
from tests.raft_zmq.client.programs import CANCELLED, PROMPT_S, Async, Blocking

HOUR_S = 3600


@pytest.fixture
def cluster(simulate):
    return simulate(1)


@pytest.fixture(params=[Blocking, Async])
def program(request, cluster):
    return request.param(cluster)


def test_claim_lasts_while_another_process_renews_it(program, cluster):
    client = cluster.client()
    lock = program.call(program.client.claim, b"job", ttl_s=2)
    program.call(program.close)
    for _ in range(4):
        cluster.run_for(1)
        renewed = program.call(program.client.renew, lock.handle)
    assert (renewed.token, renewed.held) == (lock.token, True)
    assert client.transact(require=[lock]) is True, "only the cluster knows of the renewals"

    cluster.run_for(3)

    assert isinstance(program.call(program.client.renew, lock.handle), LockLostError)
    assert client.holder(b"job") is None, "a late renewal is no new claim"


def test_handle_releases_only_its_own_claim(program, cluster):
    client = cluster.client()
    first = client.claim(b"job")
    client.put(b"key", b"", while_held=first)
    assert program.call(program.client.release, first.handle) is None
    assert client.get(b"key") is None

    second = client.claim(b"job", wait_s=0)
    program.call(program.client.release, first.handle)
    assert client.holder(b"job").token == second.token


def test_claim_that_fails_or_is_cancelled_leaves_the_queue(program, cluster):
    cluster.client().claim(b"job", ttl_s=HOUR_S)
    assert isinstance(program.call(program.client.claim, b"job", wait_s=0), LockBusyError)

    waiting = program.start(program.client.claim, b"job")
    cluster.run_for(PROMPT_S)
    waiting.cancel()

    assert isinstance(waiting.wait(), CANCELLED)
    assert len(cluster["n1"].replica.locks) == 1


def test_claim_that_fails_in_an_outage_leaves_the_queue_afterward(program, cluster):
    cluster.client().claim(b"job", ttl_s=HOUR_S)
    waiting = program.start(program.client.claim, b"job", ttl_s=HOUR_S, wait_s=1)
    cluster.run_for(PROMPT_S)
    cluster.kill("n1")
    assert isinstance(waiting.wait(HOUR_S), RaftLabError)

    cluster.start("n1")
    cluster.run_for(5)

    assert len(cluster["n1"].replica.locks) == 1


@pytest.mark.parametrize("handle", ["", "job", "ñ", "kQE=", None])
def test_invalid_handle_is_rejected(cluster, handle):
    with pytest.raises(RejectedError, match="handle: expected"):
        cluster.client().renew(handle)


def test_holder_of_a_long_lock_notices_that_it_is_broken(program, cluster):
    admin, holder = cluster.client(), program.claim(ttl_s=HOUR_S)
    waiter = Blocking(cluster).claim()
    assert admin.break_lock(b"job", holder.lock.token + 1) is False

    assert admin.break_lock(b"job", holder.lock.token) is True

    cluster.run_until(lambda: waiter.lock, within_s=CHECK_S + 2 * PROMPT_S)
    assert isinstance(holder.outcome or holder.wait(), LockLostError)


def test_broken_lock_of_a_dead_holder_passes_on(cluster):
    client = cluster.client()
    lock = client.claim(b"job", ttl_s=HOUR_S)
    assert "Broke the lock" in cluster.succeed("locks", "break", "job")
    assert "(broken)" in cluster.succeed("locks")
    assert cluster.raftctl("locks", "break", "job").exit_code == 1
    broken_s = cluster.now_s

    assert client.claim(b"job").token > lock.token

    assert 1 <= (cluster.now_s - broken_s) * 1000 / BROKEN_TTL_MS <= 1.25


def test_locks_are_listed_in_parts(cluster, monkeypatch):
    monkeypatch.setattr(wire, "LOCKS_MAX", 2)
    monkeypatch.setattr("raft_zmq.requests.waits.LOCKS_MAX", 2)
    client = cluster.client()
    locks = {name: client.claim(name, identity=b"me") for name in (b"c", b"a", b"[b]", b"d")}
    client.put(b"key", b"", while_held=locks[b"a"])
    Blocking(cluster).claim(b"a")

    found = client.locks()

    assert [lock.name for lock in found] == sorted(locks)
    assert found[1] == wire.LockStatus(b"a", locks[b"a"].token, b"me", found[1].client, 10, 1, 1, is_broken=False)
    assert "[b]" in cluster.succeed("locks", "list")
    assert json.loads(cluster.succeed("locks", "--json"))[1]["name"] == "a"


def test_commands_pass_a_handle(cluster, monkeypatch):
    monkeypatch.setattr("raft_zmq.cli.locks.handle_signals", lambda _handler: None)
    claimed = json.loads(cluster.succeed("--json", "locks", "claim", "job"))
    assert cluster.raftctl("locks", "claim", "job", "--wait-s=0").exit_code == 1

    monkeypatch.setenv("RAFTCTL_LOCK_HANDLE", claimed["handle"])
    assert int(cluster.succeed("locks", "renew")) == claimed["token"]
    cluster.succeed("locks", "release")
    assert cluster.raftctl("locks", "renew").exit_code == 1
