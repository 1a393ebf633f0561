"""A second vote in a term costs a point, but it is unsafe only if the first one can still elect a leader."""

from functools import partial

import pytest
from click.testing import CliRunner

from raftlab.cli import raftlab
from raftlab.learning.lessons.explain import error_in
from raftlab.learning.lessons.grade import LESSONS, examine, run_all
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.runtime.kinds import as_program
from raftlab.learning.runtime.load import load
from tests.raftlab.learning.planting import safety_in_this_process
from tests.raftlab.learning.rafts import generated_designs
from tests.raftlab.learning.rafts.mistakes import Mistake, named
from tests.support.sampling import sweep

ON_REQUEST = "        up_to_date = "
ON_HEARTBEAT = "        self.become_follower()\n        self.restart_election_timer()\n"
GIVES_UP = 'self.role, self.voted_for = "follower", None'
UNLESS_LEADER = 'self.voted_for == self.me and self.role != "leader"'
WITHOUT_NO_OP = ('self.append_as_leader(b"")', "self.send_to_all()")  # a saved no-op makes every rival's log stale


def on_request(condition, statement, *more):
    edit = f"        if request.term == self.current_term and {condition}:\n            {statement}\n{ON_REQUEST}"
    return Mistake(condition, ON_REQUEST, edit, more=more)


SAFE = {
    "yields to a rival": on_request('self.role == "candidate"', GIVES_UP),
    "yields and saves on its next tick": Mistake(
        "",
        "        grants = ",
        f'        if request.term == self.current_term and self.role == "candidate":\n            {GIVES_UP}\n'
        "        grants = ",
        original=generated_designs.source({"HAS_OUTBOX": True, "COUNTS_TICKS": True}),
    ),
    "yields unless its no-op shows that it has led": on_request(UNLESS_LEADER, GIVES_UP),
    "frees its own vote for the winner": named("forgets that it voted for itself when it steps down"),
    "gives up after a majority of rejections": named("clears its vote when a majority rejects it"),
    "frees any vote for a loser": Mistake(
        "", ON_HEARTBEAT, f"{ON_HEARTBEAT}        self.voted_for = leader if self.voted_for == leader else None\n"
    ),
}
UNSAFE = {  # each with its problem
    "remains a candidate": (on_request(UNLESS_LEADER, "self.voted_for = None"), "counts its own vote"),
    "counts late votes as a follower": (
        on_request('self.role == "candidate"', GIVES_UP, ('== "candidate" and reply', '!= "leader" and reply')),
        "counts its own vote",
    ),
    "yields to every rival": (on_request('self.votes and self.role != "leader"', GIVES_UP), "for both n2 and n3"),
    "cannot tell that it has led before a crash": (
        on_request(UNLESS_LEADER, GIVES_UP, WITHOUT_NO_OP),
        "votes again after a restart",
    ),
    "gives up again at each further rejection": (
        Mistake(
            "",
            "            self.count_votes()\n\n",
            "            self.count_votes()\n"
            '        elif self.votes and self.role != "leader" and not reply.vote_granted:\n'
            "            self.rejections = {*getattr(self, 'rejections', ()), voter}\n"
            f"            if self.is_majority(self.rejections):\n                {GIVES_UP}\n\n",
        ),
        "for both n4 and n5",
    ),
}


@pytest.mark.parametrize("name", SAFE)
def test_vote_that_nobody_can_count_is_free(name, tmp_path):
    """`examine` would run the scenario again with tracing, which takes most of its time and only finds the line."""
    file = SAFE[name].write(tmp_path)
    (scenario,) = LESSONS[0].scenarios(only="OneVote")

    error = error_in(scenario, Lab(as_program(load(file)), 1, scenario))

    assert not error.unsafe
    assert "is safe" in str(error)


@pytest.mark.parametrize("name", UNSAFE)
def test_second_vote_that_can_elect_two_leaders_is_unsafe(name, tmp_path):
    design, problem = UNSAFE[name]

    (result,) = run_all(partial(examine, load(design.write(tmp_path))), LESSONS, "OneVote")

    assert result.failure.unsafe
    assert problem in result.failure.problem


@pytest.mark.slow
@pytest.mark.parametrize("name", sweep(SAFE, "yields to a rival"))
def test_no_cluster_accuses_a_safe_second_vote(name, tmp_path):
    tests = safety_in_this_process(SAFE[name].write(tmp_path))

    assert tests.violations == []
    assert tests.not_tested[0].startswith("The rest of the simulated OneVote.")


@pytest.mark.slow
def test_split_votes_do_not_accuse_a_candidate_that_yields(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    file = SAFE["yields to a rival"].write(tmp_path)

    done = CliRunner().invoke(raftlab, ["experiment", "run", "split-votes", "--raft", str(file)])

    assert done.exit_code == 0, done.output
