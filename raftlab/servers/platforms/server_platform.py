"""Run experiments on a server under test. The lab injects faults and observes the server as a black box."""

import random
import time
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any, ClassVar, Self

import msgspec

from raft_zmq.waiting import wait
from raftlab.clusters.kubernetes.release import NAMESPACE, Release
from raftlab.experiments import run_folder
from raftlab.experiments.fault_injectors import breaks_disks
from raftlab.experiments.judging.expectations import Evidence, Result
from raftlab.experiments.judging.judge import verdict
from raftlab.experiments.judging.recovery import NodeResponses, with_primaries
from raftlab.experiments.judging.situations import Limits, Observations, find_installs, primaries
from raftlab.experiments.plan.experiment_format import Experiment, Step, seconds
from raftlab.experiments.plan.targets import FORWARD_S, Effect, TargetedFault, find_leader, links
from raftlab.experiments.platform import CONTROL, LivePlatform
from raftlab.experiments.steps import POLL_S
from raftlab.servers.cluster import ServerCluster
from raftlab.servers.network.faults import Carrier
from raftlab.servers.network.injector import NetworkFaults
from raftlab.servers.platforms.deployment import Deployment
from raftlab.servers.platforms.described_server import ServerPods, ServerProcesses
from raftlab.servers.platforms.running_pods import RunningDatabase
from raftlab.servers.smoke_test.first_operations import begin, some_lines
from raftlab.verdict.facts import Promises
from raftlab.verdict.reading.gather import OUTPUT, PRIMARY_FILE, PROMISES_FILE, gather
from raftlab.verdict.words import counted

LEADER_S = 8.0
ANSWER_S = 10.0  # after the last fault, by default, every node must respond within this time …
RECOVERY_S = 20.0  # … and some node must acknowledge a write within this time
START_FACTOR = 2.0  # restarts are slower, because clients are running
WARM_UP_WRITES = 30
CLIENTS_PER_NODE = 3  # two that read and write, and one that only reads
NAME_LEADER = "In server.yaml, set `leader`, or add `lacks: [leader]` if the server has none."


class ServerPlatform(LivePlatform):
    """Runs the phases of an experiment on any deployment. Experiments share a cluster as long as they pass."""

    _cluster: ServerCluster | None = None
    _proxy: Carrier | None = None  # set if the nodes communicate through the switch or the proxy
    _forwards = False  # followers also acknowledge writes
    _is_intact = True  # whether the cluster can be reused
    _primaries: Sequence[str] = ()  # set if the cluster has not settled on a single primary
    _exited_s: Mapping[str, float] = {}  # when nodes crashed, if their supervisor has restarted them since

    def __init__(self, deployment: Deployment) -> None:
        self._deployment = deployment
        self._pace = deployment.pace
        self.behavior = deployment.behavior
        self.nodes = deployment.nodes
        self.actions = deployment.actions
        self.starts_nodes = deployment.starts_nodes
        self.is_raft = deployment.is_raft
        self.time_factor = self._pace.time_factor
        self.all_s = self._pace.all_s
        self.why_no_overlap = deployment.why_no_overlap
        self.in_memory = self.behavior.in_memory
        self.active = []
        self._crashes: dict[str, int] = {}  # exit codes of nodes that crashed, and that a later step restarted

    def __enter__(self) -> Self:
        self._opened = ExitStack()  # outlives the clusters
        self._deployment.open(self._opened)
        return super().__enter__()

    def __exit__(self, *error: Any) -> None:
        with self._opened:
            super().__exit__(*error)

    def lacks(self, action: str) -> str:
        return self._deployment.lacks(action)

    def forbids(self, step: Step) -> str:
        if self.active and not self.starts_nodes:  # an error aborted the last experiment, and the nodes persist
            return "A fault from the previous experiment may still be active."
        return self._deployment.forbids(step)

    def cannot_reach(self, situation: str) -> str:
        return self._deployment.cannot_reach(situation)

    def untested(self) -> list[str]:
        return self._deployment.untested()

    def agree(self, experiments: Sequence[Experiment]) -> None:
        self._deployment.agree(experiments)

    def prepare(self, experiment: Experiment, seed: int, folder: Path) -> None:
        """Start the server if necessary, and run the smoke test."""
        super().prepare(experiment, seed, folder)
        self._crashes = {}
        self._exited_s = {}
        self._cluster = cluster = self._provide_cluster(experiment)
        self._is_intact = not self.starts_nodes  # an error can abort the experiment at any time

        trial = begin(cluster, folder)
        self._forwards = trial.forwards
        self._proxy = cluster.proxy if trial.uses_proxy else None
        self.formed_s = 0.0 if self.behavior.ready or self._deployment.primary else None  # replicas never vote
        self.limits = Limits(
            warm_up_writes=WARM_UP_WRITES,
            warm_up_s=self.behavior.start_timeout_s,
            hold_s=self.behavior.failover_timeout_s,
            backlog_writes=self.behavior.snapshot_writes,
        )

        if cluster.has_watched_disks:
            cluster.control.sync_disks(cluster.names)  # Linux would also flush everything about 30 s after startup
        self.injectors = self._deployment.injectors(cluster, trial)
        self._clients = cluster.clients
        self._processes = cluster.control

        self._set_clock(self._clients.now_s)
        self.late_s()  # discard earlier stalls
        self._names = cluster.names
        self._last_leader = cluster.names[0]
        # Allowed after a fault that terminates processes
        self._start_s = START_FACTOR * cluster.start_s + self._pace.restart_s

    def _provide_cluster(self, experiment: Experiment) -> ServerCluster:
        """Reuse the previous experiment's cluster, or start a new one if it is broken or unsuitable."""
        needed = experiment.nodes, breaks_disks(experiment)
        if self._cluster and self._is_intact and (len(self._cluster.names), self._cluster.has_watched_disks) == needed:
            return self._cluster
        self._cluster = None
        self.running.close()
        cluster = self.running.enter_context(self._deployment.start(experiment.nodes))
        cluster.has_watched_disks = breaks_disks(experiment)
        return cluster

    def save(self, results: Sequence[Result]) -> None:
        """Remember whether the next experiment can use the cluster."""
        super().save(results)
        has_lost_data = any(self._deployment.wipes(fault.step.action) for fault in self.faults)  # it may not catch up
        self._is_intact |= verdict(results) == "passed" and not self._processes.ended() and not has_lost_data

    def wait_until_healthy(self, limit_s: float) -> bool:  # noqa: ARG002
        """Return True at once, because the server is known to work when the experiment starts.

        Its recovery is checked as part of the evidence.
        """
        return True

    def node_ids(self) -> list[str]:
        return self._names

    def leader(self) -> str:
        """The node that acknowledges writes, or does so fastest. Falls back to the last known leader."""
        wait(self._find_leader, LEADER_S)
        return self._last_leader

    def leader_now(self) -> str:
        self._find_leader()
        return self._last_leader

    def _find_leader(self) -> bool:
        stopped = {name for fault in self.active if fault.step.kind.stops for name in fault.nodes}
        running = [name for name in self._names if name not in stopped]
        if self.behavior.leader:
            return self._ask_for_leader(running)

        writes = self._writes(self._pace.write_interval_s)
        if "leader" in self.behavior.lacks:
            return self._pick_any(sorted(writes.keys() - stopped))
        return self._infer_leader(running, writes)

    def _infer_leader(self, running: Sequence[str], writes: dict[str, list[float]]) -> bool:
        """Identify the leader from the latencies of recent writes and from the traffic between the nodes."""
        assert self._cluster
        needs_messages = len(writes) > 1 or self._forwards
        if needs_messages and (past := self._cluster.shortcuts()):  # the leader would look like any other node
            self._led = Effect("unknown", f"leader unknown, because {past[0]} {NAME_LEADER}")
            return True

        has_network_fault = any(fault.step.action in NetworkFaults.actions for fault in self.active)
        if len(writes) > 1 and self._proxy and not has_network_fault:
            writes = self._writes_on_slow_network(self._proxy)
        writes = {name: writes[name] for name in running if name in writes}

        traffic = self._cluster.traffic() if needs_messages else {}
        sent = {}
        for name in running:
            counts = [traffic.get(f"{name}>{peer}", 0) for peer in running if peer != name]
            sent[name] = min(counts, default=0)

        leader, self._led = find_leader(writes, sent, self._proxy is not None, self._forwards)
        self._last_leader = leader or self._last_leader
        if leader and self._led.state == "unknown":
            self._led = Effect("unknown", f"{self._led.what}. {NAME_LEADER}")
        return self._led.state == "installed"

    def _writes_on_slow_network(self, proxy: Carrier) -> dict[str, list[float]]:
        """Delay all peer messages for a moment, so that forwarded writes take measurably longer."""
        proxy.change([], dict.fromkeys(self._names, FORWARD_S), {})
        time.sleep(self._pace.write_interval_s)
        writes = self._writes(self._pace.write_interval_s)
        proxy.change([], {}, {})
        return writes

    def _pick_any(self, working: Sequence[str]) -> bool:
        """Pick a random node that acknowledges writes to stand in for the leader of a leaderless server.

        Returns False if there is none.
        """
        if not working:
            self._led = Effect("unknown", "no node had recently acknowledged a write")
            return False
        self._last_leader = random.Random(f"{self.seed}/{len(self.faults)}").choice(working)
        self._led = Effect("installed", f"{self._last_leader} was picked, because the server has no leader")
        return True

    def _ask_for_leader(self, running: Sequence[str]) -> bool:
        """Use the `leader` check from server.yaml. The cluster must also be acknowledging writes."""
        found = [name for name in running if not self._clients.check("leader", name)]
        if len(found) != 1 or not self._writes(self._pace.write_interval_s):
            self._led = Effect("unknown", f"leader unknown: `leader` succeeds for {counted(len(found), 'node')}")
            return False
        self._last_leader = found[0]
        self._led = Effect("installed", f"{found[0]} was the leader, according to `leader`")
        return True

    def _writes(self, within_s: float) -> dict[str, list[float]]:
        """The latencies of recent writes, keyed by the node that acknowledged them."""
        return self._clients.writes(self.now_s() - within_s)

    def begin(self, fault: TargetedFault) -> None:
        needs_leader = fault.step.target in ("follower", "minority", "majority")
        if fault.step.target == "leader" or (needs_leader and self._led.state == "unknown"):
            fault.effect = self._led
        if fault.step.target == "bridge":  # followers send each other nothing, so the leader must not be the bridge
            leader = self.leader_now() if self.active else self.leader()
            fault.nodes = tuple(sorted(fault.nodes, key=lambda name: name != leader))
            fault.links = links(fault.step, fault.nodes, fault.nodes)
            fault.at_s = self.now_s()

        if self.starts_nodes and (fault.step.kind.ends_process or fault.step.kind.may_crash):
            self._note_crashes()
        super().begin(fault)
        if fault.step.until == "backlog":
            self._clients.start_bulk(self.limits.backlog_writes, fault.nodes)

    def _note_crashes(self) -> None:
        """Remember the nodes that have exited on their own. A node may do so if its disk fails."""
        stopped = [fault for fault in self.active if fault.step.kind.ends_process]
        failing = [fault for fault in self.faults if fault.step.kind.may_crash]
        excused = {name for fault in (*stopped, *failing) for name in fault.nodes}
        self._crashes |= {name: code for name, code in self._processes.ended().items() if name not in excused}

    def history_since(self, offset_bytes: int) -> str:
        return self._clients.history_since(offset_bytes)

    def seen(self) -> Observations:
        return Observations(self.recent_operations(), None, limits=self.limits)

    def probe(self, node_id: str) -> None:
        self._clients.read_newest(node_id)

    def start_clients(self) -> None:
        workload = self.experiment.workload
        count = max(workload.clients, CLIENTS_PER_NODE * len(self._names))
        self._clients.start(count, workload.keys, self.seed, "read_elsewhere" in self.experiment.situations)
        if "old_leader_read" in self.experiment.situations:
            self._clients.connect_probes()

    def end(self, fault: TargetedFault) -> None:
        """Clear the fault. A fault that started late also ends late."""
        self.wait_until(fault.at_s + seconds(fault.step.duration))
        if fault.step.until == "backlog":
            self._clients.stop_bulk()
        if self._deployment.wipes(fault.step.action):  # a correct server needs a majority with all entries first
            for _ in range(round(RECOVERY_S)):  # a stalled machine uses up only one of these seconds
                if wait(partial(self._others_wrote_s, fault, fault.end_s), 1.0):
                    break
        super().end(fault)

    def _others_wrote_s(self, fault: TargetedFault, since_s: float) -> float:
        """When an unaffected node last acknowledged a write; 0 if none has since `since_s`."""
        others = (
            at_s for name, at_s in self._clients.acknowledged().items() if name not in fault.nodes and at_s > since_s
        )
        return max(others, default=0.0)

    def stop_clients(self) -> None:
        """Wait until the server has recovered with a single primary, then stop the clients after the final reads."""
        self._ended_s = self._asked_s = self.now_s()  # a node may work for a moment after a fault, and then hang …
        if not wait(lambda: self._responses().is_complete, self.behavior.recovery_timeout_s + self._start_s):
            wait(lambda: self._responses().has_written, RECOVERY_S - ANSWER_S)
        if self._responses().is_complete:
            wait(lambda: not self._responses().not_rejoined, self._pace.rejoin_s)
        self._recovery = self._deployment.check_recovery(self._responses())

        is_split = self._recovery.status == "passed" and not wait(self._has_one_primary, self.limits.hold_s, POLL_S)
        self._primaries = primaries(self.seen(), self._ended_s) if is_split else []

        self._clients.stop(self._responses().overdue)
        if self._recovery.status == "passed":
            self._asked_s = self.now_s()  # … even during the final reads
            wait(self._all_still_respond, self.behavior.recovery_timeout_s + self._start_s)
            self._recovery = self._deployment.check_recovery(self._responses())

    def _has_one_primary(self) -> bool:
        """Whether exactly one node acknowledges writes after the last fault.

        Always true if nodes forward writes. Every responsive node must have received a write; otherwise a deposed
        primary could go unnoticed.
        """
        if self._forwards:
            return True
        seen = self.seen()
        asked = {op.node for op in seen.operations if op.is_write and op.call / 1e9 >= self._ended_s}
        return asked >= {*self._names} - {*self._responses().silent} and len(primaries(seen, self._ended_s)) == 1

    def _all_still_respond(self) -> bool:
        self._clients.probe(self._responses().silent)
        return self._responses().is_complete

    def _responses(self) -> NodeResponses:
        responded_s = self._clients.answered()
        wipes = (fault for fault in self.faults if self._deployment.wipes(fault.step.action))
        wiped_s = {name: fault.end_s for fault in wipes for name in fault.nodes}
        return NodeResponses(
            self.now_s(),
            self._ended_s,
            self._asked_s,
            has_written=max(self._clients.acknowledged().values(), default=0.0) > self._ended_s,
            silent=[name for name in self._names if responded_s.get(name, 0.0) < self._asked_s],
            without_data=sorted(wiped_s),
            not_rejoined=[name for name, end_s in wiped_s.items() if responded_s.get(name, 0.0) < end_s],
            exit_codes=self._crashes | self._processes.ended(),
            exited_s=self._exited_s,
        )

    def promises(self) -> Promises:
        """The anomalies that are allowed in the current experiment."""
        return Promises(stale_reads=self.behavior.stale_reads)

    def evidence(self) -> Evidence:
        """Read the run's directory the same way as `raftlab verify`."""
        assert self._cluster
        self._cluster.save()
        run_folder.write_faults(self.folder, self.faults, 0.0)
        if self._deployment.primary:
            (self.folder / PRIMARY_FILE).write_bytes(msgspec.json.encode(self._deployment.primary))
        promises = self.promises()
        if promises != Promises():
            (self.folder / PROMISES_FILE).write_bytes(msgspec.json.encode(promises))

        run = gather(self.folder)
        self.histories = run.histories
        have_diverged = bool(run.histories.explanations)
        self._recovery = with_primaries(self._recovery, self._primaries, have_diverged, self._asked_s)
        looks_for_snapshots = "snapshot_catch_up" in self.experiment.situations
        outputs = run.outputs if looks_for_snapshots else {}
        return Evidence(
            histories=run.histories,
            installs=[*find_installs(outputs, self.behavior.snapshot_message, self.faults)],
            recovery=(self._recovery.status, self._recovery.detail),
            findings=self._recovery.findings,
            nodes=() if run.primary else self._names,
            forwards=self._forwards,
            primary=run.primary,
            allows_stale_reads=promises.stale_reads,
            formed_s=self.formed_s,
        )

    def late_s(self) -> dict[str, float]:
        assert self._cluster
        carrier = "switch" if self._cluster.has_namespaces else "proxy"
        proxy = {carrier: self._cluster.proxy.late_s()} if self._cluster.proxy else {}
        control_s = max(super().late_s()[CONTROL], self._processes.late_s())
        return {**proxy, "clients": self._clients.late_s(), CONTROL: control_s}

    def remarks(self) -> list[str]:
        """The output of nodes that crashed or are unresponsive."""
        remarks = []
        for name in self._recovery.broken:
            lines = "".join(f"\n    {line}" for line in self._last_output(name))
            what = "crashed" if name in self._responses().exit_codes else "did not respond"
            remarks.append(f"{name} {what}. It printed:{lines}")
        return remarks

    def _last_output(self, name: str) -> list[str]:
        return some_lines(self.folder / f"{name}{OUTPUT}")


class ForeignServer(ServerPlatform):
    """A server described by a server.yaml, running as local processes."""

    cores: ClassVar[int] = 2

    def __init__(self, *, server: Path) -> None:
        super().__init__(ServerProcesses(server))


class ForeignPods(ServerPlatform):
    """A server described by a server.yaml, running in pods."""

    def __init__(self, *, server: Path, context: str = "", namespace: str = NAMESPACE, registry: str = "") -> None:
        super().__init__(ServerPods(server, Release(context, namespace), registry))


class RunningPods(ServerPlatform):
    """A server that is already running on Kubernetes."""

    def __init__(self, *, server: Path, context: str = "", namespace: str = NAMESPACE, yes: bool = False) -> None:
        super().__init__(RunningDatabase(server, Release(context, namespace), yes))
