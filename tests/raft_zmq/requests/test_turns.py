"""Connections take turns, by the size of their writes."""

from itertools import count

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_zmq.requests.costs import UNKNOWN
from raft_zmq.requests.responses import Pending
from raft_zmq.requests.turns import Turns
from raft_zmq.wire.client_messages import Write
from raft_zmq.wire.frames import COMMAND_BYTES_MAX

MIB = 1 << 20
_numbers = count()


def add(turns, connection, size_bytes=0):
    return turns.add(Pending(connection, "client", Write(next(_numbers), b""), 0.0), size_bytes, UNKNOWN)


def take(turns, number):
    return [turns.pop()[0].connection for _ in range(number)]


def test_late_connection_alternates_with_an_import():
    turns = Turns(MIB)
    for _ in range(100):
        add(turns, b"import")
    take(turns, 50)

    for _ in range(3):
        add(turns, b"other")
    assert take(turns, 6) == [b"import", b"other"] * 3


@pytest.mark.parametrize("writes_at_once", [1, 2])
@pytest.mark.parametrize(("small_bytes", "large_bytes"), [(64, 15 << 10), (2048, MIB), (16 << 10, MIB)])
def test_small_write_overtakes_most_large_ones_at_any_moment(small_bytes, large_bytes, writes_at_once):
    turns = Turns(64 * MIB)
    for number in range(20 * writes_at_once):
        add(turns, b"%d" % (number % 20), large_bytes)

    for _ in range(10):
        for _ in range(17):
            add(turns, *take(turns, 1), large_bytes)

        add(turns, b"small", small_bytes)
        taken = take(turns, 4)
        taken.remove(b"small")
        for connection in taken:
            add(turns, connection, large_bytes)


@pytest.mark.parametrize("writes_at_once", [1, 50])
@pytest.mark.parametrize("size_bytes", [0, 32 << 10, 16 * MIB])
def test_write_of_any_size_waits_for_at_most_four_of_each_connection(size_bytes, writes_at_once):
    turns = Turns(64 * MIB)
    for number in range(8 * writes_at_once):
        add(turns, b"%d" % (number % 8))

    add(turns, b"light", size_bytes)
    for _ in range(4 * 8 + 1):
        if (taken := take(turns, 1)) == [b"light"]:
            return
        add(turns, *taken)
    pytest.fail("it still waits")


def uploader_and_importer():
    turns = Turns(64 * MIB)
    for _ in range(10):
        add(turns, b"large", MIB)
    for _ in range(1000):
        add(turns, b"small")
    return turns


def test_large_write_waits_for_the_next_proposal_while_bytes_are_scarce():
    turns = uploader_and_importer()

    turns.begin_proposal(room_bytes=MIB)
    assert take(turns, 256) == [b"small"] * 256

    turns.begin_proposal(room_bytes=MIB)
    assert take(turns, 256) == [b"large"] + [b"small"] * 255


def test_large_writes_share_a_proposal_that_has_room_for_all():
    turns = uploader_and_importer()
    turns.begin_proposal(room_bytes=10 * MIB)
    assert take(turns, 100).count(b"large") == 10


def test_overdue_writes_leave_their_connection_no_debt():
    turns = uploader_and_importer()
    for _ in range(100):
        add(turns, b"large")

    take(turns, 100)
    assert take(turns, 20).count(b"large") == 10


@pytest.mark.parametrize("sizes", [[1024] * 1000, [COMMAND_BYTES_MAX]], ids=["another import", "the largest command"])
def test_import_leaves_space_for(sizes):
    turns = Turns(64 * MIB)
    while add(turns, b"import", MIB // 8):
        pass

    assert all(add(turns, b"other", size_bytes) for size_bytes in sizes)


def test_large_writes_that_have_left_delay_nobody():
    turns = Turns(64 * MIB)
    for _ in range(3000):
        add(turns, b"import")
    for number in range(8):
        add(turns, b"%d" % number, MIB)
    while turns.connections > 1:
        take(turns, 1)

    add(turns, b"light")
    assert b"light" in take(turns, 3)


@given(st.lists(st.tuples(st.integers(0, 30), st.integers(MIB // 2, 16 * MIB)), max_size=200))
def test_large_writes_leave_space_for_a_small_one(arrivals):
    turns = Turns(64 * MIB)
    for connection, size_bytes in arrivals:
        add(turns, b"%d" % connection, size_bytes)

    assert add(turns, b"light", 2048)
    assert turns.waiting_bytes <= 64 * MIB


def fill(turns, size_bytes):
    """Add one write per connection until there is no space, and return their number."""
    return next(number for number in range(1000) if not add(turns, b"%d" % next(_numbers), size_bytes))


def test_the_waiting_writes_have_a_limit_and_taken_ones_free_their_space():
    turns = Turns(10 * MIB)
    assert (fill(turns, MIB), turns.waiting_bytes) == (9, 9 * MIB)

    for _ in range(10):
        take(turns, 3)
        assert fill(turns, MIB) == 3


@pytest.mark.parametrize(("clients", "size_bytes"), [(3, 16 * MIB), (8, 4 * MIB)])
def test_medium_write_overtakes_much_larger_ones(clients, size_bytes):
    turns = Turns(64 * MIB)
    for number in range(clients):
        add(turns, b"%d" % number, size_bytes)

    add(turns, b"medium", 64 << 10)
    assert take(turns, 1) == [b"medium"]
