"""Random faults with a few fixed seeds. `make simulate` runs many others."""

import functools
import gc
import itertools
import os
import subprocess
import sys

import msgspec
import pytest
from click.testing import CliRunner

from raftlab.simulation import command
from raftlab.simulation.core.trace import as_text
from raftlab.simulation.nodes.node import SimulatedNode
from raftlab.simulation.nodes.promises.fairness import FairnessCell
from raftlab.simulation.nodes.run import NodesPlan, draw, run_plan, run_seed
from tests.raftlab.simulation.nodes.injected_bugs import BUGS
from tests.support.sampling import nightly, slow

REPLAY = """
from raftlab.simulation.nodes.run import draw, run_plan
from raftlab.simulation.core.trace import as_text
print(*as_text(run_plan(draw(2, "large"))[1]), sep="\\n")
"""
LIKELY_SEEDS = {
    "fencing_token_is_ignored": 2,
    "full_disk_stays_full": 2,
    "log_is_not_kept": 9,
}  # they only shorten the search, which continues with the other seeds
TELLING_BUGS = {  # in the storage, the node, transactions, locks and watches
    "directory_is_not_synced",
    "applying_never_yields",
    "transaction_is_lost",
    "snapshot_omits_locks",
    "watch_omits_deletes",
}


@pytest.mark.parametrize(
    "load", ["light", "store", slow("revisions"), slow("large"), nightly("heavy"), nightly("filling"), slow("minority")]
)
def test_cluster_survives_random_faults(load):
    plan = draw(int(os.environ.get("RAFT_SEED", 3)), load)
    quick_cell = FairnessCell("a small write", "a slow apply", "fast")  # test_fairness.py has the others
    result, trace = run_plan(msgspec.structs.replace(plan, cell=quick_cell))
    print(*as_text(trace[-80:]), sep="\n")
    assert result.failure == ""
    assert any(name.startswith("fault ") for name in result.counts)


def test_only_some_seeds_have_a_service():
    assert {draw(seed, "light").has_service for seed in range(20)} == {False, True}


def case(bug):
    """The first bug runs in `make test`, the telling ones for every commit, and the rest nightly."""
    if bug is BUGS[0]:
        return bug
    return slow(bug) if bug.name in TELLING_BUGS else nightly(bug)


@functools.cache
def failure_without_bug(encoded_plan):
    """Several bugs are found with the same plan."""
    return run_plan(msgspec.json.decode(encoded_plan, type=NodesPlan))[0].failure


@pytest.mark.parametrize("bug", [case(bug) for bug in BUGS], ids=lambda bug: bug.name)
def test_injected_bug_is_found(bug):
    seed, failure = bug.find(LIKELY_SEEDS.get(bug.name, 1))
    print(f"seed {seed}: {failure}")
    assert failure.startswith(("InvariantError", "TooSlowError")), "a check must find it, not a crash of the bug itself"
    assert failure_without_bug(msgspec.json.encode(bug.plan(seed))) == "", "the seed fails without the bug too"


@pytest.mark.nightly
def test_seed_replays_exactly_with_any_order_of_hashes():
    first, second = (
        subprocess.run(
            [sys.executable, "-c", REPLAY], env={**os.environ, "PYTHONHASHSEED": order}, capture_output=True, check=True
        ).stdout.splitlines()
        for order in ("1", "31337")
    )
    assert len(first) > 100
    assert first == second


def test_failed_seed_names_its_replay():
    bug = next(bug for bug in BUGS if bug.name == "log_is_not_synced")
    seed = next(seed for seed in itertools.count() if draw(seed).load == "light" and "blackout" in draw(seed).faults)
    with bug.injected():
        result = CliRunner().invoke(command.simulate, ["--seeds=1", f"--first-seed={seed}"])
    assert result.exit_code == 1
    assert f"Replay it with: raftlab simulate --seeds 1 --first-seed {seed}\n" in result.output


@pytest.mark.slow
def test_large_batch_fails_if_a_situation_never_occurs(monkeypatch):
    monkeypatch.setattr(command, "LARGE_BATCH", 1)
    seed = next(seed for seed in itertools.count() if (draw(seed).load, draw(seed).nodes) == ("light", 1))
    result = CliRunner().invoke(command.simulate, ["--seeds=1", f"--first-seed={seed}"])
    assert result.exit_code == 1
    assert "0 of 1 seeds failed" in result.output
    assert "Real nodes and clients ran" in result.output
    assert "a snapshot transfer interrupted by an election" in " ".join(result.output.split("Inconclusive")[1].split())


@pytest.mark.nightly
def test_memory_does_not_grow_with_the_number_of_seeds():
    def nodes():
        return sum(type(each) is SimulatedNode for each in gc.get_objects())

    gc.collect()
    before = nodes()
    run_seed(next(seed for seed in itertools.count() if (draw(seed).load, draw(seed).nodes) == ("light", 1)))
    assert nodes() == before


@pytest.mark.slow
def test_option_chooses_the_simulator_of_the_core():
    result = CliRunner().invoke(command.simulate, ["--core", "--seeds=2", "--jobs=1"])
    assert (result.exit_code, "core_step" in result.output) == (0, True)
