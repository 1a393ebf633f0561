"""A leader whose peers have not become voters yet is a quorum by itself. No test here has a clock."""

import pytest

from raftlab.cli.experiment_selection import select
from raftlab.experiments.judging.expectations import Evidence
from raftlab.experiments.judging.judge import verdict
from raftlab.experiments.judging.majority import check_majority
from raftlab.experiments.judging.situations import Limits, Observations
from raftlab.experiments.plan.experiment_format import Expectations, Experiment, Step
from raftlab.experiments.plan.targets import Effect, TargetedFault, links
from raftlab.experiments.platform import Platform
from raftlab.experiments.run import run
from raftlab.servers.platforms.server_platform import ForeignServer
from raftlab.verdict.facts import Histories
from tests.raftlab.experiments.operations import NODES, get, put

STEP = Step(action="partition")


def isolation(at_s, **fields):
    return TargetedFault(STEP, ("n1",), links(STEP, ("n1",), NODES), at_s=at_s, acted_s=(at_s, at_s + 5), **fields)


def three_writes(at_s):
    return [put("n1", at_s + delay_s) for delay_s in (1, 2, 3)]


@pytest.mark.parametrize(
    ("operations", "faults", "formed_s", "status"),
    [
        (three_writes(10), [isolation(10)], None, "inconclusive"),
        (three_writes(10), [isolation(10)], 0.0, "failed"),  # `ready` has succeeded
        ([*three_writes(10), put("n2", 14)], [isolation(10)], None, "failed"),  # any two quorums intersect
        ([*three_writes(10), *three_writes(80)], [isolation(10), isolation(80)], 75.0, "failed"),
        (three_writes(10), [isolation(10), isolation(80)], 75.0, "passed"),
        (three_writes(10), [isolation(10), isolation(80, effect=Effect("skipped"))], 75.0, "inconclusive"),
    ],
)
def test_write_without_a_quorum_needs_proof_that_the_others_vote(operations, faults, formed_s, status):
    assert check_majority(operations, faults, NODES, formed_s).status == status


class Joining(Platform):
    """n1 is the leader. It needs the other nodes for a write from `voters_s` on."""

    limits = Limits(warm_up_s=60.0)
    formed_s = None

    def __init__(self, voters_s):
        self.voters_s, self.time_s, self.operations = voters_s, 0.0, []

    def wait_until(self, at_s):
        while self.time_s < at_s:
            is_blocked = self.active and self.time_s >= self.voters_s
            self.operations.append(put("n1", self.time_s, result="unknown" if is_blocked else "ok"))
            self.time_s += 0.25

    def begin(self, fault):
        self.faults.append(fault)
        self.active.append(fault)

    def end(self, fault):
        self.active.remove(fault)
        fault.acted_s, fault.end_s = (fault.at_s, self.time_s), self.time_s

    def now_s(self):
        return self.time_s

    def node_ids(self):
        return [*NODES]

    def leader(self):
        return "n1"

    def seen(self):
        return Observations(self.operations, None)

    def all_operations(self):
        return self.operations

    def probe(self, _):
        pass

    def wait_until_healthy(self, _):
        return True

    def start_clients(self):
        pass

    def stop_clients(self):
        self.operations.append(get("n1", self.time_s))

    def evidence(self):
        histories = Histories(self.operations)
        return Evidence(histories=histories, recovery=("passed", ""), nodes=NODES, formed_s=self.formed_s)


@pytest.mark.parametrize(("voters_s", "result", "faults"), [(0, "passed", 1), (15, "passed", 2), (9999, "failed", 2)])
def test_fault_is_repeated_once_the_cluster_has_had_time_to_form(tmp_path, voters_s, result, faults):
    step = Step(action="kill", target="majority", at="1s", duration="4s")
    expect = Expectations(write_gap_above="3s")
    platform = Joining(voters_s)
    results = run(Experiment(name="mine", lesson="-", steps=(step,), expect=expect), platform, 1, tmp_path, print)
    assert (verdict(results), len(platform.faults)) == (result, faults)


@pytest.mark.parametrize(("asynchronous", "is_run"), [("false", True), ("true", False)])
def test_asynchronous_server_is_not_expected_to_wait_for_a_quorum(tmp_path, asynchronous, is_run):
    (file := tmp_path / "server.yaml").write_text(f"node: env {{peers}}\nclient: env\nasynchronous: {asynchronous}\n")
    chosen = select("all", "local", ForeignServer(server=file)).chosen
    assert any(experiment.expect.write_gap_above for experiment in chosen.values()) == is_run
