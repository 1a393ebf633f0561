"""Long work in small parts, each client in its turn; and how many requests may be under way."""

from types import SimpleNamespace

import pytest

from raft_zmq.requests import fair_queue
from raft_zmq.requests.fair_queue import FairQueue
from raft_zmq.requests.responses import Admission


def test_turn_has_a_time_limit() -> None:
    clock = SimpleNamespace(now_s=0.0)
    done: list[int] = []

    def do(item: int) -> int:
        clock.now_s += 0.001
        done.append(item)
        return 0

    waiting: FairQueue[int] = FairQueue(do, lambda: clock.now_s)
    for item in range(200):
        waiting.add(b"a", item)
    while waiting:
        before = len(done)
        waiting.run()
        waiting.run()  # the same turn: no more time for it
        assert 1 <= len(done) - before <= 1 + fair_queue.WORK_S / 0.001
        waiting.begin_turn()
    assert done == list(range(200))


def test_the_time_limit_covers_all_runs_of_a_turn() -> None:
    clock = SimpleNamespace(now_s=0.0)

    def do(item: int) -> int:
        clock.now_s += 0.4 * fair_queue.WORK_S
        return 0

    waiting: FairQueue[int] = FairQueue(do, lambda: clock.now_s)
    for item in range(5):
        waiting.add(b"a", item)
        waiting.run()
    assert waiting.take() == [3, 4]


def test_large_responses_end_a_turn() -> None:
    done: list[int] = []

    def do(size_bytes: int) -> int:
        done.append(size_bytes)
        return size_bytes

    waiting: FairQueue[int] = FairQueue(do, lambda: 0.0)
    for _ in range(10):
        waiting.add(b"a", fair_queue.RESPONSE_BYTES_MAX // 2)
    waiting.run()
    assert len(done) == 3


def test_clients_take_turns() -> None:
    done: list[str] = []

    def do(item: str) -> int:
        done.append(item)
        return 0

    waiting: FairQueue[str] = FairQueue(do, lambda: 0.0)
    for _ in range(10 * fair_queue.ITEMS_IN_TURN):
        waiting.add(b"greedy", "greedy")
    waiting.add(b"modest", "modest")
    waiting.run()
    assert done.index("modest") == fair_queue.ITEMS_IN_TURN


@pytest.mark.parametrize(
    ("under_way", "wanted", "admitted"),
    [({}, 4, 4), ({}, 9, 6), ({"me": 6}, 1, 0), ({"other": 6}, 9, 4), ({"me": 2, "other": 6}, 9, 2), ({}, 0, 0)],
)
def test_admission(under_way: dict[str, int], wanted: int, admitted: int) -> None:
    admission = Admission(most=10, most_of_client=6)
    for client, number in under_way.items():
        assert admission.admit(client, number) == number
    assert admission.admit("me", wanted) == admitted
    for _ in range(admitted):
        admission.ended("me")
    assert admission.pending == sum(under_way.values())


def test_whom_nothing_was_admitted_of_is_not_remembered() -> None:
    """Names come and go, and a full node is asked by many."""
    admission = Admission(most=1, most_of_client=1)
    assert admission.admit("first", 1) == 1
    assert admission.admit("second", 1) == 0
    assert list(admission._of_client) == ["first"]
