"""The log in memory (§5.3, §7), which of its entries are on disk, and majorities."""

import itertools
import random

import pytest

from raft_zmq.core import quorum
from raft_zmq.core.log import RaftLog
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry, EntryKind
from tests.raft_zmq.core.raft_server import log, members


def entries(first: int, *terms: int, size_bytes: int = 1) -> list[Entry]:
    return [Entry(index, term, EntryKind.COMMAND, b"x" * size_bytes) for index, term in enumerate(terms, start=first)]


def compacted() -> RaftLog:
    """Entries 5 to 8 of terms 2, 2, 3, 5, behind a snapshot that ends at 6; entry 4 was of term 1."""
    return RaftLog(entries(5, 2, 2, 3, 5), 1, 6, 2)


@pytest.mark.parametrize(("index", "term"), [(3, None), (4, 1), (5, 2), (6, 2), (7, 3), (8, 5), (9, None)])
def test_term_at(index, term):
    assert compacted().term_at(index) == term


@pytest.mark.parametrize(
    ("made", "first_index", "last"),
    [
        (RaftLog((), 0, 0, 0), 1, (0, 0)),
        (RaftLog(log(1, 1), 0, 0, 0), 1, (2, 1)),
        (RaftLog((), 0, 9, 4), 10, (9, 4)),  # only a snapshot
        (compacted(), 5, (8, 5)),
    ],
)
def test_first_and_last_entry(made, first_index, last):
    assert (made.first_index, (made.last_index, made.last_term)) == (first_index, last)
    assert made.stable_index == made.last_index, "entries read from disk are on disk"


@pytest.mark.parametrize(
    ("index", "term", "want"),
    [
        (8, 5, (8, 5)),
        (99, 5, (8, 5)),
        (8, 4, (7, 3)),
        (8, 2, (6, 2)),
        (6, 9, (6, 2)),
        (8, 1, (4, 1)),
        (8, 0, (0, 0)),  # the search would leave the log
        (3, 9, (0, 0)),
    ],
)
def test_last_index_not_above(index, term, want):
    """§5.3: the newest index at which two logs may agree"""
    assert compacted().last_index_not_above(index, term) == want


@pytest.mark.parametrize(
    ("last_index", "last_term", "want"),
    [(8, 5, True), (9, 5, True), (7, 5, False), (1, 6, True), (99, 4, False)],
)
def test_up_to_date(last_index, last_term, want):
    """rule 7 (§5.4.1)"""
    assert compacted().up_to_date(last_index, last_term) is want


@pytest.mark.parametrize(
    ("index", "entries_max", "bytes_max", "want"),
    [
        (8, 0, 1_000, 9),
        (8, 2, 1_000, 7),
        (8, 99, 1_000, 5),
        (8, 99, 20, 7),
        (8, 99, 9, 9),
        (6, 1, 1_000, 6),
    ],
)
def test_trailing_from(index, entries_max, bytes_max, want):
    """§7: entries that remain for followers that are nearly up to date"""
    made = RaftLog(entries(5, 2, 2, 3, 5, size_bytes=10), 1, 4, 1)
    assert made.trailing_from(index, entries_max, bytes_max) == want


@pytest.mark.parametrize(
    ("keep_from", "first_index", "start_term"),
    [(5, 5, 1), (6, 6, 2), (8, 8, 3), (99, 8, 3)],  # never beyond the snapshot
)
def test_log_is_cut_after_a_snapshot(keep_from, first_index, start_term):
    made = compacted()
    made.compact(7, 3, keep_from)
    assert (made.first_index, made.start_term, made.last_index) == (first_index, start_term, 8)
    assert (made.snapshot_index, made.snapshot_term) == (7, 3)


def test_finished_write_does_not_count_for_replaced_entries():
    """rule 21"""
    made = RaftLog(entries(1, 1), 0, 0, 0)
    made.append(entries(2, 1, 1))
    made.begin_write()
    made.truncate(2)
    made.append(entries(2, 2, 2))
    made.end_write()
    assert made.stable_index == 1
    assert [entry.term for entry in made.begin_write()] == [2, 2]
    made.end_write()
    assert made.stable_index == 3


RANDOM_CASES = 10_000
IDS = ("a", "b", "c", "d", "e", "f", "g")


def naive_committed_index(voters: tuple[str, ...], match_index: dict[str, int]) -> int:
    """The highest index such that more than half hold it, tried one by one from above."""
    for index in sorted(match_index.values(), reverse=True):
        if voters and 2 * sum(match_index.get(voter, 0) >= index for voter in voters) > len(voters):
            return index
    return 0


def naive_agreed(halves: list[tuple[str, ...]], yes: set[str]) -> bool:
    return all(2 * len(yes & set(half)) > len(half) for half in halves)


def test_random_cases_against_the_naive_version():
    """With one and with two configurations."""
    rng = random.Random(1)
    groups = {ids: members(*ids) for size in range(len(IDS) + 1) for ids in itertools.combinations(IDS, size)}
    names = list(groups)
    for _ in range(RANDOM_CASES):
        voters = rng.choice(names[1:])
        outgoing = rng.choice(names) if rng.random() < 0.5 else ()
        membership = Membership(voters=groups[voters], outgoing=groups[outgoing])
        match_index = {node_id: rng.randrange(5) for node_id in IDS if rng.random() < 0.9}
        want = min(naive_committed_index(half, match_index) for half in (voters, outgoing or voters))
        assert quorum.reached_by_majority(membership, match_index) == want

        halves = [voters, outgoing] if outgoing else [voters]
        yes = {node_id for node_id in IDS if rng.random() < 0.6}
        assert quorum.agreed(membership, yes) is naive_agreed(halves, yes)
        no = {node_id for node_id in IDS if rng.random() < 0.4}
        assert quorum.lost(membership, no) is not naive_agreed(halves, set(IDS) - no)


def kept_terms(made: RaftLog) -> list[int | None]:
    return [made.kept_term_at(index) for index in range(3, 10)]


def test_the_log_remembers_the_terms_of_entries_that_are_kept_on_disk():
    made = RaftLog(entries(5, 2, 2, 3, 5), 1, 4, 1)
    made.keep_from(5)
    made.compact_up_to(5)
    made.compact_up_to(8)
    assert kept_terms(made) == [None, 1, 2, 2, 3, 5, None]
    assert made.compacted_term(5) == (2, 6)

    made.keep_from(7)
    made.append(entries(9, 6))
    made.compact_up_to(9)
    assert kept_terms(made) == [None, None, None, 2, 3, 5, 6]


@pytest.mark.parametrize("index", [0, 4])
def test_entries_that_are_gone_cannot_be_kept(index):
    made = compacted()
    made.keep_from(index)
    made.compact_up_to(6)
    assert made.oldest_index == 7


def test_an_installed_snapshot_ends_the_kept_entries():
    made = compacted()
    made.keep_from(5)
    made.compact_up_to(6)

    made.reset(8, 7)
    assert kept_terms(made) == [None] * 5 + [7, None]

    made.append(entries(9, 7))
    made.compact_up_to(9)
    assert made.oldest_index == 10


def test_a_removed_entry_is_no_longer_stable():
    made = compacted()
    made.truncate(8)
    assert (made.last_index, made.stable_index, made.has_to_write()) == (7, 7, False)
