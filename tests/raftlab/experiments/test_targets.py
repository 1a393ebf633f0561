"""What a step can cause depends on how many nodes it leaves."""

from random import Random

import pytest

from raftlab.experiments.judging.situations import Observations, proof
from raftlab.experiments.plan.experiment_format import Step
from raftlab.experiments.plan.targets import choose
from tests.raftlab.experiments.operations import put


def at_the_leader(action, size):
    nodes = [f"n{number}" for number in range(1, size + 1)]
    return choose(Step(action=action, target="leader"), nodes, "n1", [], 10.0, Random(1))


@pytest.mark.parametrize("action", ["kill", "partition"])
def test_failover_needs_more_than_half_of_the_nodes(action):
    assert [at_the_leader(action, size).can_cause_failover for size in (1, 2, 3, 4)] == [False, False, True, True]


def test_leader_of_two_nodes_can_transfer_its_leadership():
    assert at_the_leader("transfer_leadership", 2).can_cause_failover


def test_isolated_leader_of_two_nodes_has_no_quorum():
    isolation = at_the_leader("partition", 2)
    isolation.end_s = 20.0

    assert proof("write_without_quorum", Observations([put("n1", 11)], None), [isolation])
