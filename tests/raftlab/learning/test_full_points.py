"""A safe Raft keeps its points, and the secret changes no grade. test_mistakes.py shows that mistakes cost points."""

from functools import partial

import pytest

from raftlab.base import rules
from raftlab.learning.lessons.grade import LESSONS, examine, run_all
from raftlab.learning.lessons.marks import marks_of
from raftlab.learning.runtime.load import load
from tests.raftlab.learning.planting import first_violation
from tests.raftlab.learning.rafts import designs
from tests.raftlab.learning.rafts.mistakes import EXAMPLE, MISTAKES, Mistake
from tests.support.sampling import nightly, sweep

# Safe departures from Figure 2, with the scenarios that check what they depart from
DEPARTURES = {
    "loser_forgets_vote": ["OneVote"],
    "refused_frees_vote": ["OneVote"],
    "refuses_repeated_request": ["OneVote"],
}
SOURCES = {
    "example": lambda: EXAMPLE,
    **{each.name: each.source for each in MISTAKES},
    **{name: partial(designs.source, name) for name in designs.CHOICES | designs.CAUTIOUS},
}


@pytest.fixture
def file(name, tmp_path):
    path = tmp_path / "my_raft.py"
    path.write_text(SOURCES[name]())
    return path


def marks(file, lessons=LESSONS, secret=""):
    return marks_of(run_all(partial(examine, load(file)), lessons, secret=secret, explain=False), lessons)


@pytest.mark.slow
@pytest.mark.parametrize("name", sweep(designs.CHOICES, "skips_terms"))
def test_safe_design_keeps_its_points(name, file):
    found = marks(file)

    assert [scenario for each in found for scenario in each.failed] == DEPARTURES.get(name, [])
    assert [each.lesson for each in found if each.unsafe or each.not_run] == []


@pytest.mark.nightly
@pytest.mark.parametrize(
    "name", ["resets its round after the last pending read", "confirms a read with a single reply, or alone"]
)
def test_unsafe_reads_cost_nothing_in_the_lesson_about_snapshots(file):
    (snapshots,) = marks(file, [LESSONS[5]])

    assert snapshots.failed == ()


def test_leader_may_infer_what_a_reply_acknowledges_from_its_round(tmp_path):
    says_nothing = Mistake(
        "", designs.ACKNOWLEDGES, "AppendReply(self.current_term, True, 0, request.round)", more=designs.CALLS
    )

    (result,) = run_all(partial(examine, load(says_nothing.write(tmp_path))), LESSONS, "ConcurrentStarts")

    assert (result.failure, result.not_applicable) == (None, "")


@pytest.mark.nightly
@pytest.mark.parametrize("name", [*designs.CAUTIOUS, "votes only for the later term and the longer log"])
def test_cautious_design_is_not_called_unsafe(file):
    assert [each.lesson for each in marks(file) if each.unsafe] == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "lessons"),
    [
        ("votes for a rival although it led before a restart", LESSONS[:1]),
        nightly("remembers the index of a deleted last entry", [LESSONS[1]]),
        nightly("ignores a pre-vote from a server with a lower term", [LESSONS[3]]),  # their term 0 must stay 0
        nightly("resets its round after the last pending read", [LESSONS[4]]),
        nightly("takes the term of a snapshot for the current term", [LESSONS[5]]),
        nightly("counts the replica of a removed server", [LESSONS[6]]),
        nightly("example", LESSONS),
    ],
)
def test_secret_does_not_change_a_grade(file, lessons):
    """A secret translates the messages of every class alike, so it is not crossed with all mistakes and designs."""
    assert marks(file, lessons) == marks(file, lessons, "any text") == marks(file, lessons, "c")


@pytest.mark.parametrize(
    ("name", "scenario", "rule", "says"),
    [
        (
            "deletes the entries after a snapshot that it receives",
            "Install",
            rules.SNAPSHOT_KEEPS_WHAT_MATCHES,
            "the snapshot's last entry",
        ),
        ("acknowledges its entire log", "LateRequest", rules.LOG_MATCHING, "match_index=4"),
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
