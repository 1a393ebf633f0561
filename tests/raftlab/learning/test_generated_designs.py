"""The manual is the specification: no check accuses a design that it allows."""

from functools import partial
from types import SimpleNamespace

import pytest

from raft_zmq.events import BecamePreCandidate
from raftlab.learning import Entry
from raftlab.learning.lessons.explain import attempt
from raftlab.learning.lessons.features import MEMBERSHIP
from raftlab.learning.lessons.grade import LESSONS, SEEDS, examine, run_all
from raftlab.learning.lessons.lab import Lab, LessonScenario
from raftlab.learning.lessons.random_run import RandomRun
from raftlab.learning.runtime.kinds import as_program
from raftlab.learning.runtime.load import load
from raftlab.learning.runtime.observer import StateObserver
from raftlab.learning.safety.run import run_tests
from tests import ROOT
from tests.raftlab.learning.accusations import lost_points
from tests.raftlab.learning.planting import safety_in_this_process
from tests.raftlab.learning.rafts import RAFTS
from tests.raftlab.learning.rafts.generated_designs import CHOICES, IN_THE_MANUAL, name_of, pairwise_designs, write
from tests.raftlab.learning.rafts.mistakes import named
from tests.support.sampling import sweep

DESIGNS = pairwise_designs()
OPTIONAL_LESSONS = {5: "HAS_READS", 6: "HAS_SNAPSHOTS", 7: "CHANGES_MEMBERS"}
WITH_ALL_LESSONS = [design for design in DESIGNS if all(design[choice] for choice in OPTIONAL_LESSONS.values())]
GO_PIPELINE = RAFTS / "legal_designs" / "pipeline_raft.go"


def test_each_choice_of_the_manual_is_generated():
    manual = " ".join((ROOT / "docs" / "learn" / "write-your-own.md").read_text(encoding="utf-8").split())

    assert [words for words in IN_THE_MANUAL.values() if words not in manual] == []
    assert IN_THE_MANUAL.keys() <= CHOICES.keys()


@pytest.mark.slow
@pytest.mark.parametrize("design", sweep(DESIGNS, WITH_ALL_LESSONS[-1]), ids=name_of)
def test_correct_design_is_not_accused(design, tmp_path):
    """The designs share the seeds of the random runs, because those take most of the time."""
    file = write(design, tmp_path)
    lessons = [lesson for lesson in LESSONS if design.get(OPTIONAL_LESSONS.get(lesson.number), True)]

    assert lost_points(file, lessons, seed=1 + DESIGNS.index(design) % SEEDS) == []


@pytest.mark.parametrize("role", ["as a follower", "as a candidate"])
@pytest.mark.parametrize("reply", CHOICES["PRE_VOTE_REPLY"])
def test_pre_vote_in_term_0_is_no_vote(role, reply, tmp_path):
    file = write({"PRE_VOTE": role, "PRE_VOTE_REPLY": reply}, tmp_path)

    for name in ("CountVotes", "InitialElection", "SaveAsLeader"):
        (result,) = run_all(partial(examine, load(file)), LESSONS, name)
        assert (result.failure, result.not_applicable) == (None, "")


@pytest.mark.parametrize(
    ("design", "names"),
    [
        ({"HAS_OUTBOX": True, "NO_OP": True}, {"SaveAsLeader", "StepDown"}),
        ({"VOTES_FOR_LEADER": True}, {"OneVote"}),
        ({"TRAILING_ENTRIES": 3}, {"Compact", "Install"}),
        ({"COMPACTED_PREVIOUS": "is rejected"}, {"RequestBeforeTheLog"}),
    ],
)
def test_choice_of_a_real_library_passes_the_scripts_that_it_affects(design, names, tmp_path):
    file = write({**design, "HAS_SNAPSHOTS": True}, tmp_path)
    snapshots = LESSONS[5]

    for name in names:
        assert safety_in_this_process(file, name).passed == [name]
    assert not attempt(load(file), snapshots.number, snapshots.probe()).failure


def test_literal_formula_for_the_commit_index_costs_its_point_but_is_safe(tmp_path):
    file = named("lowers the commit index on a short request").write(tmp_path)

    (result,) = run_all(partial(examine, load(file)), LESSONS, "FollowerCommits")

    assert result.failure.verdict == ""


def test_candidate_that_asks_for_pre_votes_logs_no_election():
    """The checker of real nodes reads `became_candidate` as a vote for itself."""
    raft = SimpleNamespace(role="follower", current_term=1, voted_for="n2", log=[Entry(0, 0)], commit_index=0)
    observer = StateObserver("n1", raft)

    raft.role = "candidate"
    observer.pre_vote_requested()

    assert [type(event) for event in observer.changes()] == [BecamePreCandidate]


def test_follower_may_acknowledge_a_tick_later_before_a_snapshot(tmp_path):
    file = write({"FOLLOWER_SAVES": "on its tick", "HAS_SNAPSHOTS": True}, tmp_path)

    (result,) = run_all(partial(examine, load(file)), LESSONS, "Install")

    assert (result.failure, result.not_applicable) == (None, "")


def test_node_saves_the_term_before_its_own_reply_to_a_snapshot(tmp_path):
    design = {"FOLLOWER_SAVES": "on its tick", "SAVES_LEADERS_TERM": "before it replies", "HAS_SNAPSHOTS": True}
    file = write({**design, "BATCH": 1000}, tmp_path)

    (result,) = run_all(partial(examine, load(file)), LESSONS, "SnapshotInstall")

    assert (result.failure, result.not_applicable) == (None, "")


def test_removed_leader_may_save_commit_and_step_down_in_one_call(tmp_path):
    on_its_heartbeat = dict.fromkeys(("LEADER_SAVES", "COMMITS"), "on its heartbeat")
    file = write({**on_its_heartbeat, "NO_OP": True, "HEARTBEAT_S": 0.05, "CHANGES_MEMBERS": True}, tmp_path)

    (result,) = run_all(partial(examine, load(file)), LESSONS, "ChangeEveryServer")

    assert (result.failure, result.not_applicable) == (None, "")


@pytest.mark.go
@pytest.mark.nightly
def test_go_leader_that_saves_only_when_it_needs_its_copy_is_not_accused():
    tests = run_tests(GO_PIPELINE)

    assert tests.violations == []
    assert "The rest of the simulated" not in "".join(tests.not_tested)


def test_leader_that_counts_its_copy_before_saving_it_is_unsafe_in_the_lessons(tmp_path):
    raft = load(named("counts its copy before it saves on its heartbeat").write(tmp_path))

    (result,) = run_all(partial(examine, raft), LESSONS, "SaveAsLeader")

    assert result.failure.unsafe


def test_recovery_connects_a_member_whose_addition_the_leader_has_not_saved(tmp_path):
    file = write({"LEADER_SAVES": "when it needs its copy", "CHANGES_MEMBERS": True}, tmp_path)
    lab = Lab(as_program(load(file)), MEMBERSHIP, LessonScenario("Recovery", "", "", run=None))
    run = RandomRun(lab, 1)
    run.cluster.some(60, 1)  # more than n2 can copy before the recovery disconnects the servers that are not members

    run.propose_change(["n1", run.cluster.add_server()])

    assert run.recover() == ["n1", "n2"]
