"""Random faults with a few fixed seeds. `raftlab simulate --core` runs many others.

RAFT_SEED=77 runs only that seed.
"""

import os
from collections import Counter

import pytest

from raft_zmq.core import quorum, witness
from raft_zmq.errors import InvariantError
from raftlab.simulation.core.command import simulate
from raftlab.simulation.core.faults import KINDS
from raftlab.simulation.core.options import Options
from raftlab.simulation.core.plan import CorePlan, draw
from raftlab.simulation.core.run import check_linearizable, run_plan
from raftlab.simulation.core.trace import as_text
from tests.support.sampling import sweep

SEEDS = range(1, 41)
GROUP = 5  # seeds in one test


def groups() -> list[list[int]]:
    """Return the seeds of each test."""
    chosen = os.environ.get("RAFT_SEED")
    seeds = [int(chosen)] if chosen else list(SEEDS)
    return [seeds[start : start + GROUP] for start in range(0, len(seeds), GROUP)]


@pytest.mark.parametrize("seeds", sweep(groups(), groups()[0]), ids=lambda seeds: f"{seeds[0]}-{seeds[-1]}")
def test_random_faults_keep_every_invariant(seeds):
    for seed in seeds:
        result, world = run_plan(draw(seed))
        if result.failure:
            events = "\n".join(as_text(world.trace[-40:]))
            pytest.fail(
                f"{events}\n{result.failure}\nreplay with: raftlab simulate --core --seeds 1 --first-seed {seed}"
            )


def test_vote_for_a_lost_disk_is_no_missed_election():
    """In this seed, a vote for n1 arrives after n1 has restarted with an empty disk."""
    assert not run_plan(draw(52309))[0].failure


@pytest.mark.parametrize(
    "seed",
    [
        pytest.param(817300007, id="only a server that starts late has the first entry"),
        pytest.param(817300611, id="a restored member has moved since its removal"),
        pytest.param(817300820, id="the newest copy is of a leader that removes itself"),
    ],
)
def test_simulator_demands_nothing_impossible(seed):
    assert not run_plan(draw(seed))[0].failure


def stale_votes_make_a_majority(state, votes):
    return quorum.agreed(state.membership, votes)


def stale_votes_never_count(state, votes):
    return quorum.agreed(state.membership, votes - witness._stale_voters(state).keys())


def stale_voters_need_only_their_own_entries(state):
    state.evidence.unanimous_term = state.current_term


@pytest.mark.slow
@pytest.mark.parametrize(
    ("replaced", "broken", "failure"),
    [
        ("elects", stale_votes_make_a_majority, "became leader"),
        ("elects", stale_votes_never_count, "TooSlowError: leader"),
        ("record_election", stale_voters_need_only_their_own_entries, "became leader"),
    ],
)
def test_restore_of_all_disks_finds_a_wrong_election(monkeypatch, replaced, broken, failure):
    monkeypatch.setattr(witness, replaced, broken)
    one_by_one = Options(clients=3, think_s=0.02, append_bytes_max=1, inflight_messages_max=1)
    plans = (CorePlan(seed, one_by_one, faults=(), chaos_s=1.0, restores_disks=True) for seed in SEEDS)
    plan = next(plan for plan in plans if failure in run_plan(plan)[0].failure)

    monkeypatch.undo()
    assert not run_plan(plan)[0].failure


def test_seeds_plan_every_kind_of_fault():
    planned = Counter(fault.kind for seed in range(1, 101) for fault in draw(seed).faults)
    assert planned.keys() == set(KINDS)


def test_undecided_history_does_not_pass():
    result, world = run_plan(draw(2))
    assert not result.failure
    with pytest.raises(InvariantError, match=r"undecided after \d+ steps"):
        check_linearizable(world, steps_max=1)


def test_batch_prints_counts_and_replay_command(capsys, monkeypatch):
    monkeypatch.setattr("raft_zmq.core.quorum.reached_by_majority", lambda membership, match: max(match.values()))
    with pytest.raises(SystemExit, match="1"):
        simulate(seeds=6, first_seed=1, jobs=1)
    printed = capsys.readouterr().out
    assert "core_step" in printed
    assert "replay with: raftlab simulate --core --seeds 1 --first-seed " in printed
