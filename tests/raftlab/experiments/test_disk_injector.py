"""What an experiment says about the disks that it breaks."""

from collections import Counter

from raftlab.experiments.fault_injectors import DiskFaults
from raftlab.experiments.plan.experiment_format import Step
from raftlab.experiments.plan.targets import TargetedFault


class Nodes:
    """Nodes whose disks do what `losses` and `codes` say. Each call about a disk counts as a sync."""

    def __init__(self, losses=None, codes=None):
        self.losses, self.codes = losses or {}, codes or {}
        self.disks, self.syncs, self.restarted = {}, Counter(), []

    def ended(self):
        return self.codes

    def lose_power(self, names):
        return {name: self.losses.get(name, {}) for name in names}

    def restart(self, names):
        self.restarted += names

    def disk_problem(self, name):
        return ""

    def change_disk(self, name, delay_s, fails):
        self.disks[name] = delay_s, fails
        self.syncs[name] += 1
        return self.syncs[name]


def disk_faults(nodes):
    return DiskFaults(nodes, nodes.restart)


def fault(action, *nodes, **options):
    return TargetedFault(Step(action=action, **options), nodes)


def test_power_failure_names_what_each_node_lost():
    power = fault("power_failure", "n1", "n2", "n3")
    losses = {"n1": {"files": {"log": 3412, "meta": 5}, "synced_s": 7.0}, "n2": {"files": {"log": 1}}}
    assert disk_faults(Nodes(losses)).begin(power) == ""
    assert str(power.effect) == (
        "n1 lost 3412 unsynced bytes of `log` and data in 1 other file; n2 lost 1 unsynced byte of `log`; "
        "n3 lost nothing"
    )
    assert power.unsynced == {"n1": 7.0, "n2": 0.0}


def test_power_failure_that_only_kills_is_none():
    power = fault("power_failure", "n1", "n2")
    disk_faults(Nodes({"n1": {"problem": "this needs Linux"}})).begin(power)
    assert power.effect.state == "skipped"
    assert power.effect.what == "n1 was killed without losing unsynced data: this needs Linux"


def test_node_that_had_ended_is_named_unless_its_disk_failed():
    nodes = Nodes(codes={"n1": 1})
    disks = disk_faults(nodes)
    assert disks.begin(fault("power_failure", "n1")) == "n1 was not running: exit code 1"
    disks.begin(fault("failing_disk", "n1"))
    assert disks.begin(fault("power_failure", "n1")) == ""


def test_nodes_start_again_after_their_disks_have_failed():
    nodes = Nodes()
    disks, failing = disk_faults(nodes), fault("failing_disk", "n1", "n2", "n3")
    disks.begin(failing)
    nodes.codes = {"n1": 1, "n2": -9}  # the lab has killed n2, and starts it later
    assert disks.end(failing).what == "rejected 3 syncs on n1, n2 and n3"
    assert nodes.restarted == ["n1"]


def test_faults_of_one_disk_end_one_by_one():
    nodes = Nodes()
    disks = disk_faults(nodes)
    first, second = fault("slow_disk", "n1", latency="200ms"), fault("failing_disk", "n1")
    disks.begin(first)
    disks.begin(second)
    assert nodes.disks["n1"] == (0.2, True)
    disks.end(second)
    assert nodes.disks["n1"] == (0.2, False)
    disks.end(first)
    assert nodes.disks["n1"] == (0.0, False)
