"""The leader's hand on cluster time (thesis 6.3)."""

from hypothesis import example, given
from hypothesis import strategies as st

from raft_zmq.state_machine.clock import ClusterClock
from raft_zmq.state_machine.sessions import Sessions
from raft_zmq.wire.commands import AdvanceClock


def test_clock_advances_ten_times_per_session_ttl():
    clock = ClusterClock(session_ttl_s=10.0)
    clock.restart(now_s=100.0)
    assert clock.due(100.9, cluster_time_ms=5, sessions=1) is None
    assert clock.due(101.0, cluster_time_ms=5, sessions=1) == AdvanceClock(cluster_time_ms=1005, session_ttl_ms=10_999)
    assert clock.due(101.9, cluster_time_ms=1005, sessions=1) is None


def test_without_sessions_nothing_is_proposed():
    clock = ClusterClock(session_ttl_s=10.0)
    assert clock.due(1000.0, cluster_time_ms=0, sessions=0) is None


def test_a_gap_counts_for_one_step():
    clock = ClusterClock(session_ttl_s=10.0)
    clock.restart(0.0)
    step = clock.due(5000.0, cluster_time_ms=0, sessions=1)
    assert step is not None
    assert step.cluster_time_ms == 1000


@given(
    ttl_s=st.floats(0.1, 3600),
    used_s=st.floats(0, 1000),
    polls_s=st.lists(st.floats(0.001, 400), min_size=1, max_size=200),
    lock_ttl_ms=st.sampled_from([None, 1000]),
)
@example(ttl_s=10.0, used_s=0.9, polls_s=[0.125] * 100, lock_ttl_ms=1000)  # a long step, and then short ones
def test_session_lasts_at_least_its_ttl(ttl_s, used_s, polls_s, lock_ttl_ms):
    clock, sessions = ClusterClock(ttl_s), Sessions()
    clock.restart(0.0)
    now_s = used_s
    sessions.open(b"nonce", index=1)
    for wait_s in polls_s:
        now_s += wait_s
        step = clock.due(now_s, sessions.cluster_time_ms, len(sessions), lock_ttl_ms)
        if step is not None:
            sessions.advance_clock(step.cluster_time_ms, step.session_ttl_ms)
        if not len(sessions):
            assert now_s - used_s > ttl_s * 0.99 - 0.02  # the steps are whole milliseconds
            return


def test_an_idle_session_does_end():
    clock, sessions = ClusterClock(1.0), Sessions()
    sessions.open(b"nonce", index=1)
    clock.restart(0.0)
    polls = 0
    while len(sessions):
        polls += 1
        step = clock.due(polls * 0.05, sessions.cluster_time_ms, len(sessions))
        if step is not None:
            sessions.advance_clock(step.cluster_time_ms, step.session_ttl_ms)
    assert 1.0 < polls * 0.05 <= 1.2


def steps(clock, polls_s, lock_ttl_ms):
    """The cluster time of the step at each of these times, or None. No step is applied, and there are no sessions."""
    due = [clock.due(now_s, 0, 0, lock_ttl_ms) for now_s in polls_s]
    return [step and step.cluster_time_ms for step in due]


def test_a_new_leader_doubles_its_steps_up_to_a_tenth_of_the_shortest_lock_ttl():
    """The time after its last step is lost, so a short term would otherwise count for nothing."""
    clock = ClusterClock(session_ttl_s=900)
    clock.restart(100.0)

    polls_s = [100.0625, 100.125, 100.1875, 100.25, 100.375, 100.5, 101.0, 101.25, 101.5]
    assert steps(clock, polls_s, lock_ttl_ms=5000) == [None, 125, None, 250, None, 500, 1000, None, 1500]


def test_a_step_is_never_early_and_never_longer_than_the_time_that_has_passed():
    clock = ClusterClock(session_ttl_s=900)
    clock.restart(0.0)
    assert steps(clock, [50.0, 59.995, 65.0], lock_ttl_ms=100_000) == [50_000, None, 65_000]


def test_a_new_term_forgets_the_steps_that_were_not_applied():
    """Another leader has replaced them, and may have started a lock's time-to-live at a lower cluster time."""
    clock = ClusterClock(session_ttl_s=900)
    clock.restart(0.0)
    assert steps(clock, [50.0], lock_ttl_ms=1000) == [50_000]
    clock.restart(60.0)
    assert steps(clock, [60.5], lock_ttl_ms=1000) == [500]
