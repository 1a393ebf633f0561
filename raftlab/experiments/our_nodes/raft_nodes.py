"""Code shared by the platforms that run this project's nodes, with the built-in Raft or a student's.

The nodes apply network and disk faults themselves, and clear each one when its duration expires, so faults end even if
this process is killed.
"""

from abc import abstractmethod
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, ClassVar, Literal, assert_never, cast

from msgspec.structs import replace

from raft_zmq.events import (
    AT_ONCE_S,
    DISK_FAULTS,
    NETWORK_FAULTS,
    BecameLeader,
    FaultCleared,
    NodeStarted,
    SnapshotInstalled,
)
from raft_zmq.waiting import wait
from raft_zmq.wire.client_messages import PROCESS_FAULTS, NodeStatus
from raftlab.clusters.connection import RemoteProcess
from raftlab.experiments import run_folder
from raftlab.experiments.judging.expectations import Evidence
from raftlab.experiments.judging.situations import Election, Install, Limits, Observations
from raftlab.experiments.plan.experiment_format import Experiment, seconds
from raftlab.experiments.plan.targets import Effect, TargetedFault, power_lost
from raftlab.experiments.platform import LivePlatform
from raftlab.experiments.steps import LINGER_S
from raftlab.verdict.command import check_folder
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.times import unix_s
from raftlab.verdict.verdict import missing_evidence
from raftlab.verdict.words import counted, listed

if TYPE_CHECKING:
    from raftlab.experiments.control import Control

CONTROL = "raftlab.experiments.control"
_RESULTS = {"statuses": dict[str, NodeStatus], "now_s": float}  # all other calls return an error message

REQUESTS = ("transfer_leadership", "snapshot", "add_member", "remove_member")
LIMITS = Limits(warm_up_writes=20, hold_s=30.0, backlog_writes=1000)
RENEWABLE = (*NETWORK_FAULTS, *DISK_FAULTS)  # a second request changes when such a fault expires
CHANGE_S = 30.0  # timeout for a membership change
LOGGED_S = 1.0  # time allowed for a node to log the end of a fault


def connect(command: Sequence[str], config: str) -> Control:
    """Start the control process, and return a stub for its Control. `config` is the contents of a client.yaml."""
    return cast("Control", RemoteProcess(command, config, _RESULTS, str | None))


class NodeFaults:
    """Actions that the nodes carry out themselves, at an admin's request."""

    actions: ClassVar[frozenset[str]] = frozenset((*NETWORK_FAULTS, *DISK_FAULTS, *PROCESS_FAULTS, *REQUESTS))

    def __init__(self, control: Control, add_node: Callable[[str], str], stopped: Callable[[], set[str]] = set) -> None:
        # `stopped` returns the nodes that the lab has stopped from outside, which cannot receive a request.
        self._control = control
        self._add_node = add_node
        self._stopped = stopped
        self._active: list[TargetedFault] = []

    def begin(self, fault: TargetedFault) -> str:
        """Send the request to all nodes."""
        self._active.append(fault)
        step = fault.step
        held_s = LIMITS.timeout_s(step.until) + 2 * LINGER_S if step.until and step.action in RENEWABLE else 0.0
        return self._request(fault, seconds(step.duration) + held_s)

    def _request(self, fault: TargetedFault, duration_s: float) -> str:
        step = fault.step
        control = self._control
        match step.action:
            case "partition":
                troubles = self._cut(fault, duration_s)
            case "transfer_leadership":
                troubles = [control.transfer(seconds(step.duration))]
            case "snapshot":
                troubles = [control.snapshot(node_id) for node_id in fault.nodes]
            case "add_member":
                troubles = [self._add_node(node_id) for node_id in fault.nodes]
            case "remove_member":
                troubles = [control.remove_members(fault.nodes, CHANGE_S)]
            case (
                "drop"
                | "delay"
                | "duplicate"
                | "drop_vote_requests"
                | "slow_disk"
                | "full_disk"
                | "kill"
                | "pause"
                | "restart"
                | "lose_disk"
                | "power_failure"
            ):
                troubles = self._inject(fault, duration_s)
            case "failing_disk" | "clock_skew" | "delete_pod":
                raise AssertionError(f"a node cannot inject {step.action} itself")
            case _:
                assert_never(step.action)
        return "; ".join(filter(None, troubles))

    def _inject(self, fault: TargetedFault, duration_s: float) -> list[str]:
        """Send the fault to those of its nodes that are running. Returns their error messages."""
        running = [node_id for node_id in fault.nodes if node_id not in self._stopped()]
        if not running:
            return [f"another step had stopped {listed(fault.nodes)}"]

        step = fault.step
        options: Any = {"share": step.share, "seconds": seconds(step.latency), "duration_s": duration_s}
        return [self._control.fault(node_id, step.action, **options) for node_id in running]

    def end(self, fault: TargetedFault) -> Effect:
        """End the fault, and tell the nodes to clear it if it was held until a situation occurred.

        Other faults need no request: the nodes have confirmed them, and clear them on their own.
        """
        self._active.remove(fault)
        if not fault.step.until or fault.step.action not in RENEWABLE:
            return Effect()

        healed = fault.links.difference(*(other.links for other in self._active))
        problem = self._request(replace(fault, links=healed), AT_ONCE_S)
        return Effect("unknown", f"it could not be cleared: {problem}") if problem else Effect()

    def _cut(self, fault: TargetedFault, duration_s: float) -> list[str]:
        """Block each link at both ends, so that it stays cut if a node restarts. Nodes that are down are skipped."""
        running = self._control.statuses()
        if not running:
            return ["no node responded"]

        troubles = []
        for node_id in running:
            to_peers = {to for sender, to in fault.links if sender == node_id}
            from_peers = {sender for sender, to in fault.links if to == node_id}
            blocked: list[tuple[set[str], Literal["both", "from", "to"]]] = [
                (to_peers & from_peers, "both"),
                (to_peers - from_peers, "from"),
                (from_peers - to_peers, "to"),
            ]
            troubles += [
                self._control.fault(node_id, "partition", sorted(peers), direction=direction, duration_s=duration_s)
                for peers, direction in blocked
                if peers
            ]
        return troubles


class RaftNodes(LivePlatform):
    """Base class for clusters of this project's nodes, which report their leader and log the checker's events."""

    actions = NodeFaults.actions
    time_factor = 3.0
    limits = LIMITS
    control: Control
    _voters = 0

    @abstractmethod
    def add_node(self, node_id: str) -> str:
        """Start a node and add it to the cluster. Returns an error message, or ""."""

    def prepare(self, experiment: Experiment, seed: int, folder: Path) -> None:
        super().prepare(experiment, seed, folder)
        self._term = 0  # of the leader found by the last step

    def connect_control(self, command: Sequence[str], config: str) -> None:
        """Start the control process, which ends with the current cluster."""
        self.control = connect(command, config)
        self.running.callback(self.control.close)

    def save_logs(self) -> None:
        """Copy the node logs and the client history to the run's directory, if they are not already there."""

    def wait_until_healthy(self, limit_s: float) -> bool:
        """Wait until all members are ready voters that follow the same leader."""
        return wait(lambda: self._settled(self.control.statuses()), limit_s)

    def leader(self) -> str:
        """The responsive leader with the highest term."""
        leader = leader_of(self.control.statuses())
        self._term = leader.term if leader else self._term
        return leader.node_id if leader else ""

    def history_since(self, offset_bytes: int) -> str:
        return self.control.history_since(offset_bytes)

    def seen(self) -> Observations:
        """Return the evidence so far: the recent operations, and the election that a step is waiting for.

        The logs are collected only at the end. Until then, a leader in a new term is evidence of an election.
        """
        awaits_leader = any(fault.step.until and fault.unseats for fault in self.active)
        leader = leader_of(self.control.statuses()) if awaits_leader else None
        is_new = leader is not None and leader.term > self._term
        elections = [Election(self.faults[-1].acted_s[0], leader.node_id, leader.term)] if leader and is_new else []
        return Observations(self.recent_operations(), elections, limits=self.limits)

    def can_hold(self, fault: TargetedFault) -> bool:
        """Whether the fault can last until the lab clears it.

        A node that stopped its own process cannot be told to stay down longer.
        """
        return not (fault.step.action in PROCESS_FAULTS and isinstance(self._injector(fault), NodeFaults))

    def probe(self, node_id: str) -> None:
        self.control.probe(node_id)

    def start_clients(self) -> None:
        self._set_clock(self.control.now_s)
        self.control.start_clients(self.experiment.workload.clients, self.experiment.workload.keys, self.seed)
        if "old_leader_read" in self.experiment.situations:
            self.control.connect_probes()

    def stop_clients(self) -> None:
        self.control.stop_clients()

    def evidence(self) -> Evidence:
        """Collect the run's files, and check them the same way as `raftlab verify`."""
        self.save_logs()
        self._read_effects()
        run_folder.write_faults(self.folder, self.faults, 0.0)
        run, verdict = check_folder(self.folder)
        self.histories = run.histories
        return Evidence(
            histories=run.histories,
            elections=sorted(Election(unix_s(line), line.node, line.term) for line in run.of(BecameLeader)),
            installs=[Install(unix_s(line), line.node) for line in run.of(SnapshotInstalled)],
            voters=self._voters,
            violations=verdict.violations,
            missing=[f"{names}: {what}" for names, what in missing_evidence(verdict)],
            rules_checked_on=f"{sum(log.lines for log in run.logs):,} log lines from {len(run.logs)} nodes",
        )

    def _read_effects(self) -> None:
        """Read the effects of node-applied faults, which the nodes log when each fault ends."""
        run = gather(self.folder)
        lines = [line for line in run.of(FaultCleared) if line.event.messages >= 0]
        starts = [line for line in run.of(NodeStarted) if line.event.lost_bytes >= 0]
        for fault in self.faults:
            lost = {line.node: line.event.lost_bytes for line in reversed(starts) if unix_s(line) > fault.at_s}
            if fault.step.kind.loses_unsynced and lost:
                in_words = {name: counted(count, "unsynced byte") for name, count in lost.items() if count}
                fault.effect += power_lost(fault.nodes, in_words)
                fault.synced_s = dict.fromkeys(lost, fault.at_s)  # these nodes track their own writes
            own = [line.event.messages for line in lines if fault.at_s < unix_s(line) < fault.end_s + LOGGED_S]
            if fault.step.action in NETWORK_FAULTS and own:
                did = f"affected {counted(sum(own), 'message')} involving {listed(fault.nodes)}"
                fault.effect += Effect("installed" if sum(own) else "skipped", did)

    def _settled(self, statuses: dict[str, NodeStatus]) -> bool:
        leader = leader_of(statuses)
        voters = voters_of(statuses)
        if leader is None or not voters:
            return False
        self._voters = len(voters)
        members = [statuses.get(node_id) for node_id in voters]
        return all(
            status and status.ready and (status.leader_id, status.term) == (leader.node_id, leader.term)
            for status in members
        )


def leader_of(statuses: dict[str, NodeStatus]) -> NodeStatus | None:
    """The leader with the highest term."""
    return max(
        (status for status in statuses.values() if status.role == "leader"),
        key=lambda status: status.term,
        default=None,
    )


def voters_of(statuses: dict[str, NodeStatus]) -> set[str]:
    """The voters; empty while a membership change is in progress."""
    leader = leader_of(statuses)
    return set() if leader is None or leader.outgoing or leader.learners else set(leader.voters)
