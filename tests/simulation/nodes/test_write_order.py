"""The writes of one connection take effect in the order in which they were started, also while a session opens."""

import asyncio

import pytest

from raft_zmq import NotDoneError, OutcomeUnknownError
from raft_zmq.client import session
from raft_zmq.client.engine import Engine
from raft_zmq.client.store import Store
from raft_zmq.wire.commands import Put
from tests.simulation.nodes.programs import Async

pytestmark = pytest.mark.client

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


@pytest.mark.parametrize("pause_s", [0.0, 0.0002, 0.001])
@pytest.mark.parametrize("writes_per_session", [3, session.WRITES_MAX])
def test_no_write_overtakes_one_that_waits_for_its_session(program, monkeypatch, pause_s, writes_per_session):
    monkeypatch.setattr(session, "WRITES_MAX", writes_per_session)

    async def places():
        return await asyncio.gather(*await start_in_turn(program.client, pause_s))

    assert program.call(places) == list(range(1, WRITES + 1))


def test_cancelled_write_holds_up_no_other(program):
    async def places():
        first, *others = await start_in_turn(program.client, 0.0)
        first.cancel()
        return await asyncio.gather(*others)

    assert program.call(places) == list(range(1, WRITES))


@pytest.fixture
def overtaken(simulate):
    """A write that was submitted by a later one, and that still waits for its own request to open the session."""
    cluster = simulate(1)
    store = Store(Engine(cluster.client_config(), cluster.client_host()))
    first, second = (store.write(Put(key, b"x"), 2.0) for key in (b"first", b"second"))

    opening = next(first)
    store.engine.abandon(opening)
    store.engine.wait(next(second))
    return cluster, store.engine, first, opening, next(second)


def test_cancelled_write_is_not_sent_by_another(overtaken):
    cluster, engine, first, _, second_call = overtaken

    first.close()
    engine.wait(second_call)

    assert cluster.client().scan() == [(b"second", b"x")]


def test_sent_write_is_never_reported_as_not_done(overtaken):
    _, engine, first, opening, _ = overtaken
    engine.step()

    opening.end(NotDoneError("closed"))
    engine.end_calls()

    with pytest.raises(OutcomeUnknownError):
        next(first)
