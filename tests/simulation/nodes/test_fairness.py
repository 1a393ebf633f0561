"""The whole fairness table, of which a seed checks only one cell. RAFT_SEED chooses another seed."""

import os

import pytest

from raftlab.node_simulator.promises.costly import CostlyCluster
from raftlab.node_simulator.promises.fairness import PROMISED_CELLS, TABLE, Cell, check_cell
from raftlab.simulator.simulation import TooSlowError

pytestmark = pytest.mark.slow


def check(cell, is_built_in):
    with CostlyCluster(int(os.environ.get("RAFT_SEED", 1)), is_built_in) as cluster:
        check_cell(cluster, cell)


@pytest.mark.parametrize("cell", PROMISED_CELLS, ids=str)
def test_client_is_served_within_its_bound(cell):
    check(cell, cell.is_built_in)


@pytest.mark.xfail(raises=TooSlowError, strict=True, reason="connections share the calls of `apply`, not their time")
@pytest.mark.parametrize("cell", [cell for cell in TABLE if not cell.is_promised], ids=str)
def test_cheap_writes_get_as_much_time_as_costly_ones(cell):
    check(cell, cell.is_built_in)


@pytest.mark.xfail(raises=TooSlowError, strict=True, reason="a round trip takes 100 writes of an unknown cost")
def test_idle_leader_does_not_limit_the_writes_of_a_custom_state_machine():
    check(Cell("concurrent writes", "no load", "slow"), is_built_in=False)
