"""Every invariant says nothing of a sound run, and names what is wrong with an unsound one."""

import inspect
from collections.abc import Callable, Iterator

import pytest

from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.messages import AppendReply, Entry, EntryKind, HardState, SnapshotReply, VoteReply, VoteRequest
from raftlab.base.rules import (
    APPLYING_YIELDS,
    ENGINE_GUARANTEES,
    NEEDED_ENTRIES_ARE_KEPT,
    RECOVERS_FROM_FAULTS,
    RULES,
    SAFETY_TESTS,
)
from raftlab.simulation.core import checker, invariants
from raftlab.simulation.core.disk import SyncedLog
from raftlab.simulation.core.invariants import Seen, View
from raftlab.verdict.check import CHECKS
from raftlab.verdict.explaining.usual_causes import USUAL_CAUSES


def found(invariant: Callable[..., Iterator[str]], *arguments: object) -> str | None:
    """The violation that an invariant finds."""
    return next(invariant(*arguments), None)


def view(**changed: object) -> View:
    fields = {
        "node_id": "n1",
        "role": "follower",
        "term": 2,
        "voted_for": "",
        "commit_index": 0,
        "last_index": 3,
    }
    return View(**{**fields, **changed})


def log_of(*terms: int, start: int = 0, start_term: int = 0) -> SyncedLog:
    log = SyncedLog()
    log.reset(start, start_term)
    if terms:
        log.put(entries(*terms, start=start + 1))
    return log


def entries(*terms: int, start: int = 1, data: bytes = b"") -> list[Entry]:
    return [Entry(start + offset, term, EntryKind.COMMAND, data) for offset, term in enumerate(terms)]


def campaign(term: int = 2) -> list[tuple[str, VoteRequest]]:
    return [("n2", VoteRequest(term=term, last_log_index=3, last_log_term=2, pre_vote=False, transfer=False))]


def members(*names: str) -> tuple[Member, ...]:
    return tuple(Member(name, incarnation=f"{name}.1") for name in names)


THREE = Membership(members("n1", "n2", "n3"))
JOINT = Membership(members("n3", "n4"), members("n1", "n2", "n3"))


def seen_with(committed: tuple[int, ...] = (), leader_term: int = 1) -> Seen:
    seen = Seen()
    log = log_of(*committed)
    found(invariants.log_matching, seen, "n1", 0, log.entries) if committed else None
    after = view(role="leader", term=leader_term, commit_index=len(committed))
    assert list(invariants.note_committed(seen, after, after, log)) == list(range(1, len(committed) + 1))
    return seen


LOG, LEADER = log_of(1, 1, 2), view(role="leader")
OLD = [Entry(index, 1, EntryKind.COMMAND, b"x" * 10) for index in range(1, 5)]
ONE_STEP = [
    (invariants.term_never_goes_back, (view(term=2), view(term=3)), None),
    (invariants.term_never_goes_back, (view(), view(term=1)), "term decreased from 2 to 1"),
    (invariants.vote_never_changes, (view(voted_for="n2"), view(voted_for="n3", term=3)), None),
    (invariants.vote_never_changes, (view(voted_for="n2"), view(voted_for="n3")), "and again for n3"),
    (invariants.durable_term_never_goes_back, ("n1", HardState(2), HardState(2)), None),
    (invariants.durable_term_never_goes_back, ("n1", HardState(2), HardState(1)), "term decreased from 2 to 1"),
    (invariants.pre_vote_changes_nothing, ("n1", (2, ""), (2, "")), None),
    (invariants.pre_vote_changes_nothing, ("n1", (2, ""), (3, "")), "pre-vote"),
    (invariants.leader_append_only, (LEADER, view(role="leader", last_index=4), entries(2, start=4)), None),
    (invariants.leader_append_only, (LEADER, LEADER, entries(2, 2, start=2), log_of(1)), None),
    (invariants.leader_append_only, (LEADER, view(term=3), entries(3, start=2)), None),
    (invariants.leader_append_only, (LEADER, LEADER, entries(2, start=3)), "modified its log"),
    (invariants.leader_append_only, (LEADER, view(role="leader", last_index=2), []), "modified its log"),
    (invariants.candidate_records_its_vote, (view(role="candidate", voted_for="n1"), campaign()), None),
    (invariants.candidate_records_its_vote, (view(role="candidate", term=0), campaign(term=0)), None),
    (invariants.candidate_records_its_vote, (view(role="candidate", term=3), campaign()), None),
    (invariants.candidate_records_its_vote, (view(role="candidate"), campaign()), "without recording its own vote"),
    (invariants.truncates_only_a_conflict, ("n1", LOG, entries(2, start=4)), None),
    (invariants.truncates_only_a_conflict, ("n1", LOG, entries(3, start=2)), None),
    (invariants.truncates_only_a_conflict, ("n1", LOG, entries(1, start=2)), "entry 2 from term 1 with an identical"),
    (invariants.committed_entries_stay, (view(commit_index=2), entries(3, start=3)), None),
    (invariants.committed_entries_stay, (view(commit_index=2), entries(3, start=2)), "overwrote entry 2"),
    (invariants.snapshot_keeps_what_matches, ("n1", LOG, (5, 2)), None),
    (invariants.snapshot_keeps_what_matches, ("n1", LOG, (2, 2)), None),
    (invariants.snapshot_keeps_what_matches, ("n1", LOG, (2, 1)), "dropped the matching"),
    (invariants.compaction_is_bounded, ("n1", OLD, 4, 0), None),
    (invariants.compaction_is_bounded, ("n1", OLD, 0, 40), None),
    (invariants.compaction_is_bounded, ("n1", OLD, 3, 39), "retains 40 bytes (4 entries)"),
    (invariants.memory_equals_disk, ("n1", (3, 2), (3, 2)), None),
    (invariants.memory_equals_disk, ("n1", (3, 2), (2, 2)), "in memory, but at (2, 2)"),
    (invariants.counts_only_what_is_synced, ("n1", 3, 2, 2), None),
    (invariants.counts_only_what_is_synced, ("n1", 3, 2, 1), "treats entry 3 as synced"),
    (invariants.counts_only_what_is_synced, ("n1", 3, 2, None), "treats entry 3 as synced"),
    (invariants.counts_only_what_is_synced, ("n1", 3, None, None), "treats entry 3 as synced"),
    (invariants.commit_index_never_goes_back, (view(commit_index=1), view(commit_index=3)), None),
    (invariants.commit_index_never_goes_back, (view(commit_index=3), view(commit_index=2)), "decreased from 3 to 2"),
    (invariants.commit_index_never_goes_back, (view(), view(commit_index=4)), "log ends at entry 3"),
    (invariants.leader_commits_its_own_term, (LEADER, view(role="leader", commit_index=3), LOG), None),
    (
        invariants.leader_commits_its_own_term,
        (LEADER, view(role="leader", commit_index=3), log_of(1, 1, 1)),
        "from term 1",
    ),
    (invariants.latest_membership_counts, (view(), THREE, THREE), None),
    (invariants.latest_membership_counts, (view(), JOINT, THREE), "the latest in its log"),
]


@pytest.mark.parametrize(("invariant", "arguments", "finding"), ONE_STEP)
def test_invariant_of_one_step(invariant, arguments, finding):
    violation = found(invariant, *arguments)
    assert violation is None if finding is None else finding in violation


def test_election_safety():
    seen = Seen()
    assert found(invariants.election_safety, seen, view(role="leader")) is None
    assert found(invariants.election_safety, seen, view(role="follower", node_id="n2")) is None
    assert found(invariants.election_safety, seen, view(role="leader", node_id="n2", term=3)) is None
    assert "two leaders, n1 and n2" in found(invariants.election_safety, seen, view(role="leader", node_id="n2"))


def test_one_vote_per_term():
    seen = Seen()
    assert found(invariants.one_vote_per_term, seen, "n1", "n1.1", HardState(2, "n2")) is None
    assert found(invariants.one_vote_per_term, seen, "n1", "n1.1", HardState(2, "n2")) is None
    assert found(invariants.one_vote_per_term, seen, "n1", "n1.1", HardState(3, "")) is None
    assert "again for n3" in found(invariants.one_vote_per_term, seen, "n1", "n1.1", HardState(2, "n3"))


@pytest.mark.parametrize(
    ("membership", "votes", "won"),
    [
        (THREE, ("n1", "n2"), True),
        (THREE, ("n1",), False),
        (THREE, ("n1", "n4"), False),
        (Membership(members("n1", "n4"), members("n1", "n2", "n3")), ("n1", "n2"), False),
        (Membership(members("n1", "n4"), members("n1", "n2", "n3")), ("n1", "n2", "n4"), True),
    ],
)
def test_won_by_a_majority(membership, votes, won):
    assert (found(invariants.won_by_a_majority, "n1", 2, membership, votes) is None) == won


def test_majority_makes_a_leader():
    membership, seen = Membership((Member("n1"), Member("n2"), Member("n3"))), Seen()
    candidate = view(role="pre_candidate", term=2, voted_for="n1")
    assert found(invariants.majority_makes_a_leader, seen, candidate, membership, {"n1"}) is None
    assert "did not become leader" in found(
        invariants.majority_makes_a_leader, seen, candidate, membership, {"n1", "n3"}
    )
    seen.leaders[2] = "n1"
    assert found(invariants.majority_makes_a_leader, seen, candidate, membership, {"n1", "n3"}) is None


def test_log_matching():
    seen = Seen()
    assert found(invariants.log_matching, seen, "n1", 0, entries(1, 1, 2)) is None
    assert found(invariants.log_matching, seen, "n2", 0, entries(1, 1, 2)) is None
    assert "entry at index 2 from term 1 differs" in found(
        invariants.log_matching, seen, "n3", 1, entries(1, start=2, data=b"x")
    )
    assert "entry at index 3 from term 2 differs" in found(invariants.log_matching, seen, "n3", 2, entries(2, start=3))
    assert "after an entry from term 3" in found(invariants.log_matching, seen, "n3", 3, entries(2, start=9))
    assert "gap" in found(invariants.log_matching, seen, "n3", None, entries(2, start=9))


def test_commits_what_was_committed():
    seen = seen_with(committed=(1, 1, 2))
    assert found(invariants.commits_what_was_committed, seen, view(commit_index=3), log_of(1, 1, 2)) is None
    assert "the committed entry is from term 2" in found(
        invariants.commits_what_was_committed, seen, view(commit_index=3), log_of(1, 1, 1)
    )


def test_only_leaders_commit_first():
    seen = seen_with(committed=(1,))
    assert found(invariants.only_leaders_commit_first, seen, view(), view(commit_index=1)) is None
    assert found(invariants.only_leaders_commit_first, seen, view(role="leader"), view(commit_index=2)) is None
    assert "before any leader" in found(invariants.only_leaders_commit_first, seen, view(), view(commit_index=2))


@pytest.mark.parametrize(
    ("membership", "logs", "durable"),
    [
        (THREE, {"n1": (1, 1), "n2": (1, 1)}, True),
        (THREE, {"n1": (1, 1), "n2": (1,)}, False),
        (THREE, {"n1": (1, 1), "n2": (1, 2)}, False),
        (Membership(members("n4"), members("n1", "n2", "n3")), {"n1": (1, 1), "n2": (1, 1)}, False),
        (Membership(members("n4"), members("n1")), {"n1": (1, 1), "n4": (1, 1)}, True),
    ],
)
def test_committed_is_durable(membership, logs, durable):
    held = {(name, f"{name}.1"): log_of(*terms) for name, terms in logs.items()}
    assert (found(invariants.committed_is_durable, "n1", 2, 1, membership, held) is None) == durable


def test_committed_is_durable_checks_the_data_directory():
    held = {("n1", "n1.1"): log_of(1), ("n2", "n2.2"): log_of(1)}
    assert "only 1 of 3 voters" in found(invariants.committed_is_durable, "n1", 1, 1, THREE, held)


def test_leader_completeness():
    seen = seen_with(committed=(1, 1, 2), leader_term=2)
    assert found(invariants.leader_completeness, seen, view(role="leader", term=3), log_of(1, 1, 2, 3)) is None
    assert (
        found(invariants.leader_completeness, seen, view(role="leader", term=3), log_of(start=3, start_term=2)) is None
    )
    assert found(invariants.leader_completeness, seen, view(role="leader", term=2), log_of(1)) is None
    assert "without committed entry 3" in found(
        invariants.leader_completeness, seen, view(role="leader", term=3), log_of(1, 1)
    )
    assert "without committed entry 3" in found(
        invariants.leader_completeness, seen, view(role="leader", term=3), log_of(1, 1, 1)
    )


def test_read_is_fresh():
    seen = seen_with(committed=(1, 1, 2), leader_term=2)
    leader = view(role="leader", term=2, commit_index=3)
    assert found(invariants.read_is_fresh, seen, leader, log_of(1, 1, 2), 3, 3) is None
    late = "n1 served a read at index 2 as leader in term 2, although entry 3 had already been committed."
    assert found(invariants.read_is_fresh, seen, leader, log_of(1, 1, 2), 2, 3) == late
    new = found(invariants.read_is_fresh, seen, view(role="leader", term=3, commit_index=2), log_of(1, 1, 2), 2, 3)
    assert new.endswith("entry 3 had already been committed. n1 had not yet committed an entry from term 3.")
    old = found(invariants.read_is_fresh, seen, view(role="leader", term=1, commit_index=2), log_of(1, 1), 2, 3)
    assert old.endswith("entry 3 had already been committed by the leader of term 2.")


def test_state_machine_safety():
    seen = seen_with(committed=(1, 1, 2))
    assert found(invariants.state_machine_safety, seen, "n2", 0, entries(1, 1, 2)) is None
    assert "applied entry 3 instead of 2" in found(invariants.state_machine_safety, seen, "n2", 1, entries(2, start=3))
    assert "no server has committed" in found(invariants.state_machine_safety, seen, "n2", 3, entries(2, start=4))
    assert "a different entry was committed there" in found(
        invariants.state_machine_safety, seen, "n2", 2, entries(1, start=3)
    )
    assert "entry 1 with data that differs" in found(
        invariants.state_machine_safety, seen, "n2", 0, entries(1, data=b"x")
    )


def test_equal_states():
    known = Seen().digests
    assert found(invariants.equal_states, known, "n1", 7, "aa") is None
    assert found(invariants.equal_states, known, "n2", 8, "bb") is None
    assert "after entry 7 differs" in found(invariants.equal_states, known, "n2", 7, "ab")


def append_reply(match_index: int) -> AppendReply:
    return AppendReply(
        term=2, ok=True, match_index=match_index, prev_log_index=0, hint_index=0, hint_term=0, read_token=0
    )


@pytest.mark.parametrize(
    ("message", "synced", "finding"),
    [
        (append_reply(3), HardState(2), None),
        (append_reply(4), HardState(2), "acknowledged entry 4, but its synced log ends at entry 3"),
        (append_reply(4), HardState(3), None),  # of a term that is over: nobody counts it
        (append_reply(3), HardState(1), "sent term 2 before"),
        (VoteReply(term=2, granted=True, pre_vote=False), HardState(2, "n2"), None),
        (VoteReply(term=2, granted=True, pre_vote=False), HardState(2), "its vote for n2"),
        (VoteReply(term=3, granted=True, pre_vote=True), HardState(2), None),
        (
            VoteRequest(term=2, last_log_index=0, last_log_term=0, pre_vote=False, transfer=False),
            HardState(2),
            "its vote for n1",
        ),
        (
            SnapshotReply(term=2, last_index=9, last_term=1, next_offset=0, installed=True),
            HardState(2),
            "acknowledged entry 9",
        ),
    ],
)
def test_promise_is_durable(message, synced, finding):
    violation = found(invariants.promise_is_durable, "n1", "n2", message, synced, log_of(1, 1, 2))
    assert violation is None if finding is None else finding in violation


def test_one_change_at_a_time():
    after, entry = view(role="leader", commit_index=3), Entry(4, 2, EntryKind.CONFIGURATION, b"")
    assert found(invariants.one_change_at_a_time, after, log_of(1, 1, 2), 2, entry) is None
    assert "before the one at index 2 was committed" in found(
        invariants.one_change_at_a_time, view(role="leader", commit_index=1), log_of(2), 2, entry
    )
    assert "before committing" in found(invariants.one_change_at_a_time, after, log_of(1, 1, 1), 2, entry)


FOUR = Membership(members("n1", "n2", "n3", "n4"))


@pytest.mark.parametrize(
    ("old", "new", "safe"),
    [
        (THREE, FOUR, True),  # one voter more
        (THREE, Membership(members("n3", "n4", "n5")), False),
        (THREE, JOINT, True),
        (FOUR, JOINT, False),  # the joint membership leaves another one
        (JOINT, Membership(members("n3", "n4")), True),
        (JOINT, THREE, False),
        (THREE, Membership((*members("n1", "n2"), Member("n3", incarnation="n3.2"))), False),  # a vote without its disk
    ],
)
def test_majorities_overlap(old, new, safe):
    assert (found(invariants.majorities_overlap, "n1", old, new) is None) == safe


def test_every_invariant_has_a_rule_and_test():
    functions = inspect.getmembers(invariants, inspect.isfunction)
    checks = {function for _, function in functions if function.__annotations__.get("return") == Iterator[str]}
    assert checks == set(invariants.RULES)
    in_table = {invariant for invariant, _, _ in ONE_STEP}
    for function in checks - in_table:
        assert any(test.startswith(f"test_{function.__name__}") for test in globals()), function
    used = inspect.getsource(checker)
    assert [check.__name__ for check in checks if f"invariants.{check.__name__}" not in used] == [], (
        "checker.py lacks these"
    )


def test_every_rule_is_checked():
    of_the_engine = (APPLYING_YIELDS, ENGINE_GUARANTEES, NEEDED_ENTRIES_ARE_KEPT, RECOVERS_FROM_FAULTS)
    checked = {*invariants.RULES.values(), *CHECKS, *USUAL_CAUSES, *of_the_engine, SAFETY_TESTS}
    assert [rule.id for rule in RULES if rule not in checked] == [], "the first lines of rules.py name the places"


def test_repeated_configuration_keeps_the_index_of_its_change():
    assert checker._latest_change([(1, THREE), (4, FOUR), (6, THREE), (9, THREE)]) == (6, THREE)
