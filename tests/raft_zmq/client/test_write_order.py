"""The writes of one client take effect in the order in which they were started. The simulator adds random faults."""

import asyncio

import pytest

from raft_zmq import OutcomeUnknownError
from raft_zmq.client import writer
from raft_zmq.requests.writes import MemoryShortage
from raftlab.simulation.nodes.cluster import CLIENTS
from tests.raft_zmq.client.programs import Async

WRITES = 60


@pytest.fixture
def program(simulate):
    return Async(simulate(1), timeout_s=2)


async def start_in_turn(client, pause_s):
    """Each increment returns its place in the log."""
    tasks = []
    for _ in range(WRITES):
        tasks.append(asyncio.create_task(client.incr(b"place")))
        await asyncio.sleep(pause_s)
    return tasks


def start_writes(program, pause_s):
    async def places():
        return await asyncio.gather(*await start_in_turn(program.client, pause_s))

    return program.start(places)


@pytest.mark.parametrize("pause_s", [0.0, 0.0002, 0.001])
@pytest.mark.parametrize("writes_max", [3, writer.WRITES_MAX])
def test_no_write_overtakes_one_that_waits_for_its_session(program, monkeypatch, pause_s, writes_max):
    monkeypatch.setattr(writer, "WRITES_MAX", writes_max)

    assert start_writes(program, pause_s).wait(10) == list(range(1, WRITES + 1))


def test_cancelled_write_holds_up_no_other(program):
    async def places():
        first, *others = await start_in_turn(program.client, 0.0)
        first.cancel()
        return await asyncio.gather(*others)

    assert program.call(places) == list(range(1, WRITES))


def test_handover_keeps_the_order(simulate):
    cluster = simulate(3)
    program = Async(cluster)
    program.call(program.client.put, b"session", b"")

    writes = start_writes(program, 0.002)
    cluster.succeed("transfer")

    assert writes.wait(2) == list(range(1, WRITES + 1))


def test_expired_session_keeps_the_order(simulate):
    cluster = simulate(1, session_ttl_s=2.0)
    program = Async(cluster)
    program.call(program.client.put, b"session", b"")
    cluster.run_until(lambda: not cluster["n1"].status.sessions, "the session to expire")

    assert start_writes(program, 0.0002).wait(2) == list(range(1, WRITES + 1))


def test_small_write_does_not_overtake_large_ones_that_the_queue_rejects(simulate, monkeypatch):
    monkeypatch.setattr("raft_zmq.requests.turns.Turns._has_space", lambda _, own, size: own + size < 3000)
    program = Async(simulate(1))

    async def ends():
        return await asyncio.gather(*(program.client.append(b"key", bytes(size)) for size in [1000, 1] * 10))

    assert (found := program.call(ends)) == sorted(found)


def test_timed_out_write_of_a_thread_cannot_follow_its_next_write(simulate):
    cluster = simulate(1)
    client = cluster.client()
    client.put(b"key", b"first")
    with client._free_store() as other:  # as if another thread were using the first connection
        client.put(b"key", b"second")
        cluster.network.set_bandwidth(CLIENTS, "n1", 10_000)
        with pytest.raises(OutcomeUnknownError):
            client.put(b"key", bytes(20_000), timeout_s=0.1)
    assert client.engine is other.engine

    client.put(b"key", b"last")
    cluster.run_for(5)

    assert client.get(b"key") == b"last"


def test_lock_survives_bulk_writes_of_its_own_client(simulate):
    cluster = simulate(1)
    program = Async(cluster, timeout_s=30)
    holder = program.claim(ttl_s=1)
    waiter = program.claim(ttl_s=1)
    tokens = [claim.token for claim in cluster["n1"].replica.locks.frozen()]
    cluster.network.set_bandwidth(CLIENTS, "n1", 100_000)

    program.start(program.client.put, b"large", bytes(300_000)).wait(30)

    assert holder.lock.held
    assert [claim.token for claim in cluster["n1"].replica.locks.frozen()] == tokens, "the waiter has kept its place"
    holder.leave = True
    cluster.run_until(lambda: waiter.lock, "the waiter to get the lock", 0.5)


def test_release_follows_the_writes_that_were_started_under_the_lock(simulate):
    cluster = simulate(1)
    program, successor = Async(cluster), cluster.client()
    cluster.network.set_bandwidth(CLIENTS, "n1", 100_000)

    async def leave_early():
        async with program.lock(b"job") as lock:
            write = asyncio.create_task(program.client.transact(require=[lock], put={b"key": bytes(50_000)}))
            await asyncio.sleep(0)
        return await write

    assert program.call(leave_early) is True
    assert successor.holder(b"job") is None


def slow_program(simulate):
    """One write after another would take 10 s."""
    cluster = simulate(3)
    program = Async(cluster, timeout_s=2)
    program.call(program.client.put, b"session", b"")
    for node in cluster:
        node.disk.extra_sync_s = 0.05
    return cluster, program


def test_writes_stay_pipelined_behind_those_that_were_given_up(simulate):
    cluster, program = slow_program(simulate)

    async def places():
        calls = (program.client.incr(b"place", timeout_s=timeout_s) for timeout_s in [2.0, 0.1] * 200)
        return (await asyncio.gather(*calls, return_exceptions=True))[::2]

    cluster.kill(cluster.leader())
    found = program.call(places)

    assert {type(place) for place in found} == {int}
    assert found == sorted(found)


def test_deletes_stay_pipelined_behind_rejected_puts(simulate):
    cluster, program = slow_program(simulate)
    cluster[cluster.leader()].node.parts.memory.shortage = lambda: MemoryShortage("it is full")

    async def deleted():
        calls = [call for _ in range(200) for call in (program.client.delete(b"a"), program.client.put(b"a", b""))]
        return (await asyncio.gather(*calls, return_exceptions=True))[::2]

    assert program.call(deleted) == [False] * 200


def test_close_ends_the_session_of_a_timed_out_write(simulate):
    cluster = simulate(1)
    with cluster.client() as client:
        client.put(b"key", b"first")
        cluster["n1"].pause()
        with pytest.raises(OutcomeUnknownError):
            client.put(b"key", b"second", timeout_s=0.2)
        cluster["n1"].resume()
    cluster.run_for(1.0)

    assert cluster["n1"].status.sessions == 0


def test_write_that_was_given_up_is_resent_while_the_engine_resends_the_others(simulate):
    cluster, program = slow_program(simulate)
    leader = cluster[cluster.leader()]

    async def places():
        calls = (program.client.incr(b"place", timeout_s=timeout_s) for timeout_s in (2.0, 0.01, 2.0))
        return await asyncio.gather(*calls, return_exceptions=True)

    leader.pause()
    first, _, last = program.call(places)

    assert (first, last) == (1, 3)
