"""Random faults with a few fixed seeds. `raftlab simulate --core` runs many others.

RAFT_SEED=77 runs only that seed.
"""

import os
from collections import Counter

import pytest

from raft_zmq.errors import InvariantError
from raftlab.simulator.command import simulate
from raftlab.simulator.faults import KINDS
from raftlab.simulator.plan import draw
from raftlab.simulator.run import check_linearizable, run_plan
from raftlab.simulator.trace import as_text
from tests.sampling import sweep

pytestmark = pytest.mark.engine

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
