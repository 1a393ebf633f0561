"""A departure from the guide is unsafe only if it leads to a wrong vote, commit or read."""

from functools import partial

import pytest

from raftlab.learning.lessons.grade import LESSONS, examine, run_all
from raftlab.learning.runtime.load import load
from tests.raftlab.learning.planting import first_violation
from tests.raftlab.learning.rafts.mistakes import Mistake, named

ECHOES_EVERY_ROUND = ("False, 0))", "False, 0, request.round))")


def failures(mistake, folder, lessons=LESSONS, only=""):
    results = list(run_all(partial(examine, load(mistake.write(folder))), lessons, only, explain=False))
    assert results
    assert [result.not_applicable for result in results if result.not_applicable] == []
    return [result.failure for result in results if result.failure]


@pytest.mark.parametrize("scenario", ["ConfirmLeadership", "ReplyBeforeTheRead"])
@pytest.mark.parametrize(
    "protection",
    [
        ("0), reply.round)", "0), reply.round if reply.success else 0)"),
        ("self.last_round = {}\n", "self.last_round, self.round = {}, self.current_term * 100_000\n"),
    ],
    ids=["only a success confirms", "rounds grow with the term"],
)
def test_echo_that_cannot_confirm_a_read_keeps_its_points(protection, scenario, tmp_path):
    assert failures(Mistake("echo", *ECHOES_EVERY_ROUND, more=[protection]), tmp_path, only=scenario) == []


def test_former_peer_that_is_not_counted_is_safe(tmp_path):
    keeps_peers = Mistake(
        "peers", "sorted(self.members - {self.me})", "sorted({*self.peers, *self.members} - {self.me})"
    )

    (failure,) = failures(keeps_peers, tmp_path, only="RemovedConfiguration")

    assert not failure.unsafe


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("name", "unsafe"),
    [("confirms its own reads while it removes itself", [True]), ("confirms a read with a single reply", [])],
)
def test_lesson_7_penalizes_only_the_stale_reads_that_lesson_5_has_not(name, unsafe, tmp_path):
    assert [failure.unsafe for failure in failures(named(name), tmp_path, LESSONS[-1:])] == unsafe


def test_crash_in_a_leaders_membership_code_is_no_absent_feature(tmp_path):
    typo = Mistake("typo", "self.members.symmetric_difference(new.members)", "self.members ^ new.members")

    assert "TypeError" in first_violation(typo.write(tmp_path), "ChangeEveryServer").what
