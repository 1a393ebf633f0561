"""Somebody else's server: on this machine, or in pods. It is broken and observed from outside."""

import os
import time
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import ClassVar, Self

import click
import msgspec

from raft_zmq.waiting import wait
from raftlab.actions import ENDS_PROCESS, STOPS
from raftlab.checker import findings
from raftlab.checker.facts import Primary
from raftlab.checker.gather import OUTPUT, PRIMARY_FILE, PROMISES_FILE, gather
from raftlab.checker.words import listed
from raftlab.experiments import run_folder
from raftlab.experiments.expectations import Evidence, Finding, Result, verdict
from raftlab.experiments.experiment import Experiment, Step, seconds
from raftlab.experiments.injectors import DiskFaults, NetworkFaults, ProcessFaults, breaks_disks
from raftlab.experiments.leaders import FORWARD_S, find_leader
from raftlab.experiments.platform import CONTROL, Injector, LivePlatform
from raftlab.experiments.situations import Limits, Seen, primaries
from raftlab.experiments.snapshot_lines import find_installs
from raftlab.experiments.steps import POLL_S
from raftlab.experiments.targets import Effect, Fault, links
from raftlab.foreign.cluster import Cluster, local_cluster
from raftlab.foreign.contract import MORE_OPERATIONS, Behavior
from raftlab.foreign.file import read_server
from raftlab.foreign.image import find_registry, provide
from raftlab.foreign.kubernetes import PodCluster
from raftlab.foreign.manifest import Pod
from raftlab.foreign.own_manifest import read_settings
from raftlab.foreign.trial import NO_PROXY, begin, some_lines
from raftlab.remote import sockets, system_calls
from raftlab.remote.release import NAMESPACE, Release

LEADER_S = 8.0
ANSWER_S = 10.0  # after the last fault, until each node must answer …
RECOVERY_S = 20.0  # … and until one must acknowledge a write
START_FACTOR = 2.0  # clients work at the same time
WARM_UP_WRITES = 30
CLIENTS_PER_NODE = 3  # two that read and write, and one that only reads
DATA = run_folder.RUNS / "servers"  # of running nodes
NOT_FROM_OUTSIDE = "is not possible from outside."
NEEDS = {"failover": "failover", "old_leader_read": "failover", "snapshot_catch_up": "snapshots"}  # by situation


class ForeignServer(LivePlatform):
    """The server that a file describes, on this machine. Experiments share a cluster as long as all pass."""

    time_factor: ClassVar[float] = 5.0  # the server has time limits of its own, and other programs delay it
    all_s = 300.0
    recent_s: ClassVar[float] = 1.0  # a leader acknowledges writes more often than that
    is_here: ClassVar[bool] = True
    cores: ClassVar[int] = 2
    behavior = Behavior()  # what server.yaml promises
    _cluster: Cluster | None = None
    _uses_proxy = True
    _findings: tuple[findings.Finding, ...] = ()  # about the recovery
    _forwards = False  # followers also acknowledge writes
    _is_intact = True  # the cluster
    _stopped: Sequence[str] = ()  # the nodes that did not work at the end

    def __init__(self, *, server: Path) -> None:
        self._home = server.parent
        self._server = read_server(server, runs_here=self.is_here)
        self.behavior = self._server
        self._uses_proxy = bool(self._server.placeholders & {"peers", "others", "cluster"})
        self.nodes = self._server.nodes or 0
        self._in_memory = self._server.in_memory
        self.actions = ProcessFaults.actions | DiskFaults.actions
        if self.is_here and not system_calls.is_possible():
            self.actions -= DiskFaults.actions
        # If all nodes of a machine have the same addresses of each other, only the system knows who sends a message.
        if not self.is_here or sockets.is_possible() or not self._server.placeholders & {"advertise", "cluster"}:
            self.actions |= NetworkFaults.actions

    def lacks(self, action: str) -> str:
        if action in DiskFaults.actions:
            return f"{action} is not possible: {system_calls.problem()}"
        if action in NetworkFaults.actions:
            return f"{action} needs Linux if all nodes get the same list. Use {{peers}}."
        return f"{action} {NOT_FROM_OUTSIDE}"

    def forbids(self, step: Step) -> str:
        """Without disks, the data is gone when a majority ends at the same time, and no disk can have a fault."""
        if not self._uses_proxy and step.action in NetworkFaults.actions:
            return NO_PROXY
        if self._in_memory and step.action in ENDS_PROCESS and step.target in ("all", "majority"):
            return "The server keeps nothing on disk, so it cannot survive this."
        if self._in_memory and step.action in DiskFaults.actions:
            return "The server keeps nothing on disk, so this has no effect."
        return ""

    def cannot_reach(self, situation: str) -> str:
        if NEEDS.get(situation) in self.behavior.lacks:
            return f"The server has no {NEEDS[situation]}."
        if self._in_memory and situation == "snapshot_catch_up":  # which restarts two of three nodes
            return "The server keeps nothing on disk, so it cannot survive this."
        return ""

    def untested(self) -> list[str]:
        missing = [op for op in MORE_OPERATIONS if op not in self.behavior.more_operations]
        twice = ", so a write that is applied twice is invisible" * (len(missing) == len(MORE_OPERATIONS))
        found = [f"{listed(missing)}: not described in server.yaml{twice}"] if missing else []
        found += ["stale reads: allowed by server.yaml"] * (self.behavior.stale_reads or self.behavior.asynchronous)
        return found + ["lost writes: allowed by server.yaml"] * self.behavior.asynchronous

    def start(self, count: int) -> Cluster:
        """Start everything but the server itself."""
        return local_cluster(self._server, self._home, count, DATA / os.urandom(4).hex())

    def prepare(self, experiment: Experiment, seed: int, folder: Path) -> None:
        """Start the server, unless it runs, and execute the first operations."""
        super().prepare(experiment, seed, folder)
        self._cluster = cluster = self._provide_cluster(experiment)
        self._is_intact = not self.starts_nodes  # an error can end the experiment at any moment
        trial = begin(cluster, folder)
        self._forwards, self._uses_proxy = trial.forwards, trial.uses_proxy
        self.limits = Limits(
            warm_up_writes=WARM_UP_WRITES,
            warm_up_s=self.behavior.start_timeout_s,
            hold_s=self.behavior.failover_timeout_s,
            backlog_writes=self.behavior.snapshot_writes,
        )
        if cluster.has_watched_disks:
            cluster.control.sync_disks(cluster.names)  # Linux also writes everything, half a minute after a start
        self.injectors = self.make_injectors(cluster)
        self._clients, self._relay, self._processes = cluster.clients, cluster.relay, cluster.control
        self._set_clock(self._clients.now_s)
        self.late_s()  # what was before does not count
        self._names = cluster.names
        self._last_leader = cluster.names[0]
        self._start_s = START_FACTOR * cluster.start_s  # a server may need that long after a fault that ends processes

    def make_injectors(self, cluster: Cluster) -> Sequence[Injector]:
        """What can break the nodes."""
        processes = cluster.control, cluster.restart
        return ProcessFaults(*processes), DiskFaults(*processes), NetworkFaults(cluster)

    def _provide_cluster(self, experiment: Experiment) -> Cluster:
        """The cluster of the last experiment, or a new one if that is broken or does not fit."""
        needed = experiment.nodes, breaks_disks(experiment)
        if self._cluster and self._is_intact and (len(self._cluster.names), self._cluster.has_watched_disks) == needed:
            return self._cluster
        self._cluster = None
        self.running.close()
        cluster = self.running.enter_context(self.start(experiment.nodes))
        cluster.has_watched_disks = breaks_disks(experiment)
        return cluster

    def save(self, results: Sequence[Result]) -> None:
        """Remember whether the next experiment can use the cluster."""
        super().save(results)
        self._is_intact |= verdict(results) == "passed" and not self._processes.ended()

    def wait_until_healthy(self, limit_s: float) -> bool:  # noqa: ARG002
        """The server works when the experiment begins. Whether it works again after the faults is evidence."""
        return True

    def node_ids(self) -> list[str]:
        return self._names

    def leader(self) -> str:
        """The node that acknowledges writes, or does it fastest; without one, the last leader."""
        wait(self._find_leader, LEADER_S)
        return self._last_leader

    def _find_leader(self) -> bool:
        stopped = {name for fault in self.active if fault.step.action in STOPS for name in fault.nodes}
        writes = self._writes(self.recent_s)
        assert self._cluster
        needs_messages = len(writes) > 1 or self._forwards
        if needs_messages and (past := self._cluster.shortcuts()):  # the leader would look like any other node
            self._led = Effect("unknown", f"leader unknown, because {past[0]}")
            return True
        delayed = self._cluster.has_relay and self._uses_proxy
        if len(writes) > 1 and delayed and not any(one.step.action in NetworkFaults.actions for one in self.active):
            self._relay.change([], dict.fromkeys(self._names, FORWARD_S), {})
            time.sleep(self.recent_s)
            writes = self._writes(self.recent_s)
            self._relay.change([], {}, {})
        running = [name for name in self._names if name not in stopped]
        traffic: dict[str, int] = self._relay.traffic() if needs_messages else {}
        sent = {
            name: min((traffic.get(f"{name}>{to}", 0) for to in running if to != name), default=0) for name in running
        }
        writes = {name: writes[name] for name in running if name in writes}
        leader, self._led = find_leader(writes, sent, delayed, self._forwards)
        self._last_leader = leader or self._last_leader
        return self._led.state == "installed"

    def _writes(self, within_s: float) -> dict[str, list[float]]:
        """The durations of the last writes, by the node that acknowledged them."""
        return self._clients.writes(self.now_s() - within_s)

    def begin(self, fault: Fault) -> None:
        needs_leader = fault.step.target in ("follower", "minority", "majority")
        if fault.step.target == "leader" or (needs_leader and self._led.state == "unknown"):
            fault.effect = self._led
        if fault.step.target == "bridge":  # followers send each other nothing, so the leader must not be the bridge
            leader = self.leader()
            fault.nodes = tuple(sorted(fault.nodes, key=lambda name: name != leader))
            fault.links, fault.at_s = links(fault.step, fault.nodes, fault.nodes), self.now_s()
        super().begin(fault)
        if fault.step.until == "backlog":
            self._clients.start_bulk(self.limits.backlog_writes, fault.nodes)

    def history_since(self, offset_bytes: int) -> str:
        return self._clients.history_since(offset_bytes)

    def seen(self) -> Seen:
        return Seen(self.recent_operations(), None, limits=self.limits)

    def probe(self, node_id: str) -> None:
        self._clients.read_newest(node_id)

    def start_clients(self) -> None:
        workload = self.experiment.workload
        count = max(workload.clients, CLIENTS_PER_NODE * len(self._names))
        self._clients.start(count, workload.keys, self.seed)
        if "old_leader_read" in self.experiment.situations:
            self._clients.connect_probes()

    def end(self, fault: Fault) -> None:
        """Undo it. A fault that began late also ends late."""
        self.wait_until(fault.at_s + seconds(fault.step.duration))
        if fault.step.until == "backlog":
            self._clients.stop_bulk()
        if self._forgets(fault):  # before a majority has all entries again, no correct server could keep them for sure
            for _ in range(round(RECOVERY_S)):  # a machine that stands still uses up only one of these seconds
                if wait(partial(self._others_wrote_s, fault, fault.end_s), 1.0):
                    break
        super().end(fault)

    def _others_wrote_s(self, fault: Fault, since_s: float) -> float:
        """When a node without the fault last acknowledged a write; 0 if none did since then."""
        others = (
            at_s for name, at_s in self._clients.acknowledged().items() if name not in fault.nodes and at_s > since_s
        )
        return max(others, default=0.0)

    def stop_clients(self) -> None:
        """Wait until the server works again with one primary; then stop the clients after the final reads."""
        self._ended_s = self._asked_s = self.now_s()  # a node may work for a moment after a fault, and then hang …
        if not wait(lambda: not self._silent(), ANSWER_S + self._start_s):
            wait(lambda: "" not in self._silent(), RECOVERY_S - ANSWER_S)
        self._recovery = self._judge_recovery()
        if self._recovery[0] == "passed":
            wait(self._has_one_primary, self.limits.hold_s, POLL_S)
        self._clients.stop(self._silent())
        if self._recovery[0] == "passed":
            self._asked_s = self.now_s()  # … also during the last reads
            wait(self._all_still_answer, ANSWER_S + self._start_s)
            self._recovery = self._judge_recovery()

    def _has_one_primary(self) -> bool:
        """Each node that responds must have got a write, or a deposed primary could go unnoticed."""
        if self._forwards:
            return True
        seen = self.seen()
        asked = {one.node for one in seen.operations if one.is_write and one.call / 1e9 >= self._ended_s}
        return asked >= {*self._names} - {*self._without_answer()} and len(primaries(seen, self._ended_s)) == 1

    def _all_still_answer(self) -> bool:
        self._clients.probe(self._without_answer())
        return not self._silent()

    def _silent(self) -> list[str]:
        """The nodes that must answer at the end, and have not; "" if no write was acknowledged since."""
        silent = [name for name in self._without_answer() if name not in self._without_disk]
        return silent if max(self._clients.acknowledged().values(), default=0.0) > self._ended_s else ["", *silent]

    def _without_answer(self) -> list[str]:
        answered = self._clients.answered()
        return [name for name in self._names if answered.get(name, 0.0) < self._asked_s]

    @property
    def _without_disk(self) -> set[str]:
        """Nodes that lost their disks. Raft does not say how such a node returns."""
        return {name for fault in self.faults if self._forgets(fault) for name in fault.nodes}

    def _forgets(self, fault: Fault) -> bool:
        """Whether the nodes of the fault start again without data."""
        return fault.step.action == "lose_disk" or (self._in_memory and fault.step.action in ENDS_PROCESS)

    def _judge_recovery(self) -> Finding:
        ended: dict[str, int] = self._processes.ended()
        stopped = [f"{name} ended by itself with exit code {code}" for name, code in ended.items()]
        silent = self._silent()
        hanging = [name for name in silent if name and name not in ended]
        self._stopped, self._findings = [*ended, *hanging], self._find(ended, hanging, "" in silent)
        if hanging:
            runs = f"{listed(hanging)} run{'s' * (len(hanging) == 1)}"
            stopped.append(f"{runs}, but gave no valid answer in the last {self.now_s() - self._asked_s:.0f} s")
        forgot = f". {listed(sorted(self._without_disk))} had started again without data" if self._without_disk else ""
        if "" in silent:
            what = f"no write was acknowledged for {RECOVERY_S + self._start_s:.0f} s after the last fault"
            return "failed", f"{': '.join(filter(None, (what, '; '.join(stopped))))}{forgot}"
        if hanging or set(ended) - self._without_disk:
            return "failed", f"{'; '.join(stopped)}{forgot}"
        excused = self._without_answer()
        but = f", except {listed(excused)}, which had started again without data" if excused else ""
        return "passed", "; ".join([f"all nodes answered after the last fault{but}", *stopped])

    def _find(self, ended: dict[str, int], hanging: list[str], is_unavailable: bool) -> tuple[findings.Finding, ...]:
        now_s = self.now_s()
        at_ns = int(now_s * 1e9)
        found: list[findings.Finding] = [findings.NodeCrashed(name, code, at_ns=at_ns) for name, code in ended.items()]
        found += [findings.NodeUnresponsive(tuple(hanging), now_s - self._asked_s, at_ns)] * bool(hanging)
        return (*found, *[findings.WritesUnavailable(now_s - self._ended_s, at_ns)] * is_unavailable)

    def evidence(self) -> Evidence:
        """Read the run folder as `raftlab verify` does."""
        assert self._cluster
        self._cluster.save()
        run_folder.write_faults(self.folder, self.faults, 0.0)
        if self.behavior.asynchronous:
            (self.folder / PRIMARY_FILE).write_bytes(msgspec.json.encode(Primary(asynchronous=True)))
        if self.behavior.stale_reads:
            (self.folder / PROMISES_FILE).write_bytes(msgspec.json.encode({"stale_reads": True}))
        run = gather(self.folder)
        self.histories = run.histories
        looks_for_snapshots = "snapshot_catch_up" in self.experiment.situations
        outputs = run.outputs if looks_for_snapshots else {}
        return Evidence(
            histories=run.histories,
            installs=[*find_installs(outputs, self.behavior.snapshot_message, self.faults)],
            recovery=self._recovery,
            findings=self._findings,
            nodes=() if run.primary else self._names,
            forwards=self._forwards,
            primary=run.primary,
            allows_stale_reads=self.behavior.stale_reads,
        )

    def late_s(self) -> dict[str, float]:
        assert self._cluster
        relay = {"proxy": self._relay.late_s()} if self._cluster.has_relay else {}
        control_s = max(super().late_s()[CONTROL], self._processes.late_s())
        return {**relay, "clients": self._clients.late_s(), CONTROL: control_s}

    def remarks(self) -> list[str]:
        """What the nodes printed that ended by themselves or do not answer."""
        remarks = []
        for name in self._stopped:
            lines = "".join(f"\n    {line}" for line in some_lines(self.folder / f"{name}{OUTPUT}"))
            what = "ended by itself" if name in self._processes.ended() else "did not answer"
            remarks.append(f"{name} {what}. It printed:{lines}")
        return remarks


class ForeignPods(ForeignServer):
    """The same server in pods, with the image that its folder describes."""

    is_here = False
    cores: ClassVar[int] = 0

    def __init__(self, *, server: Path, context: str = "", namespace: str = NAMESPACE, registry: str = "") -> None:
        super().__init__(server=server)
        self._release, self._registry = Release(context, namespace), registry

    def __enter__(self) -> Self:
        super().__enter__()
        settings = read_settings(self._home / self._server.manifest) if self._server.manifest else ({}, {})
        registry = find_registry(self._release.context, self._registry)
        self._pod = Pod(provide(self._server, self._home, registry), registry.lab_image, *settings)
        return self

    def start(self, count: int) -> Cluster:
        click.echo(f"Starting {count} pods with the image {self._pod.image}")
        return PodCluster(self._server, count, self._pod, self._release)
