"""Random faults: how they are drawn, fitted to a platform, and judged."""

from itertools import combinations
from unittest import mock

import pytest
from msgspec.structs import replace

from raft_zmq.errors import SettingsError
from raftlab.cli.experiment_selection import select
from raftlab.experiments.judging.judge import without_effect
from raftlab.experiments.our_nodes.raft_nodes import NodeFaults
from raftlab.experiments.our_nodes.simulator import Simulator
from raftlab.experiments.plan import catalog
from raftlab.experiments.plan.experiment_format import Step, seconds
from raftlab.experiments.plan.random_steps import drawn
from raftlab.experiments.plan.targets import Effect, TargetedFault
from raftlab.experiments.run import run
from raftlab.servers.platforms.server_platform import ForeignServer

ALL = {name: catalog.read(catalog.find(name)) for name in catalog.names()}
OVERLAPPING = ALL["overlapping-faults"]


def overlapping_streams(steps):
    return {
        tuple(sorted([first.kind.stream, second.kind.stream]))
        for first, second in combinations(steps, 2)
        if seconds(second.at) < seconds(first.at) + seconds(first.duration)
    }


def server(folder, more=""):
    file = folder / "server.yaml"
    file.write_text(f"node: cat {{i}} {{peers}}\nclient: cat\n{more}\n")
    return ForeignServer(server=file)


@pytest.mark.parametrize("seed", range(3))
def test_streams_overlap_each_other_but_not_themselves(seed):
    steps = catalog.random_experiment(list(ALL.values()), 600, seed, 0).steps
    assert overlapping_streams(steps) == {("disk", "network"), ("disk", "process"), ("network", "process")}


def test_platform_without_overlap_gets_one_fault_at_a_time():
    steps = catalog.random_experiment(list(ALL.values()), 600, 1, 0, overlap=False).steps
    assert not overlapping_streams(steps)


def test_single_stream_keeps_its_target_and_situation():
    steps = catalog.random_experiment([ALL["leader-killed"]], 60, 1, 0).steps
    assert {(step.target, step.until) for step in steps} == {("leader", "failover")}


@pytest.mark.slow
def test_every_seed_draws_every_built_in_step():
    expected = {replace(step, at="0s") for step in OVERLAPPING.steps}
    for seed in range(200):
        assert {replace(step, at="0s") for step in drawn(OVERLAPPING, seed).steps} == expected


def test_stream_depends_on_the_seed_and_not_on_other_streams():
    def without_disks(experiment):
        return replace(experiment, steps=tuple(step for step in experiment.steps if step.kind.stream != "disk"))

    assert drawn(without_disks(OVERLAPPING), 1) == without_disks(drawn(OVERLAPPING, 1))
    assert drawn(OVERLAPPING, 1) != drawn(OVERLAPPING, 2)


def test_step_starts_on_time_while_all_nodes_are_down(tmp_path):
    pool = (Step(action="kill", target="all", duration="9s"), Step(action="partition", duration="100ms"))
    platform = Simulator()

    run(replace(OVERLAPPING, steps=pool, duration="9s", reach=()), platform, 1, tmp_path, print)

    assert len(platform.faults) > 2
    assert all(fault.nodes and fault.late_s < 0.001 for fault in platform.faults)


def test_short_duration_in_a_file_omits_no_step():
    steps = drawn(replace(OVERLAPPING, duration="0s"), 1).steps
    assert len(steps) == len(OVERLAPPING.steps)


def test_longer_search_keeps_the_conditions_for_a_pass():
    longer = catalog.random_experiment([OVERLAPPING], 600, 1, 0)

    assert seconds(longer.steps[-1].at) > 500
    assert (longer.reach, longer.workload) == (OVERLAPPING.reach, OVERLAPPING.workload)


def test_overlapping_steps_cannot_expect_a_failover_time():
    with pytest.raises(ValueError, match="Remove new_leader_within"):
        replace(OVERLAPPING, expect=ALL["leader-killed"].expect)


def test_permanent_step_cannot_be_drawn():
    with pytest.raises(ValueError, match="lose_disk cannot be repeated"):
        replace(ALL["lost-disk"], duration="10s")


def test_all_overlaps_faults_early(tmp_path):
    assert "overlapping-faults" in list(select("all", "local", server(tmp_path)).chosen)[:4]


def test_unsupported_random_steps_are_left_out_and_named(tmp_path):
    selection = select("overlapping-faults", "local", server(tmp_path, "nodes: 1"))

    assert "network" not in {step.kind.stream for step in selection.chosen["overlapping-faults"].steps}
    assert "partition in overlapping-faults: A single node sends no messages." in selection.left_out


@pytest.mark.parametrize(("nodes", "shapes"), [(0, {"bridge"}), (2, set()), (3, {"bridge"}), (4, {"bridge", "ring"})])
def test_mix_has_only_topologies_that_cut_a_link(nodes, shapes):
    mixed = [ALL[name] for name in ("leader-killed", "ring-partition", "bridge-partition")]

    steps = catalog.random_experiment(mixed, 60, 1, nodes).steps

    assert {step.target for step in steps if step.action == "partition"} == shapes


def test_ring_is_not_tested_on_a_server_with_three_nodes(tmp_path):
    selection = select("all", "local", server(tmp_path, "nodes: 3"))

    assert selection.impossible["ring-partition"] == "A ring of 3 nodes cuts no link. Use more nodes."
    assert "bridge-partition" in selection.chosen
    assert "ring-partition" in select("ring-partition", "local", server(tmp_path)).chosen


def test_ring_may_include_a_node_that_the_experiment_adds(tmp_path):
    file = tmp_path / "grown.yaml"
    steps = "[{action: add_member}, {action: partition, target: ring}]"
    file.write_text(f"name: grown\nlesson: It grows.\nnodes: 3\nsteps: {steps}\nexpect: {{lost_writes: 0}}\n")

    (experiment,) = select(str(file), "simulator", Simulator()).chosen.values()

    assert (experiment.nodes, experiment.steps[-1].target) == (3, "ring")


def test_in_memory_server_is_spared(tmp_path):
    with pytest.raises(SettingsError, match="keeps nothing on disk"):
        select("overlapping-faults", "local", server(tmp_path, "in_memory: true"))


@pytest.mark.parametrize("name", ["rolling-restart", "leaders-killed-in-a-row", "majority-down", "snapshot-catch-up"])
def test_majority_restarts_only_if_the_server_promises_durability(name, tmp_path):
    assert name in select("all", "local", server(tmp_path)).chosen
    assert "keeps nothing on disk" in select("all", "local", server(tmp_path, "in_memory: true")).impossible[name]


@pytest.mark.parametrize("repeats", [False, True])
def test_in_memory_server_loses_one_node_only_once(repeats, tmp_path):
    chosen = select("all", "local", server(tmp_path, "in_memory: true"), repeats=repeats).chosen
    assert ("leader-killed" in chosen, "leader-isolated" in chosen) == (not repeats, True)


def fault(action, at_s, state="installed"):
    step = Step(action=action, target="random_node")
    return TargetedFault(step, ("n1",), at_s=at_s, end_s=at_s + 2, effect=Effect(state, "nothing"))


@pytest.mark.parametrize(
    ("faults", "missed"),
    [
        ([fault("drop", 0, "skipped"), fault("kill", 0), fault("delay", 5)], []),
        ([fault("drop", 0, "skipped"), fault("kill", 0)], ["drop: nothing"]),
        ([fault("drop", 0, "skipped"), fault("delay", 5)], ["drop: nothing"]),
        ([fault("drop", 0, "skipped"), fault("delay", 0)], ["drop: nothing"]),
        ([fault("power_failure", 0, "skipped"), fault("delay", 0), fault("kill", 5)], ["power_failure: nothing"]),
    ],
)
def test_only_a_masked_fault_may_have_no_effect(faults, missed):
    assert without_effect(faults) == missed


def test_stopped_node_is_not_asked_to_drop_messages():
    control = mock.Mock(**{"fault.return_value": ""})
    injector = NodeFaults(control, add_node=None, stopped=lambda: {"n1"})

    assert injector.begin(TargetedFault(Step(action="drop"), ("n1",))) == "another step had stopped n1"
    assert injector.begin(TargetedFault(Step(action="drop"), ("n1", "n2"))) == ""
    assert [call.args for call in control.fault.call_args_list] == [("n2", "drop")]
