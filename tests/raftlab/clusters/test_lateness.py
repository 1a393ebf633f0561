"""The thread that measures stalls."""

import threading

from raftlab.clusters.linux.own_stalls import PAUSE_S, Lateness


def test_thread_ends_with_its_owner():
    """Each experiment has one, and `raftlab experiment run all` runs dozens in one process."""
    before = set(threading.enumerate())
    lateness = Lateness()
    (thread,) = set(threading.enumerate()) - before
    thread.join(timeout=3 * PAUSE_S)
    assert thread.is_alive()

    del lateness

    thread.join(timeout=10)
    assert not thread.is_alive()
