"""Connections take turns, by the size of their writes."""

from itertools import count

from hypothesis import given
from hypothesis import strategies as st

from raft_zmq.requests.responses import Pending
from raft_zmq.requests.turns import Turns
from raft_zmq.wire.client_messages import Write

MIB = 1 << 20
_numbers = count()


def add(turns, connection, size_bytes=0):
    return turns.add(Pending(connection, "client", Write(next(_numbers), b""), 0.0), size_bytes)


def take(turns, number):
    writes, _ = turns.take(number, float("inf"))
    return [write.connection for write in writes]


def test_late_connection_alternates_with_an_import():
    turns = Turns(MIB)
    for _ in range(100):
        add(turns, b"import")
    take(turns, 50)

    for _ in range(3):
        add(turns, b"other")
    assert take(turns, 6) == [b"import", b"other"] * 3


def test_small_write_overtakes_large_ones():
    turns = Turns(64 * MIB)
    for number in range(20):
        add(turns, b"%d" % number, MIB)
    take(turns, 1)

    add(turns, b"small")
    assert take(turns, 1) == [b"small"]


def test_small_writes_do_not_starve_a_large_one():
    turns, taken = Turns(MIB), []
    add(turns, b"large", 64 << 10)
    for _ in range(200):
        add(turns, b"small")
        taken += take(turns, 1)
    assert b"large" in taken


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
    assert (fill(turns, MIB), turns.waiting_bytes) == (8, 8 * MIB)

    for _ in range(10):
        take(turns, 3)
        assert fill(turns, MIB) == 3


def test_only_the_last_write_of_a_proposal_may_exceed_the_room():
    turns = Turns(MIB)
    for _ in range(10):
        add(turns, b"import", 100)

    assert [turns.take(10, room_bytes)[1] for room_bytes in (0, 1, 100, 101)] == [[], [100], [100], [100, 100]]
