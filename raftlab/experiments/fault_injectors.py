"""Black-box faults that work on any server: process and disk faults."""

import signal
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import ClassVar, Literal, assert_never, cast, get_args

import msgspec

from raftlab.clusters.linux.disk_faults import UnsyncedLoss
from raftlab.clusters.processes import ProcessControl
from raftlab.experiments.plan.experiment_format import Experiment, seconds
from raftlab.experiments.plan.targets import Effect, TargetedFault, power_lost
from raftlab.verdict.words import counted, listed

_DID = {"slow_disk": "delayed", "failing_disk": "rejected"}

# A platform passes an injector only the actions that it declares, so the casts to these types are safe.
ProcessAction = Literal["kill", "pause", "restart", "lose_disk"]
DiskAction = Literal["power_failure", "slow_disk", "failing_disk"]
Restart = Callable[[Sequence[str]], object]  # restarts nodes that have exited


class ProcessFaults:
    """Terminates or suspends all of a node's processes, using clusters/processes.py."""

    actions: ClassVar[frozenset[str]] = frozenset(get_args(ProcessAction))

    def __init__(self, processes: ProcessControl, restart: Restart) -> None:
        self._processes = processes
        self._restart = restart

    def begin(self, fault: TargetedFault) -> str:
        stopped = _stopped(self._processes, fault.nodes)
        match action := cast(ProcessAction, fault.step.action):
            case "pause":
                self._processes.signal(fault.nodes, "SIGSTOP")
            case "kill" | "restart" | "lose_disk":
                self._processes.end(fault.nodes, clean=action == "restart", delete_data=fault.step.kind.wipes)
            case _:
                assert_never(action)
        return stopped

    def end(self, fault: TargetedFault) -> Effect:
        match action := cast(ProcessAction, fault.step.action):
            case "pause":
                self._processes.signal(fault.nodes, "SIGCONT")
            case "kill" | "restart" | "lose_disk":
                self._restart(fault.nodes)
            case _:
                assert_never(action)
        return Effect()


def _stopped(processes: ProcessControl, names: Collection[str]) -> str:
    """Describe the nodes that exited on their own; "" if all are running."""
    return "; ".join(
        f"{name} was not running: exit code {code}" for name, code in processes.ended().items() if name in names
    )


class DiskFaults:
    """Injects disk faults into nodes whose syncs the lab intercepts (clusters/linux/disk_faults.py)."""

    actions: ClassVar[frozenset[str]] = frozenset(get_args(DiskAction))

    def __init__(self, processes: ProcessControl, restart: Restart) -> None:
        self._processes = processes
        self._restart = restart
        self._active: list[TargetedFault] = []
        self._syncs: dict[int, int] = {}  # sync count at the start of each fault

    def begin(self, fault: TargetedFault) -> str:
        match action := cast(DiskAction, fault.step.action):
            case "power_failure":
                return self._lose_power(fault)
            case "slow_disk" | "failing_disk":
                self._active.append(fault)
                self._syncs[id(fault)] = self._change(fault.nodes)
                return next(filter(None, map(self._processes.disk_problem, fault.nodes)), "")
            case _:
                assert_never(action)

    def _lose_power(self, fault: TargetedFault) -> str:
        stopped = _stopped(self._processes, set(fault.nodes) - self._nodes("failing_disk"))
        losses = msgspec.convert(self._processes.lose_power(fault.nodes), dict[str, UnsyncedLoss])
        fault.unsynced = {name: loss.synced_s for name, loss in losses.items() if loss.files}
        fault.synced_s = {name: loss.synced_s for name, loss in losses.items()}
        fault.effect += effect_of(losses)
        return stopped

    def end(self, fault: TargetedFault) -> Effect:
        """Clear the disk fault, and restart any nodes that have exited."""
        if fault.step.kind.loses_unsynced:
            self._restart(fault.nodes)
            return Effect()
        self._active.remove(fault)
        count = self._change(fault.nodes) - self._syncs.pop(id(fault))
        did = f"{_DID[fault.step.action]} {counted(count, 'sync')} on {listed(fault.nodes)}"
        if fault.step.kind.may_crash:
            ended = {name: code for name, code in self._processes.ended().items() if name in fault.nodes}
            by_itself = [name for name, code in ended.items() if code != -signal.SIGKILL]
            self._restart(by_itself)
        return Effect("installed" if count else "skipped", did)

    def _nodes(self, action: str) -> set[str]:
        """The nodes that currently have this fault."""
        return {name for fault in self._active if fault.step.action == action for name in fault.nodes}

    def _change(self, names: Sequence[str]) -> int:
        """Apply all active faults. Returns the total number of syncs on these nodes so far."""
        delays_s = {
            name: seconds(fault.step.latency)
            for fault in self._active
            if fault.step.action == "slow_disk"
            for name in fault.nodes
        }
        failing = self._nodes("failing_disk")
        return sum(self._processes.change_disk(name, delays_s.get(name, 0.0), name in failing) for name in names)


def breaks_disks(experiment: Experiment) -> bool:
    """Whether the lab must intercept the nodes' syncs. This adds overhead, so it is done only when needed."""
    return any(step.action in DiskFaults.actions for step in experiment.steps)


def effect_of(losses: Mapping[str, UnsyncedLoss]) -> Effect:
    """Describe what the nodes lost in the power failure."""
    if killed := {name: loss.problem for name, loss in losses.items() if loss.problem}:
        were = "was" if len(killed) == 1 else "were"
        reason = next(iter(killed.values()))
        return Effect("skipped", f"{listed(killed)} {were} killed without losing unsynced data: {reason}")
    return power_lost(losses, {name: _in_words(loss.files) for name, loss in losses.items() if loss.files})


def _in_words(lost: Mapping[str, int]) -> str:
    """Describe the file that lost the most bytes, and count the other affected files."""
    file, count = max(lost.items(), key=lambda item: item[1])
    others = f" and data in {counted(len(lost) - 1, 'other file')}" if len(lost) > 1 else ""
    return f"{counted(count, 'unsynced byte')} of `{file}`{others}"
