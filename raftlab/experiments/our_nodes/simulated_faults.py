"""Apply an experiment's steps to a simulated cluster."""

from collections.abc import Collection, Iterator
from typing import ClassVar, Literal, assert_never

from msgspec.structs import replace

from raft_zmq.core.inputs import DiskChanged, Tick
from raft_zmq.core.membership import Member
from raftlab.base.actions import ACTIONS
from raftlab.base.history import PROBE
from raftlab.experiments.judging.expectations import Evidence
from raftlab.experiments.judging.situations import Election, Install, Observations
from raftlab.experiments.plan.experiment_format import Step, seconds
from raftlab.experiments.plan.targets import Effect, Link, TargetedFault, power_lost
from raftlab.experiments.steps import StepTarget
from raftlab.simulation.core.clients import CoreClient
from raftlab.simulation.core.server import Server
from raftlab.simulation.core.world import World
from raftlab.verdict.facts import Histories
from raftlab.verdict.words import counted

TRANSFER_S = 0.2  # time that a graceful shutdown allows for a leadership transfer
SNAPSHOT_S = 0.02
RENEW_S = 0.05  # interval at which a held pause is extended
LOST = ("lost_write", "torn_write")  # what can happen to an unsynced write in a crash
# Keys of World.counts
COUNTS = {
    "partition": "message_cut",
    "drop": "message_lost",
    "duplicate": "message_duplicated",
    "drop_vote_requests": "message_lost",
}
NodeAction = Literal[
    "kill",
    "restart",
    "lose_disk",
    "pause",
    "slow_disk",
    "full_disk",
    "failing_disk",
    "clock_skew",
    "snapshot",
    "delete_pod",
]


class SimulatedFaults(StepTarget):
    """The active faults in a simulated world. `cuts` holds links that were cut by other means."""

    actions: ClassVar[frozenset[str]] = frozenset(ACTIONS)

    def __init__(self, world: World) -> None:
        self.cuts: set[Link] = set()
        self._world = world
        self._active: list[TargetedFault] = []
        self._before: dict[int, int] = {}  # affected message count at the start of each fault

    def now_s(self) -> float:
        return self._world.now_s

    def node_ids(self) -> list[str]:
        return list(self._world.servers)

    def leader(self) -> str:
        leader = self._world.leader()
        return leader.node_id if leader else ""

    def seen(self) -> Observations:
        evidence = evidence_of(self._world)
        return Observations(evidence.histories.operations, evidence.elections, evidence.installs)

    def can_hold(self, fault: TargetedFault) -> bool:  # noqa: ARG002
        return True

    def probe(self, node_id: str) -> None:
        if last := max(self.seen().acknowledged(), key=lambda operation: operation.end, default=None):
            name = f"{PROBE}{node_id}"
            client = next((client for client in self._world.clients if client.client_id == name), None)
            if client is None:
                self._world.clients.append(client := CoreClient(self._world, name))
                client.stray_share = 0.0
            if client.idle:
                client.read(last.key, node_id)

    def links(self) -> set[Link]:
        return self.cuts.union(*(fault.links for fault in self._active))

    def heal(self, links: Collection[Link]) -> None:
        """Heal these links, regardless of what cut them."""
        self.cuts.difference_update(links)
        for fault in self._active:
            fault.links -= frozenset(links)
        self.set_network()

    def begin(self, fault: TargetedFault) -> str:
        """Apply the fault to each node. Returns an error message, or ""."""
        self._active.append(fault)
        action = fault.step.action
        world = self._world
        self._before[id(fault)] = world.counts[COUNTS.get(action, "")]
        match action:
            case "transfer_leadership":
                return "" if world.transfer() else "there is no leader"
            case "add_member" | "remove_member":
                return self._change_members(fault)
            case "partition" | "delay" | "drop" | "duplicate" | "drop_vote_requests":
                self.set_network()
            case "power_failure":
                self.set_network()
                self._lose_power(fault)
            case _:
                self.set_network()
                for node_id in fault.nodes:
                    self._begin_on(world.servers[node_id], action, fault)
        return ""

    def end(self, fault: TargetedFault) -> Effect:
        self._active.remove(fault)
        self.set_network()
        for node_id in fault.nodes:
            server = self._world.servers[node_id]
            match fault.step.action:
                case "kill" | "restart" | "lose_disk" | "power_failure" | "delete_pod":
                    self._world.restart(node_id)
                case "pause":
                    if fault.step.until == "old_leader_read":  # otherwise it learns of its successor first
                        server.take_reads_first()
                    if fault.step.until:
                        server.pause(0.0)
                case "slow_disk":
                    server.sync_s = self._world.options.sync_s
                case "full_disk":
                    server.deliver(DiskChanged(False))
                case "failing_disk":
                    server.disk.failing_sync = False
                    self._world.restart(node_id)
                case "partition" | "delay" | "drop" | "duplicate" | "drop_vote_requests":
                    pass  # `set_network` has cleared them
                case "clock_skew" | "snapshot" | "transfer_leadership" | "add_member" | "remove_member":
                    pass  # nothing to undo
                case _:
                    assert_never(fault.step.action)

        return self._effect(fault)

    def _effect(self, fault: TargetedFault) -> Effect:
        if fault.step.kind.added_members and not self._world.counts[_name_of(fault)]:
            return Effect("skipped", "the leader rejected the membership change")
        before = self._before.pop(id(fault))
        if count := COUNTS.get(fault.step.action):
            messages = self._world.counts[count] - before
            return Effect("installed" if messages else "skipped", f"affected {counted(messages, 'message')}")
        return Effect()

    def set_network(self) -> None:
        """Apply all active network faults."""
        network = self._world.network
        network.cut(self.links())
        settings: dict[str, dict[str, float]] = {}
        for fault in self._active:
            for node_id in fault.nodes:
                settings.setdefault(node_id, {}).update(_conditions(fault.step))
        network.conditions_of = {node_id: replace(network.conditions, **fields) for node_id, fields in settings.items()}

    def _lose_power(self, fault: TargetedFault) -> None:
        fates = {node_id: self._world.servers[node_id].crash("without power") for node_id in fault.nodes}
        lost = {node_id: "an unsynced write" for node_id, fate in fates.items() if fate in LOST}
        fault.effect += power_lost(fault.nodes, lost)
        fault.synced_s = dict.fromkeys(fault.nodes, self._world.now_s)  # a simulated disk sees every write

    def _begin_on(self, server: Server, action: NodeAction, fault: TargetedFault) -> None:
        world = self._world
        step = fault.step
        match action:
            case "kill":
                server.crash("killed")
            case "restart" | "delete_pod":
                has_successor = not world.servers.keys() <= set(fault.nodes)
                if world.leader() is server and has_successor:
                    world.transfer()
                    world.run_for(TRANSFER_S)
                server.crash("stopped")
            case "lose_disk":
                server.crash("with its disk")
                world.wipe(server.node_id)
            case "pause":
                server.pause(seconds(step.duration))
                if step.until:
                    world.play(self._keep_paused(server, fault))
            case "slow_disk":
                server.sync_s = (seconds(step.latency), seconds(step.latency))
            case "full_disk":
                server.deliver(DiskChanged(True))
            case "failing_disk":
                server.disk.failing_sync = True
            case "clock_skew":
                server.clock.jump(world.now_s, seconds(step.offset))
                server.deliver(Tick())
            case "snapshot":
                server.write_snapshot(SNAPSHOT_S)
            case _:
                assert_never(action)

    def _keep_paused(self, server: Server, fault: TargetedFault) -> Iterator[float]:
        yield max(0.0, seconds(fault.step.duration) - RENEW_S)
        while fault in self._active:
            server.pause(2 * RENEW_S)
            yield RENEW_S

    def _change_members(self, fault: TargetedFault) -> str:
        leader = self._world.leader()
        if leader is None:
            return "there is no leader"
        current = leader.core.status().membership
        voters = list(current.voters)
        learners = list(current.learners)
        if fault.step.kind.added_members > 0:
            server = self._world.add_server()  # named as `targets.next_name` predicted
            learners.append(Member(server.node_id, incarnation=server.disk.incarnation))
        else:
            voters = [member for member in voters if member.node_id not in fault.nodes]
            learners = [member for member in learners if member.node_id not in fault.nodes]
        self._world.change(voters, learners, _name_of(fault))
        return ""


def _name_of(change: TargetedFault) -> str:
    """The key under which the world counts this membership change if the leader accepts it."""
    return f"{change.step.action} {change.nodes} {change.at_s}"


def _conditions(step: Step) -> dict[str, float]:
    """The network conditions for messages that the step's target sends."""
    match step.action:
        case "delay":
            return {"delay_s_min": seconds(step.latency), "delay_s_max": seconds(step.latency)}
        case "drop":
            return {"loss": step.share}
        case "drop_vote_requests":
            return {"vote_request_loss": 1.0}
        case "duplicate":
            return {"duplication": step.share}
        case _:
            return {}


def evidence_of(world: World) -> Evidence:
    """Extract the evidence. The simulator has already checked Raft's rules after every step."""
    leader = world.leader()
    records = [each for client in world.clients for each in client.history]
    return Evidence(
        histories=Histories(operations=sorted(records, key=lambda record: record.call)),
        elections=[
            Election(at_s, place, details[0]["term"])
            for at_s, place, what, details in world.trace
            if what == "became_leader"
        ],
        installs=[Install(at_s, place) for at_s, place, what, _ in world.trace if what == "snapshot_installed"],
        voters=len(leader.core.status().membership.voters) if leader else 0,
        rules_checked_on=f"{world.counts['core_step']:,} node steps",
    )
