"""A leader limits the writes that are in the log but not applied, because every later request waits for them."""

import pytest

from raft_zmq.requests.costs import UNKNOWN_US
from raft_zmq.requests.window import BYTES_MIN, QUEUED_S, Window
from raft_zmq.wire.client_messages import Write
from raft_zmq.wire.commands import ClaimLock, OpenSession, Put, ReleaseLock, Transact
from tests.raft_zmq.core.raft_server import append
from tests.raft_zmq.requests.serving_node import encode, leading_node

LARGEST_BYTES = 100 * BYTES_MIN
COSTLY = Transact((), (), ((b"key", b"value"),) * 20)
LARGE = Put(b"key", bytes(BYTES_MIN))


class Leader:
    """A window, and the log behind it."""

    def __init__(self):
        self.now_s = 100.0
        self.last_index = 0
        self.window = Window(LARGEST_BYTES, lambda: self.now_s)

    def propose(self, *sizes):
        self.window.add(self.last_index + 1, list(sizes), [1] * len(sizes), self.now_s)
        self.last_index += len(sizes)

    def round_trip(self, *sizes, latency_s=0.001, entry_s=0.0):
        self.propose(*sizes)
        self.now_s += latency_s
        self.window.applied(self.last_index, entry_s)


@pytest.fixture
def leader():
    return Leader()


@pytest.mark.parametrize(("operation", "count"), [(COSTLY, 101), (LARGE, 1)], ids=["writes", "bytes"])
def test_a_deposed_leader_starts_its_next_term_with_an_empty_window(operation, count):
    """The next leader has dropped the writes that filled the window, so they are never applied."""
    node = leading_node()
    node.submit(*(node.write(operation) for _ in range(count)))
    node.receive("n2", append(node.term + 1))

    node.become_leader()
    node.submit(*(node.write(operation) for _ in range(count + 1)))

    assert node.uncommitted_writes == count


def test_a_deposed_leader_redirects_the_writes_behind_its_window():
    node = leading_node()
    node.submit(node.write(LARGE), node.write(LARGE))

    node.receive("n2", append(node.term + 1))
    node.turn()

    assert [type(response).__name__ for response in node.take_responses()] == ["Unknown", "Redirect"]


@pytest.mark.parametrize(("operation", "count"), [(COSTLY, 101), (LARGE, 1)], ids=["writes", "bytes"])
def test_a_write_waits_until_the_window_has_room(operation, count):
    node = leading_node()
    node.submit(*(node.write(operation) for _ in range(count + 1)))
    assert (node.uncommitted_writes, node.requests.has_work) == (count, False)

    node.replicate()
    node.turn()
    assert node.uncommitted_writes == 1


@pytest.mark.parametrize(
    "command", [OpenSession(b"other"), ClaimLock(b"job", b"owner", 1000), ReleaseLock(b"job", b"owner")]
)
def test_locks_and_new_sessions_bypass_a_full_window(command):
    node = leading_node()
    node.submit(node.write(LARGE), node.write(LARGE))

    node.submit(Write(9, encode(command)))

    assert node.uncommitted_writes == 2


def test_an_oversized_opening_of_a_session_waits_like_any_write():
    node = leading_node()
    node.submit(node.write(LARGE))

    node.submit(Write(9, encode(OpenSession(bytes(1000)))))

    assert node.uncommitted_writes == 1


def test_a_write_behind_an_urgent_command_leaves_the_window_at_its_own_index():
    node = leading_node()
    node.submit(Write(9, encode(OpenSession(b"other"))), node.write(LARGE), node.write(LARGE))

    node.acknowledge("n2", node.raft.log.last_index - 1)
    assert not node.requests.has_work

    node.acknowledge("n2")
    assert node.requests.has_work


def test_a_slow_state_machine_gets_fewer_writes_at_once():
    node = leading_node()
    node.entry_s = QUEUED_S / 4
    node.call(node.write(COSTLY))

    node.submit(*(node.write(COSTLY) for _ in range(10)))

    assert node.uncommitted_writes == 4


def test_the_window_takes_at_most_half_of_the_memory_for_waiting_writes():
    node = leading_node(waiting_bytes_max=6 * BYTES_MIN)
    node.submit(node.write(LARGE))
    node.wait(0.001)
    node.replicate()

    for _ in range(5):
        node.submit(node.write(LARGE))

    assert node.uncommitted_writes == 3


def test_applied_writes_leave_the_window_one_by_one(leader):
    leader.propose(1, 10, 100)
    leader.propose(1000, 10_000)

    left = []
    for index in (0, 1, 2, 4, 5):
        leader.window.applied(index, 0.0)
        left.append((100 * UNKNOWN_US - leader.window.room_us(0), leader.window.used_bytes))

    assert left == [(5, 11_111), (4, 11_110), (3, 11_100), (1, 10_000), (0, 0)]


def test_each_waiting_connection_may_add_a_write(leader):
    assert leader.window.room_us(connections=50) == 150 * UNKNOWN_US


def test_one_write_fits_however_slow_the_state_machine_is(leader):
    leader.round_trip(1, entry_s=10 * QUEUED_S)
    assert leader.window.room_writes == 1


@pytest.mark.parametrize(("latency_s", "growth"), [(QUEUED_S / 4, 5), (4 * QUEUED_S, 2)], ids=["near", "far"])
def test_the_queue_may_add_its_time_to_the_latency_or_double_it(leader, latency_s, growth):
    leader.round_trip(BYTES_MIN, latency_s=latency_s)
    assert leader.window.room_bytes == growth * BYTES_MIN


def test_the_window_shrinks_when_the_latency_rises(leader):
    leader.round_trip(4 * BYTES_MIN, latency_s=QUEUED_S)

    leader.round_trip(8 * BYTES_MIN, latency_s=4 * QUEUED_S)
    assert leader.window.room_bytes == 4 * BYTES_MIN

    leader.round_trip(4 * BYTES_MIN, latency_s=100 * QUEUED_S)
    assert leader.window.room_bytes == BYTES_MIN


def test_a_lasting_rise_of_the_latency_becomes_the_new_base(leader):
    leader.round_trip(1, latency_s=QUEUED_S)
    leader.round_trip(BYTES_MIN, latency_s=10 * QUEUED_S)
    assert leader.window.room_bytes == 2 * BYTES_MIN


def test_a_small_write_does_not_shrink_the_window(leader):
    leader.round_trip(4 * BYTES_MIN, latency_s=QUEUED_S)
    leader.round_trip(1, latency_s=QUEUED_S)
    assert leader.window.room_bytes == 8 * BYTES_MIN


def test_the_latency_of_a_write_includes_the_bytes_ahead_of_it(leader):
    leader.propose(3 * BYTES_MIN)
    leader.round_trip(BYTES_MIN, latency_s=QUEUED_S)
    assert leader.window.room_bytes == 8 * BYTES_MIN


def test_the_window_has_an_upper_limit(leader):
    leader.round_trip(LARGEST_BYTES)
    assert leader.window.room_bytes == LARGEST_BYTES


def test_a_cleared_window_starts_small_again(leader):
    leader.round_trip(LARGEST_BYTES)
    leader.propose(1000)

    leader.window.clear()
    leader.window.applied(leader.last_index, 0.0)

    assert (leader.window.room_us(0), leader.window.room_bytes) == (100 * UNKNOWN_US, BYTES_MIN)


def test_only_the_last_write_of_a_proposal_may_exceed_the_room():
    node = leading_node()
    node.submit(*(node.write(Put(b"key", bytes(BYTES_MIN * 2 // 5))) for _ in range(10)))
    assert node.uncommitted_writes == 3
