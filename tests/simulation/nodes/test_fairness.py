"""The promised cells of the fairness table, of which a seed checks only one. RAFT_SEED chooses another seed."""

import os

import pytest

from raftlab.node_simulator.promises.costly import CostlyCluster
from raftlab.node_simulator.promises.fairness import PROMISED_CELLS, Cell, check_cell


@pytest.mark.slow
@pytest.mark.parametrize("cell", PROMISED_CELLS, ids=str)
def test_client_is_served_within_its_bound(cell):
    with CostlyCluster(int(os.environ.get("RAFT_SEED", 1)), cell.is_built_in) as cluster:
        check_cell(cluster, cell)


@pytest.mark.parametrize(("seed", "load"), [(5, "a slow apply"), (72440, "an import")])
def test_bound_covers_the_first_burst_of_a_load(seed, load):
    cell = Cell("a transaction", load, "slow")
    with CostlyCluster(seed, cell.is_built_in) as cluster:
        check_cell(cluster, cell)
