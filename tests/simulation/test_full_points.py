"""Full points mean a safe Raft, a safe Raft keeps its points, and the secret changes neither.

test_mistakes.py shows that the safety tests fail its mistakes, and runs those that name their lesson.
"""

from functools import partial

import pytest

from raftlab import rules
from raftlab.learning.lessons.grade import LESSONS, examine, run_all, run_lesson
from raftlab.learning.lessons.marks import marks_of
from raftlab.learning.runtime.load import load
from tests.sampling import sweep
from tests.simulation import designs, variants
from tests.simulation.mistakes import IN_LESSONS, MISTAKES, Mistake
from tests.simulation.planting import first_violation

pytestmark = pytest.mark.grader

# Unsafe variants, by the lesson that teaches their rule
UNSAFE = {
    1: (
        "any_batch_erases_vote",
        "yields_but_still_counts",
        "yields_after_restart+lazy_no_op",
        "election_on_one_vote",
        "lost_quorum_clears_vote+lazy_no_op",
        "conflict_erases_vote",
    ),
    2: (
        "last_index_not_lowered",
        "reports_whole_log",
        "commit_one_ahead",
        "commit_on_one_reply",
        "vote_needs_either",
        "read_probe_commits",
        "rejection_raises_match_index",
    ),
    5: ("read_on_one_reply", "reuses_rounds"),
    6: (
        "snapshot_cuts_tail",
        "snapshot_saved_before_cut",
        "snapshot_erases_vote",
        "first_request_after_snapshot",
        "snapshot_sets_term",
        "trailing_entries_get_wrong_term",
    ),
    7: (
        "restart_forgets_configuration",
        "quorum_does_not_grow",
        "snapshot_keeps_later_configuration",
        "commit_counts_removed_server",
    ),
}
# The same for the rows of mistakes.py that name no lesson
OTHER_MISTAKES = {
    1: (
        "adopts older terms",
        "does not record its own vote",
        "needs no votes",
        "never retries an election",
        "never starts an election after it was deposed",
        "retries a rejected request after it was deposed",
        "truncates before it checks the term",
    ),
    2: (
        "acknowledges a conflicting entry",
        "commits alone",
        "commits before it repairs its log",
        "compares logs only by their last term",
        "gives entries the term of the request",
        "keeps prev_log_term when it retries with earlier entries",
        "lets a late rejection move next_index below match_index",
        "never commits",
        "never commits as a follower",
        "never counts its own saved copy",
        "never replaces its first entry",
        "rounds the majority down",
        "sends nothing to a follower that is far behind",
        "starts a term with the match_index of an earlier one, limited to its log",
        "stops its commit scan at an earlier term",
        "votes only for the later term and the longer log",
    ),
    3: (
        "acknowledges before it saves on its tick",
        "counts its copy before it saves on its heartbeat",
        "never saves",
        "sends an unsaved vote from its outbox",
    ),
    4: ("ignores a pre-vote from a server with a lower term",),
    5: ("reads without a quorum", "serves no read until a client has written in its term"),
    6: (
        "checks its quorum, but sends no snapshot",
        "counts a snapshot as installed when it sends it",
        "drops uncommitted entries when it compacts as a follower",
        "requests votes with last term 0 after a snapshot",
        "sets no timer if it starts with a snapshot and no later entry",
        "votes for any log if its own is fully compacted",
    ),
    7: (
        "commits alone if there is one member, even if that is another server",
        "commits its whole log when its removal commits",
        "keeps a configuration whose index is beyond the snapshot that replaces it",
        "lets exactly half of an uncommitted configuration confirm a read",
        "puts an uncommitted configuration into log[0] at a snapshot",
        "records a late reply from a removed server",
        "rejects a leader outside its configuration",
        "takes the configuration that it loads at a restart for a committed one",
        "votes only for members of its configuration",
    ),
}
# Safe departures from Figure 2, with the scenarios that check what they depart from
DEPARTURES = {
    "loser_forgets_vote": ["OneVote"],
    "refused_frees_vote": ["OneVote"],
    "refuses_repeated_request": ["OneVote"],
}


def by_name(table):
    return {name: lesson for lesson, names in table.items() for name in names}


LESSON_OF = by_name(UNSAFE) | by_name(OTHER_MISTAKES) | {each.name: each.lesson for each in IN_LESSONS}
SAFE = [*variants.SAFE, *designs.DESIGNS, "yields_after_restart"]
SENDS_PRE_VOTES = "ignores a pre-vote from a server with a lower term"  # their term 0 must stay 0 with a secret


@pytest.fixture
def file(name, tmp_path):
    rows = {each.name: each.source for each in MISTAKES} | {
        each: partial(designs.source, each) for each in designs.DESIGNS
    }
    path = tmp_path / "my_raft.py"
    path.write_text(rows.get(name, partial(variants.source, name))())
    return path


def marks(file, lessons=LESSONS, secret=""):
    return marks_of(run_all(partial(examine, load(file)), lessons, secret=secret, explain=False), lessons)


def test_every_known_mistake_has_its_lesson():
    unsafe_variants = {name.partition("+")[0] for name in by_name(UNSAFE)}

    assert {each.name for each in MISTAKES} <= LESSON_OF.keys()
    assert unsafe_variants == {*variants.PUBLIC, *variants.UNSAFE}


@pytest.mark.slow
@pytest.mark.parametrize("name", sweep(by_name(UNSAFE), "yields_after_restart+lazy_no_op", "snapshot_erases_vote"))
def test_unsafe_raft_fails_the_safety_tests_and_loses_most_of_its_lesson(name, file):
    (lesson,) = marks(file, [LESSONS[LESSON_OF[name] - 1]])

    assert lesson.unsafe
    assert first_violation(file)


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", sweep(by_name(OTHER_MISTAKES), "puts an uncommitted configuration into log[0] at a snapshot")
)
def test_mistake_that_fails_the_safety_tests_loses_points_in_its_lesson(name, file):
    *_, last = run_lesson(partial(examine, load(file)), LESSONS[LESSON_OF[name] - 1])

    assert last.failure


@pytest.mark.slow
@pytest.mark.parametrize("name", sweep(SAFE, "skips_terms"))
def test_safe_design_keeps_its_points(name, file):
    found = marks(file)

    assert [scenario for each in found for scenario in each.failed] == DEPARTURES.get(name, [])
    assert [each.lesson for each in found if each.unsafe or each.not_run] == []


@pytest.mark.nightly
@pytest.mark.parametrize("name", ["reuses_rounds", "read_on_one_reply"])
def test_unsafe_reads_cost_nothing_in_the_lesson_about_snapshots(file):
    (snapshots,) = marks(file, [LESSONS[5]])

    assert snapshots.failed == ()


def test_leader_may_infer_what_a_reply_acknowledges_from_its_round(tmp_path):
    says_nothing = Mistake(
        "", variants.ACKNOWLEDGES, "AppendReply(self.current_term, True, 0, request.round)", more=designs.CALLS
    )

    (result,) = run_all(partial(examine, load(says_nothing.write(tmp_path))), LESSONS, "ConcurrentStarts")

    assert (result.failure, result.not_applicable) == (None, "")


@pytest.mark.nightly
@pytest.mark.parametrize("name", variants.CAUTIOUS)
def test_cautious_design_is_not_called_unsafe(file):
    assert [each.lesson for each in marks(file) if each.unsafe] == []


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", sweep([*by_name(UNSAFE), "example", SENDS_PRE_VOTES], "yields_after_restart+lazy_no_op")
)
def test_secret_does_not_change_a_grade(name, file):
    """A secret translates the messages of every class alike, so it is not crossed with all mistakes and designs."""
    lessons = [LESSONS[LESSON_OF[name] - 1]] if name in LESSON_OF else LESSONS

    assert marks(file, lessons) == marks(file, lessons, "any text") == marks(file, lessons, "c")


@pytest.mark.parametrize(
    ("name", "scenario", "rule", "says"),
    [
        ("snapshot_cuts_tail", "Install", rules.SNAPSHOT_KEEPS_WHAT_MATCHES, "the snapshot's last entry"),
        ("reports_whole_log", "FollowerLog", rules.LOG_MATCHING, "acknowledged entry"),
    ],
)
def test_safety_tests_name_the_cause(file, scenario, rule, says):
    found = first_violation(file, scenario)

    assert found.rule_id == rule.id
    assert says in found.what
    assert "deleted entries" not in found.failure


@pytest.mark.parametrize(
    ("name", "hint"), [("vote_needs_longer_log", "Equal logs"), ("carries its vote over into a new term", "voted_for")]
)
def test_hint_for_a_refused_vote_fits_its_cause(file, hint):
    (result,) = run_all(partial(examine, load(file)), LESSONS, "NewerTerm")

    assert hint in result.failure.hint
