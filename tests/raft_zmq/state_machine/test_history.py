"""The recent changes that watches resume from."""

import weakref

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_zmq.state_machine import history as history_module
from raft_zmq.state_machine.history import CHANGE_BYTES, HISTORY_BYTES, LIMIT_RATIO, History, RecentChanges
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire.commands import Delete, Put, StampedChange
from tests.raft_zmq.state_machine.applied_log import AppliedLog

SIZE_BYTES = CHANGE_BYTES + len(b"a1") + len(b"v")


def record(history, *keys):
    """One revision that sets these keys."""
    history.revision += 1
    for key in keys:
        history.record(StampedChange(history.revision, key, b"v"))


def watched(history, prefix, after):
    """The revisions and keys that a watcher gets, or None if some of them are gone."""
    feed = history.feed(prefix, after)
    return None if feed.since > after else [(change.revision, change.key) for change in feed.after(after)]


@pytest.fixture
def history():
    """It has room for three changes."""
    history = History()
    history.bytes_max = 3 * SIZE_BYTES
    return history


@pytest.mark.parametrize("watched_before", [False, True])
def test_a_feed_has_the_changes_of_its_prefix_in_order(history, watched_before):
    if watched_before:
        history.feed(b"a", 0)
    for key in (b"a1", b"b1", b"a2"):
        record(history, key)

    assert watched(history, b"a", 1) == [(3, b"a2")]
    assert watched(history, b"a", 0) == [(1, b"a1"), (3, b"a2")]
    assert watched(history, b"a", 1) == [(3, b"a2")]


def test_a_change_wakes_every_watched_prefix_of_its_key(history):
    for prefix in (b"", b"a", b"a1", b"a12", b"b"):
        history.feed(prefix, 0)

    record(history, b"a1")

    assert history.changed == {b"", b"a", b"a1"}
    assert watched(history, b"a1", 0) == [(1, b"a1")]


@pytest.mark.parametrize("watched_before", [False, True])
def test_the_oldest_changes_make_room(history, watched_before):
    if watched_before:
        history.feed(b"a", 0)
    for key in (b"a1", b"a2", b"a3", b"a4", b"a5"):
        record(history, key)

    assert watched(history, b"a", 1) is None
    assert watched(history, b"a", 2) == [(3, b"a3"), (4, b"a4"), (5, b"a5")]


def test_a_watched_prefix_outlives_the_changes_of_other_keys(history):
    history.feed(b"a", 0)
    for key in (b"b1", b"b2", b"b3", b"a1"):
        record(history, key)

    assert (watched(history, b"a", 0), watched(history, b"b", 0)) == ([(4, b"a1")], None)


def test_a_feed_that_starts_late_keeps_its_changes_when_older_ones_go(history):
    record(history, b"a1")
    history.feed(b"a", 1)
    for key in (b"a2", b"a3", b"a4"):
        record(history, key)

    assert watched(history, b"a", 1) == [(2, b"a2"), (3, b"a3"), (4, b"a4")]


def test_the_newest_revision_stays_however_large_it_is(history):
    record(history, b"a1", b"a2", b"a3", b"a4")
    assert len(watched(history, b"", 0)) == 4


def test_only_the_kept_feeds_follow_new_changes(history):
    for prefix in (b"a", b"b1"):
        history.feed(prefix, 0)

    history.keep_feeds({b"a"})
    record(history, b"a1", b"b1")

    assert history.changed == {b"a"}


def test_the_recorded_bytes_include_dropped_changes(history):
    for _ in range(5):
        record(history, b"a1")
    history.record(StampedChange(history.revision, b"a1", None))

    assert history.recorded_bytes == 6 * SIZE_BYTES - len(b"v")


@pytest.mark.parametrize(
    ("limit_bytes", "bytes_max"), [(0, HISTORY_BYTES), (LIMIT_RATIO * 1000 + 1, 1000), (1 << 40, HISTORY_BYTES)]
)
def test_a_small_memory_limit_shortens_the_history(history, limit_bytes, bytes_max):
    history.fit_into(limit_bytes)
    assert history.bytes_max == bytes_max


@pytest.mark.parametrize(
    ("bytes_max", "since", "keys"),
    [(SIZE_BYTES, 2, []), (2 * SIZE_BYTES, 1, [b"a2", b"a3"]), (3 * SIZE_BYTES, 0, [b"a1", b"a2", b"a3"])],
)
def test_a_snapshot_gets_the_newest_whole_revisions(history, bytes_max, since, keys):
    record(history, b"a1")
    record(history, b"a2", b"a3")

    recent = history.newest(bytes_max)

    assert (recent.since, [change.key for change in recent.changes]) == (since, keys)


def test_restored_changes_count_toward_the_limit(history):
    history.restart(9, RecentChanges(5, [StampedChange(revision, b"a1", b"v") for revision in (6, 7, 8)]))
    record(history, b"a2")

    assert watched(history, b"a", 5) is None
    assert watched(history, b"a", 6) == [(7, b"a1"), (8, b"a1"), (10, b"a2")]


def test_a_restart_wakes_all_watchers_and_leaves_no_gap_unnoticed(history):
    history.feed(b"a", 0)

    history.restart(9)

    assert (history.changed, watched(history, b"a", 8), watched(history, b"a", 9)) == ({b"a"}, None, [])


@pytest.mark.parametrize("changes_bytes", [0, 1000])
def test_a_watch_resumes_after_a_snapshot_that_has_its_changes(changes_bytes):
    log = AppliedLog()
    for operation in (Put(b"a", b"1"), Delete(b"a"), Delete(b"missing")):
        log.write(operation)

    restored = Replica(KeyValueStore())
    restored.restore(log.replica.snapshot(changes_bytes=changes_bytes))

    changes = [StampedChange(3, b"a", b"1", created=3), StampedChange(4, b"a", None)]
    assert restored.history.feed(b"", 2).after(2) == (changes if changes_bytes else [])


def test_a_feed_forgets_its_only_change_when_the_history_does(history):
    history.feed(b"a", 0)
    for key in (b"a1", b"b1", b"b2", b"b3"):
        record(history, key)

    assert (watched(history, b"a", 0), watched(history, b"a", 1)) == (None, [])


KEYS = st.lists(st.sampled_from(b"\x00a\xff"), max_size=3).map(bytes)


@given(st.lists(st.lists(KEYS, min_size=1, max_size=3) | st.tuples(KEYS, st.integers(0, 8)), max_size=60))
def test_a_new_feed_gets_the_same_changes_from_the_index_as_from_a_scan(steps):
    """A step is the keys of a revision, or a prefix and how many revisions its watcher is behind."""
    history, made = History(), []
    history.bytes_max = 12 * SIZE_BYTES
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(history_module, "SCANS_PER_SORT", 0.5)
        for step in steps:
            if isinstance(step, list):
                record(history, *step)
                made += [(history.revision, key) for key in step]
                continue

            prefix, after = step[0], max(0, history.revision - step[1])
            later = [(revision, key) for revision, key in made if revision > after]
            found = watched(history, prefix, after)
            if found is not None or len(later) < 12:
                assert found == [(revision, key) for revision, key in later if key.startswith(prefix)]


class CountedKey(bytes):
    """A key that counts how often it is compared with a prefix or another key."""

    comparisons = 0

    def startswith(self, prefix):
        CountedKey.comparisons += 1
        return super().startswith(prefix)

    def __lt__(self, other):
        CountedKey.comparisons += 1
        return super().__lt__(other)


def comparisons_to_resume(watchers):
    """Each watcher has its own prefix with one change, and resumes from the start of the history."""
    history, CountedKey.comparisons = History(), 0
    for number in range(watchers):
        record(history, CountedKey(b"job/%d/state" % number))

    for number in range(watchers):
        assert watched(history, b"job/%d/" % number, 0) == [(number + 1, b"job/%d/state" % number)]
    return CountedKey.comparisons


def test_ten_times_as_many_prefixes_take_about_ten_times_the_work():
    assert comparisons_to_resume(2000) < 15 * comparisons_to_resume(200)


def test_a_lone_watcher_costs_only_the_changes_that_it_is_behind():
    history, CountedKey.comparisons = History(), 0
    for _ in range(100):
        record(history, CountedKey(b"a1"))

    watched(history, b"b", 90)

    assert CountedKey.comparisons == 10


class TracedValue(bytearray):
    """A value to which a test can hold a weak reference."""


def test_the_index_lets_go_of_dropped_changes(history):
    history.revision, value = 1, TracedValue(b"v")
    history.record(StampedChange(history.revision, b"a1", value))
    value = weakref.ref(value)
    for number in range(10):
        history.feed(b"%d" % number, 0)
    record(history, b"b1", b"b2", b"b3")
    assert value() is not None

    history.keep_feeds(set())

    assert value() is None
