"""docs/reference/python-guarantees.md holds for both clients."""

import asyncio
import copy
import math
import operator
import pickle
from contextlib import aclosing, suppress
from unittest.mock import Mock

import pytest

from examples.on_change import on_change
from raft_zmq import AsyncClient, Holder, LockLostError, NotDoneError, RejectedError, Values
from raft_zmq.client.lock import CHECK_S, LEAVE_S, VALID_SHARE
from raft_zmq.client.store import Store
from raft_zmq.state_machine import kv
from raft_zmq.wire.commands import Put
from tests.raft_zmq.client.programs import CANCELLED, ENDED, PROMPT_S, Async, Blocking, restore


@pytest.fixture
def cluster(simulate):
    return simulate(1)


@pytest.fixture(params=[Blocking, Async])
def program(request, cluster):
    return request.param(cluster, timeout_s=2)


def claims(cluster):
    return len(cluster["n1"].replica.locks)


COPIES = {
    "itself": lambda values: values,
    "method": Values.copy,
    "deep": copy.deepcopy,
    "pickle": lambda values: pickle.loads(pickle.dumps(values)),
    "left": lambda values: values | {},
    "right": lambda values: {} | values,
    "both": lambda values: Values() | values,
    "in place": lambda values: operator.ior(Values(), values),
}


@pytest.mark.parametrize("how", COPIES)
def test_transaction_checks_absent_keys(cluster, program, how):
    cluster.put(b"old", b"1")
    values = COPIES[how](program.call(program.client.get_many, iter([b"old", bytearray(b"new")])))
    assert values == {b"old": b"1"}
    assert program.call(program.client.transact, expect=values, put={b"new": b"1"}) is True
    assert program.call(program.client.transact, expect=values, put={b"new": b"2"}) is False
    assert program.call(program.client.transact, expect=values | {b"new": b"1"}) is True


def test_prefix_read_of_several_pages_shows_one_revision(cluster, monkeypatch):
    """All keys change after each of the three pages."""
    keys, generations = [b"a/%d" % number for number in range(5)], iter([b"1", b"2", b"3"])
    client, query = cluster.client(), Store.query
    client.transact(put=dict.fromkeys(keys, b"0"))

    def query_and_change(store, request, timeout_s):
        page = yield from query(store, request, timeout_s)
        value = next(generations)
        for key in keys:
            yield from store.write(Put(key, value), timeout_s)
        return page

    monkeypatch.setattr(kv, "PAGE_PAIRS_MAX", 2)
    monkeypatch.setattr(Store, "query", query_and_change)

    assert client.get_prefix(b"a/") == dict.fromkeys(keys, b"2")


def test_holder(program):
    assert program.call(program.client.holder, b"job") is None
    first, second = program.claim(), program.claim(identity=b"x" * 48)
    assert program.call(program.client.holder, b"job") == Holder(first.lock.token, b"simulated:1")
    first.leave = True
    program.cluster.run_until(lambda: second.lock)
    assert program.call(program.client.holder, b"job") == Holder(second.lock.token, b"x" * 48)
    assert isinstance(program.call(program.client.transact, require=[first.lock, second.lock]), LockLostError)


@pytest.mark.parametrize("option", [{"ttl_s": "5"}, {"wait_s": None}, {"wait_s": math.nan}, {"identity": bytes(49)}])
def test_invalid_argument_is_named(program, option):
    error = program.claim(**option).wait()
    assert isinstance(error, RejectedError)
    assert f"{next(iter(option))}: expected" in str(error)


def test_close_ends_everything(cluster, program):
    program.call(program.client.put, b"key", b"")
    holder, waiter, idle = program.claim(), program.claim(), program.watch()
    reader = program.start(program.watch().next)
    program.start(program.close).wait()
    assert (claims(cluster), cluster["n1"].status.sessions, program.host.sockets.sockets) == (0, 0, {})
    outcomes = holder.wait(), waiter.wait(), reader.wait(), program.call(idle.next)
    assert list(map(type, outcomes)) == [LockLostError, NotDoneError, NotDoneError, NotDoneError]
    assert program.claim().lock.held, "a later call reconnects"


@pytest.mark.parametrize("cancels", [False, True])
def test_close_waits_for_the_cleanup_of_a_block(cluster, program, cancels):
    holder = program.claim(cleanup_s=0.6)
    if cancels:
        holder.cancel()
    program.start(program.close)
    cluster.run_until(lambda: not claims(cluster), within_s=LEAVE_S)
    assert holder.cleaned_up


def test_close_does_not_wait_for_a_stuck_block(cluster, program):
    holder = program.claim(checks=False, cleanup_s=60)
    program.start(program.close).wait(LEAVE_S + PROMPT_S)
    assert not claims(cluster)
    assert not holder.lock.held


def test_close_inside_the_block(cluster, program):
    async def work():
        async with program.lock(b"job"):
            await program.close()
            assert not claims(cluster)

    assert isinstance(program.start(work).wait(), LockLostError)


def test_close_ends_a_loop_that_acquires_again(cluster, program):
    async def work():
        while True:
            with suppress(LockLostError):
                async with program.lock(b"job") as lock:
                    while lock.held:
                        await program.sleep(0.05)

    worker = program.start(work)
    cluster.run_for(1)
    program.call(program.close)
    assert isinstance(worker.wait(), NotDoneError)


def test_close_during_a_write_leaves_no_connection(cluster, program):
    cluster["n1"].pause()
    writer = program.start(program.client.put, b"key", b"")
    program.call(program.close)
    cluster["n1"].resume()
    writer.wait(2)
    assert (cluster["n1"].status.sessions, program.host.sockets.sockets) == (0, {})


def test_cancellation_releases_the_lock(cluster, program):
    """Even if it is repeated while the release waits for the cluster."""
    activities = program.claim(ttl_s=60), program.claim(ttl_s=60)
    cluster.kill("n1")
    for activity in activities * 2:
        activity.cancel()
        cluster.run_for(0.1)
    assert all(isinstance(activity.wait(), CANCELLED) for activity in activities)
    cluster.start("n1")
    cluster.run_for(2)
    assert cluster.client().holder(b"job") is None


def test_leaving_a_lock_in_an_outage(cluster, program):
    holder = program.claim(ttl_s=20)
    cluster.kill("n1")
    cluster.run_for(6.5)  # a renewal is pending
    holder.leave = True
    assert holder.wait(program.client.timeout_s + PROMPT_S) is None


def test_release_is_retried_after_an_outage(cluster, program):
    holders = [program.claim(name, ttl_s=600) for name in (b"first", b"second")]
    cluster.kill("n1")
    for holder in holders:
        holder.leave = True
        holder.wait(program.client.timeout_s + PROMPT_S)

    cluster.run_for(30)
    assert len(program.host.process.threads) == 1, "the releases share a thread, or the event loop"
    cluster.start("n1")
    cluster.run_for(5)
    assert [cluster.client().holder(name) for name in (b"first", b"second")] == [None, None]


def test_releases_that_wait_for_the_end_of_an_outage_are_limited(cluster, program, monkeypatch):
    for module in ("lock", "async_engine"):
        monkeypatch.setattr(f"raft_zmq.client.{module}.UNRELEASED_MAX", 3)
    holders = [program.claim(b"%d" % number, ttl_s=600) for number in range(6)]
    cluster.kill("n1")
    for holder in holders:
        holder.leave = True
    cluster.run_for(10)

    cluster.start("n1")
    cluster.run_for(5)
    assert 0 < claims(cluster) <= 3, "the blocking client does not count the releases that it is repeating"


def test_kept_lock_object_is_no_lock(cluster):
    client = cluster.client()
    billing = client.lock(b"billing")
    with billing as lock:
        with pytest.raises(TypeError, match=r"with client.lock\(name\) as lock"):
            client.transact(require=[billing], put={b"invoice": b"sent"})
        assert client.transact(require=[lock], put={b"invoice": b"sent"})


def test_close_ends_the_retries_of_a_release(cluster, program):
    holder = program.claim(ttl_s=600)
    cluster.kill("n1")
    holder.leave = True
    holder.wait(program.client.timeout_s + PROMPT_S)

    program.start(program.close).wait()
    cluster.start("n1")
    cluster.run_for(10)
    assert claims(cluster) == 1


def test_lock_object_is_reusable_and_may_be_shared(cluster, program):
    shared, tokens = program.client.lock(b"job"), []

    def in_thread():
        for _ in range(2):
            with shared as lock:
                tokens.append(lock.token)

    async def in_task():
        for _ in range(2):
            async with shared as lock:
                tokens.append(lock.token)

    users = [program.start(in_task if program.kind is AsyncClient else in_thread) for _ in range(2)]
    assert [user.wait(3) for user in users] == [None, None]
    assert len(set(tokens)) == 4
    assert not claims(cluster)


def test_async_lock_decorates_a_coroutine_function(cluster):
    program = Async(cluster)
    holder = program.client.lock(b"job")(program.client.holder)
    assert program.call(holder, b"job").token < program.call(holder, b"job").token


def test_idle_async_locks_share_one_timer(cluster):
    program = Async(cluster)

    async def hold(name):
        async with program.client.lock(name, ttl_s=600):
            await asyncio.Event().wait()

    for number in range(20):
        program.start(hold, b"%d" % number)
    cluster.run_for(CHECK_S / 2)
    assert claims(cluster) == 20

    program.loop.call_at = Mock(wraps=program.loop.call_at)
    cluster.run_for(1)
    assert program.loop.call_at.call_count < 20


def test_lock_of_a_dead_holder_expires_while_leaders_change(simulate):
    cluster = simulate()
    program = Blocking(cluster)
    program.claim(ttl_s=10)
    program.host.kill()
    killed_s, administrator = cluster.now_s, cluster.client()

    while len(cluster[cluster.leader()].replica.locks):
        assert cluster.now_s < killed_s + 25
        administrator.transfer(cluster.followers()[0])
        cluster.run_for(0.9)
    assert cluster.now_s > killed_s + 10


def test_holder_stops_before_the_next_one_starts(cluster, program):
    holder = program.claim(ttl_s=2)
    cluster.run_for(5)
    assert holder.lock.held
    cluster.partition(["clients"], ["n1"])
    cluster.run_until(lambda: not claims(cluster))
    assert holder.cleaned_up
    assert isinstance(holder.wait(3), LockLostError)


def test_lock_counts_from_the_request_on_a_slow_network(cluster):
    """The node counts from the arrival of a claim, which is earlier than that of the response."""
    client = cluster.client()
    client.put(b"session", b"open")
    cluster.network.latency_s = (0.2, 0.2)

    with client.lock(b"job", ttl_s=10) as lock:
        for _ in range(100):  # includes renewals
            assert 0 < lock.left_s < VALID_SHARE * 10 - 0.3
            cluster.run_for(0.1)


def test_lock_of_a_killed_process_expires(cluster, program):
    program.claim(ttl_s=2)
    program.host.kill()
    cluster.run_for(1.5)
    assert claims(cluster)
    cluster.run_until(lambda: not claims(cluster), within_s=2)


def test_watch_survives_timeouts(cluster, program):
    watch = program.watch()
    assert isinstance(program.start(watch.next, 0.1).wait(), TimeoutError)
    reader = program.start(watch.next)
    reader.cancel()
    assert isinstance(reader.wait(), CANCELLED)
    for value in (b"1", b"2"):
        cluster.put(b"key", value)
    outcomes = [program.call(watch.next, 0) for _ in range(20)]  # shorter than any round trip
    assert [outcome.value for outcome in outcomes if not isinstance(outcome, TimeoutError)] == [b"1", b"2"]


def test_tasks_that_read_one_watch_share_its_request(cluster):
    program = Async(cluster)
    watch = program.watch()
    cancelled, *readers = [program.start(watch.next) for _ in range(3)]
    cluster.run_for(0.1)
    cancelled.cancel()
    assert isinstance(program.call(watch.next, 0.1), TimeoutError)
    assert cluster["n1"].node.parts.admission.pending == 1

    for value in (b"1", b"2"):
        cluster.put(b"key", value)

    assert sorted(reader.wait().value for reader in readers) == [b"1", b"2"]


def test_threads_that_watch_share_their_connections(cluster):
    program = Blocking(cluster)
    closed, *watches = [program.watch() for _ in range(5)]
    sockets = len(program.host.sockets.sockets)
    closed_reader, *readers = [program.start(watch.next) for watch in (closed, *watches)]
    cluster.run_for(PROMPT_S)
    assert len(program.host.sockets.sockets) == sockets

    program.call(closed.close)
    cluster.put(b"key", b"1")

    assert isinstance(closed_reader.wait(), ENDED)
    assert [reader.wait().value for reader in readers] == [b"1"] * 4


def test_watch_needs_no_new_file_descriptor(cluster):
    program = Blocking(cluster)
    watch = program.watch()
    cluster.run_for(1.0)
    program.host.socket_pair = Mock(side_effect=OSError("Too many open files"))
    reader = program.start(watch.next)
    cluster.put(b"key", b"1")
    assert reader.wait().value == b"1"


def test_end_of_a_registration_does_not_wait_for_its_long_poll(cluster):
    client = cluster.client()
    with client.register(b"worker", b"here"):
        cluster.run_for(0.02)
        left_s = client.host.now_s()
    assert client.host.now_s() - left_s < 0.03
    assert client.get(b"worker") is None


def test_waiter_writes_only_when_its_claim_needs_a_renewal(cluster, program):
    holder, waiter = program.claim(ttl_s=100), program.claim(ttl_s=100)
    counters = cluster["n1"].node.parts.measures.counters
    proposals = counters.proposals
    cluster.run_for(25)
    assert counters.proposals == proposals

    holder.leave = True
    cluster.run_until(lambda: waiter.lock, "the waiter's turn", PROMPT_S)


def test_closing_a_watch_ends_its_iteration(program):
    watch = program.watch()
    reader = program.start(watch.next)
    program.call(watch.close)
    assert isinstance(reader.wait(), ENDED)


def test_watch_with_the_standard_library(cluster):
    async def work():
        async with aclosing(program.client.watch()) as watch:
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(anext(watch), 0.1)
            await program.client.put(b"key", b"value")
            return await anext(watch)

    program = Async(cluster)
    assert program.call(work).value == b"value"


@pytest.mark.parametrize("turns", range(6))
@pytest.mark.parametrize("ending", ["return", "cancel", "close"])
def test_end_of_the_loop_releases_the_lock(cluster, ending, turns):
    """`asyncio.run` cancels the remaining tasks, whichever step of their shutdown they have reached."""

    async def job():
        with suppress(LockLostError):
            async with raft.lock(b"job"):
                await asyncio.sleep(60)

    async def main():
        tasks = [asyncio.create_task(job())]
        await asyncio.sleep(1)
        assert await raft.holder(b"job")
        if ending == "cancel":
            tasks[0].cancel()
        elif ending == "close":
            tasks.append(asyncio.create_task(raft.close()))
        for _ in range(turns):
            await asyncio.sleep(0)

    raft = AsyncClient(cluster.client_config(), host=cluster.client_host())
    for _ in range(2):
        raft.host.new_loop().run(main())
        assert not claims(cluster)


@pytest.mark.parametrize("cleanup_s", [0, 5])
def test_block_cleans_up_under_its_lock_when_all_tasks_are_cancelled(cluster, cleanup_s):
    async def job():
        async with raft.lock(b"job", ttl_s=2) as lock:
            try:
                await asyncio.sleep(60)
            finally:
                await asyncio.sleep(cleanup_s)
                await raft.transact(require=[lock], put={b"progress": b"saved"})

    async def main():
        await asyncio.wait([asyncio.create_task(job())], timeout=1)

    raft = AsyncClient(cluster.client_config(), host=cluster.client_host())
    raft.host.new_loop().run(main())
    assert (claims(cluster), cluster.client().get(b"progress")) == (0, b"saved")


@pytest.mark.parametrize("waits", [False, True])
def test_cancelled_block_may_cancel_all_other_tasks(cluster, waits):
    async def work():
        async with asyncio.timeout(1), raft.lock(b"job"):
            try:
                await asyncio.sleep(60)
            finally:
                others = [task for task in asyncio.all_tasks() - {asyncio.current_task()} if task.cancel()]
                await (asyncio.wait(others) if waits else asyncio.sleep(0))

    raft = AsyncClient(cluster.client_config(), host=cluster.client_host())
    deadline_s = raft.host.now_s() + 1 + PROMPT_S
    with pytest.raises(TimeoutError):
        raft.host.new_loop().run(work())
    assert raft.host.now_s() < deadline_s
    assert not claims(cluster)


def test_example_on_change_continues_after_a_gap(cluster, tmp_path):
    cluster.put(b"config/a", b"old")
    cluster.succeed("backup", str(tmp_path / "backup"))
    program, seen = Async(cluster), {}
    program.start(on_change, program.client, seen.__setitem__)
    cluster.run_for(1)
    cluster.client().transact(put={b"config/a": b"undone", b"config/b": b"undone"})
    cluster.run_until(lambda: seen)
    restore(cluster, tmp_path / "backup")
    cluster.run_until(lambda: seen == {b"config/a": b"old", b"config/b": None})
    cluster.put(b"config/c", b"new")
    cluster.run_until(lambda: b"config/c" in seen)


def test_block_on_a_shared_client_keeps_its_locks_and_watches(cluster):
    program = Blocking(cluster)
    watch = program.client.watch()
    earlier = program.claim()
    with program.client:
        later = program.claim()
        program.client.put(b"key", b"value")

    assert cluster["n1"].status.sessions == 0
    assert earlier.lock.held
    assert next(watch).value == b"value"
    earlier.leave = True
    cluster.run_until(lambda: later.lock)


def test_block_that_owns_the_client_closes_it(cluster):
    program = Blocking(cluster)
    with program.client:
        holder = program.claim()
        with program.client:
            pass
        assert holder.lock.held
    assert isinstance(holder.wait(), LockLostError)


def test_lock_decorates_only_functions_that_run_when_called(cluster):
    async def coroutine():
        pass

    def generator():
        yield

    async def async_generator():
        yield

    client = cluster.client()
    holder = client.lock(b"job")(client.holder)
    assert holder(b"job").token < holder(b"job").token
    for function in (coroutine, generator, async_generator):
        with pytest.raises(TypeError, match="inside the function"):
            client.lock(b"job")(function)
