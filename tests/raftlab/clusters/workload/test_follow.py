"""Printing a history after its writer has ended."""

import io
import threading

from raft_zmq.wire.invocations import Invocation
from raftlab.clusters.workload.history import HistoryWriter, follow
from tests.support.waiting import TIMEOUT_S


def record(history: HistoryWriter) -> None:
    with history.record("c", Invocation("get", "k")):
        pass


def test_follow_waits_until_the_writer_ends(tmp_path):
    path = tmp_path / "history.jsonl"
    printed = io.BytesIO()
    started: list[bool] = []
    follower = threading.Thread(target=lambda: started.append(follow(path, printed)))
    with HistoryWriter(path) as history:
        record(history)
        follower.start()
        follower.join(0.5)
        assert follower.is_alive()
        record(history)
    follower.join(TIMEOUT_S)
    assert started == [True]
    assert printed.getvalue() == path.read_bytes()
    assert printed.getvalue().count(b"\n") == 2


def test_follow_waits_for_a_writer_that_has_no_operation_yet(tmp_path, monkeypatch):
    """The client may wait minutes for a leader."""
    monkeypatch.setattr("raftlab.clusters.workload.history.FOLLOW_START_S_MAX", 0.0)
    path = tmp_path / "history.jsonl"
    printed = io.BytesIO()
    follower = threading.Thread(target=follow, args=(path, printed))

    with HistoryWriter(path) as history:
        follower.start()
        follower.join(0.2)
        assert follower.is_alive()
        record(history)

    follower.join(TIMEOUT_S)
    assert printed.getvalue().count(b"\n") == 1


def test_follow_ends_without_a_writer(tmp_path, monkeypatch):
    monkeypatch.setattr("raftlab.clusters.workload.history.FOLLOW_START_S_MAX", 0.0)
    assert not follow(tmp_path / "history.jsonl", io.BytesIO())
