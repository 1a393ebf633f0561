"""A registration keeps its key for as long as its process lives."""

from contextlib import AsyncExitStack

import pytest

from raft_zmq import OperationError, Registration
from raft_zmq.client.lock import DEFAULT_TTL_S
from tests.raft_zmq.client.programs import PROMPT_S, Async, Blocking

KEY = b"workers/1"


@pytest.fixture
def cluster(simulate):
    return simulate(1)


@pytest.fixture(params=[Blocking, Async])
def kind(request):
    return request.param


class Worker:
    """A process with a registration. `outcome` is the registration, or the error of entering its block."""

    def __init__(self, kind, cluster, value=b"address"):
        self.program, self._stack = kind(cluster), AsyncExitStack()
        self.outcome = self.program.call(self._enter, self.program.client.register(KEY, value))

    async def _enter(self, block):
        if isinstance(self.program, Blocking):
            return self._stack.enter_context(block)
        return await self._stack.enter_async_context(block)

    def leave(self):
        assert not self.program.call(self._stack.aclose)


def wait_for_value(cluster, value, within_s):
    client = cluster.client()
    deadline_s = cluster.now_s + within_s
    while client.get(KEY) != value:
        assert cluster.now_s < deadline_s
        cluster.run_for(0.05)


@pytest.mark.parametrize("end", [Worker.leave, lambda worker: worker.program.call(worker.program.close)])
def test_key_exists_from_the_start_of_the_block_to_its_end(kind, cluster, end):
    worker, client = Worker(kind, cluster), cluster.client()
    created = client.get_many([KEY]).info(KEY).created
    cluster.run_for(2 * DEFAULT_TTL_S)
    assert client.get_many([KEY]).info(KEY).modified == created

    end(worker)

    assert (client.get(KEY), client.holder(KEY), worker.outcome.lock) == (None, None, None)
    worker.leave()


def test_key_outlasts_an_outage_without_a_gap(kind, cluster):
    worker, client = Worker(kind, cluster), cluster.client()
    before, lock = client.get_many([KEY]), worker.outcome.lock
    cluster.kill("n1")
    cluster.run_for(2 * DEFAULT_TTL_S)
    assert worker.outcome.lock is None

    cluster.start("n1")
    cluster.run_until(lambda: worker.outcome.lock, within_s=5)
    cluster.run_for(2 * DEFAULT_TTL_S)

    assert client.transact(expect=before, require=[worker.outcome.lock]) is True
    assert not lock.held, "a lock that was lost stays lost"
    assert worker.outcome.lock.token > lock.token, "the outage could have been a restore, after another holder"
    client.release(lock.handle)
    assert client.transact(expect=before, require=[worker.outcome.lock]) is True
    worker.leave()


def test_key_returns_after_a_delete_and_after_the_end_of_its_lock(kind, cluster):
    worker, client = Worker(kind, cluster), cluster.client()
    client.delete(KEY)
    wait_for_value(cluster, b"address", PROMPT_S)

    first = worker.outcome.lock
    client.release(first.handle)
    wait_for_value(cluster, b"address", PROMPT_S)

    cluster.run_for(PROMPT_S)
    assert worker.outcome.lock.token > first.token
    assert not first.held
    worker.leave()


def test_block_starts_during_an_outage(kind, cluster):
    cluster.kill("n1")
    worker = Worker(kind, cluster)
    assert isinstance(worker.outcome, Registration)

    cluster.start("n1")
    wait_for_value(cluster, b"address", 5)
    worker.leave()


def test_second_process_takes_over_the_key(kind, cluster):
    first, second = Worker(kind, cluster, b"first"), Worker(kind, cluster, b"second")
    assert (cluster.client().get(KEY), second.outcome.lock) == (b"first", None)

    first.leave()

    wait_for_value(cluster, b"second", PROMPT_S)
    second.leave()


def test_persistent_key_is_never_taken_over(kind, cluster, caplog):
    client = cluster.client()
    client.put(KEY, b"persistent")
    assert isinstance(Worker(kind, cluster).outcome, OperationError)
    assert client.holder(KEY) is None

    client.delete(KEY)
    worker = Worker(kind, cluster)
    client.transact(require=[worker.outcome.lock], put={KEY: b"persistent"}, detach=[KEY])
    cluster.run_for(DEFAULT_TTL_S)
    assert (client.get(KEY), worker.outcome.lock) == (b"persistent", None)
    assert caplog.text.count("exists and belongs to no lock") == 1

    client.delete(KEY)
    wait_for_value(cluster, b"address", 5)
    worker.leave()
