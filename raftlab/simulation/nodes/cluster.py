"""A cluster of real nodes and clients in simulated time, for tests and for `raftlab simulate`.

    with SimulatedCluster(seed=7, snapshot_log_bytes=1 << 20) as cluster:
        cluster.client().put(b"key", b"value")
        cluster.start_workload(Writes())
        cluster["n3"].wipe()
        cluster.start("n3")
        cluster.wait_for_voters(within_s=60)
        cluster.check()

Time passes only while the caller is waiting, either in a cluster method or in a client request.
"""

import itertools
import math
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from random import Random
from typing import Any, Self

from raft_zmq.client.bootstrap import bootstrap
from raft_zmq.client.client import DEFAULT_TIMEOUT_S, RaftClient
from raft_zmq.client.config import ClientConfig, Endpoint
from raft_zmq.core.interface import Role
from raft_zmq.core.membership import Membership
from raft_zmq.state_machine.interface import StateMachine
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.wire.client_messages import NodeStatus
from raftlab.base import rules
from raftlab.simulation.core.simulation import TooSlowError
from raftlab.simulation.core.violated import violated
from raftlab.simulation.nodes.host import SimulatedHost
from raftlab.simulation.nodes.invariants import Invariants
from raftlab.simulation.nodes.network import Machine, Network
from raftlab.simulation.nodes.node import SimulatedNode
from raftlab.simulation.nodes.processes import Scheduler, Wakeup
from raftlab.simulation.nodes.service import SimulatedService
from raftlab.simulation.nodes.workloads import CLIENT_ERRORS, SimulatedWorkload

WAIT_S = 10.0  # default timeout for all waits: 20 maximum election timeouts
CHECK_S = 0.01  # polling interval for conditions
RETRY_S = 0.05  # delay before a client's next step after an error
CLIENTS = "clients"  # name of the clients' machine


class SimulatedCluster:
    """Nodes n1, n2, … with `settings` overriding the defaults. The same calls with the same seed replay exactly.

    Unless `start` is False, the nodes are running and have formed a cluster. `disk_bytes` and `memory_limit_bytes`
    apply to each node. Every wait raises InvariantError as soon as a node violates a safety rule or exceeds its memory
    limit, and propagates any other exception from a node.
    """

    def __init__(
        self,
        seed: int = 1,
        nodes: int = 3,
        *,
        start: bool = True,
        network_bytes_per_s: float = 100 << 20,
        disk_bytes_per_s: float = 200 << 20,
        disk_bytes: float = math.inf,
        memory_limit_bytes: int = 0,
        machine: Callable[[], StateMachine] = KeyValueStore,
        **settings: Any,
    ) -> None:
        self.seed = seed
        self.scheduler = Scheduler()
        self.network = Network(self.scheduler, self.random("network"), network_bytes_per_s)
        self.nodes: dict[str, SimulatedNode] = {}
        self.ignored: frozenset[str] = frozenset()  # IDs of rules that are not checked
        self._invariants = Invariants()
        self._hardware = disk_bytes, disk_bytes_per_s, memory_limit_bytes
        self._machine = machine
        self._settings = settings
        self._ips = (f"127.0.1.{number}" for number in itertools.count(1))  # loopback, in case a real client gets one

        self._client_machine = Machine(CLIENTS)
        self.service: SimulatedService | None = None
        self.client_hosts: list[SimulatedHost] = []
        self.client_errors: Counter[str] = Counter()  # workload errors, by class name
        self.workloads: dict[SimulatedWorkload, list[SimulatedHost]] = {}  # with the processes of their clients
        self._wakeups: dict[SimulatedHost, Wakeup] = {}  # of each client's latest pause between two steps
        self._stopped: set[SimulatedWorkload] = set()

        initial = [self.add_node(f"n{number}") for number in range(1, nodes + 1)]
        self._settings = {"members": ",".join(node.member for node in initial), **settings}
        for node in initial:
            node.settings |= self._settings

        if start:
            self.form()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __getitem__(self, name: str) -> SimulatedNode:
        return self.nodes[name]

    def __iter__(self) -> Iterator[SimulatedNode]:
        return iter(self.nodes.values())

    def close(self) -> None:
        """Terminate all threads to free their memory."""
        for host in [*self.client_hosts, *(node.host for node in self if node.host is not None)]:
            host.kill()

    def random(self, purpose: str) -> Random:
        """Random numbers that depend only on the seed and the purpose."""
        return Random(f"{self.seed}/{purpose}")

    # -- time ----------------------------------------------------------------------------------------------------------

    @property
    def now_s(self) -> float:
        return self.scheduler.now_s

    def run_for(self, seconds: float) -> None:
        self.scheduler.run_for(seconds)

    def run_until[T](
        self, condition: Callable[[], T | None], what: str = "the condition", within_s: float = WAIT_S
    ) -> T:
        """Return the first true value of `condition`. Raises TooSlowError after `within_s` simulated seconds."""
        until_s = self.now_s + within_s
        while not (value := condition()):
            if self.now_s >= until_s:
                raise TooSlowError(f"expected {what} within {within_s:g} simulated seconds\n{self.describe()}")
            self.run_for(CHECK_S)
        return value

    # -- nodes ---------------------------------------------------------------------------------------------------------

    def add_node(self, name: str) -> SimulatedNode:
        """Add a machine with the same settings as the others. Its node is not yet running or a member."""
        node = SimulatedNode(name, next(self._ips), self.network, self.random(name), self._settings, self._machine)
        node.disk.capacity_bytes, node.disk.bytes_per_s, node.memory_limit_bytes = self._hardware
        node.observers.append(self._invariants.observe)
        node.after_old_copy.append(self._invariants.forget_vote)
        self.nodes[name] = node
        return node

    def form(self) -> None:
        """Start all nodes, bootstrap them like `raftctl init`, and wait until every node is a voter."""
        self.start(*self.nodes)
        with self.client() as client:
            bootstrap(client, WAIT_S)
        self.wait_for_voters()

    def start(self, *names: str) -> None:
        """Start these nodes, and wait until each has loaded its data or failed."""
        nodes = [self[name] for name in names]
        for node in nodes:
            node.start()
        self.run_until(lambda: all(node.node or node.error for node in nodes), f"{', '.join(names)} to start")

    def kill(self, *names: str) -> None:
        for name in names:
            self[name].kill()

    def move(self, name: str) -> None:
        """Give the node's machine a new IP address. No settings change."""
        node = self[name]
        self.network.reset_connections(name)
        new_ip = next(self._ips)
        self.network.routes[new_ip] = self.network.routes.pop(node.ip)
        node.ip = new_ip

    def partition(self, *groups: Iterable[str]) -> None:
        """Block all traffic between machines in different groups. All clients run on the machine CLIENTS."""
        for group, other in itertools.permutations([list(group) for group in groups], 2):
            self.network.blocked.update(itertools.product(group, other))

    def heal(self) -> None:
        """Heal all partitions."""
        self.network.blocked.clear()

    def set_bandwidth(self, name: str, bytes_per_s: float | None) -> None:
        """Change both directions of the links between this node and all other nodes. None restores the default."""
        for other in self.nodes:
            self.network.set_bandwidth(name, other, bytes_per_s)
            self.network.set_bandwidth(other, name, bytes_per_s)

    # -- clients -------------------------------------------------------------------------------------------------------

    def start_service(self) -> None:
        """Put the nodes behind a Service. From now on, a new client knows only its address by default."""
        self.service = SimulatedService(next(self._ips), self, self.network, self.random("service"))

    def client_host(self) -> SimulatedHost:
        """A new client process. `host.start_thread` runs code in it, and `host.kill` terminates it."""
        host = SimulatedHost(self.network, self._client_machine, self.random(f"client {len(self.client_hosts)}"))
        self.client_hosts.append(host)
        return host

    def client_config(self, *names: str) -> ClientConfig:
        """A client configuration with the addresses of these nodes (default: the Service, or else all)."""
        endpoints = tuple(Endpoint(name, self[name].address) for name in names or self.nodes)
        if self.service and not names:
            endpoints = (Endpoint("", self.service.address),)
        return ClientConfig(cluster_id=self._settings.get("cluster_id", "raft"), endpoints=endpoints, keys=None)

    def client(self, *names: str, timeout_s: float = DEFAULT_TIMEOUT_S) -> RaftClient:
        """A real client in its own process, configured as by `client_config`."""
        return RaftClient(self.client_config(*names), timeout_s=timeout_s, host=self.client_host())

    def start_workload[W: SimulatedWorkload](self, workload: W) -> W:
        """Run the workload's clients in the background until `stop_workloads` or `check`."""
        self.workloads[workload] = [self.client_host() for _ in range(workload.clients)]
        for number, host in enumerate(self.workloads[workload], 1):
            host.start_thread("client", partial(self._work, workload, f"w{len(self.workloads)}c{number}", host))
        return workload

    def wait_for_steps(self, workload: SimulatedWorkload, count: int = 20, within_s: float = WAIT_S) -> None:
        """Wait until this many more steps of the workload have succeeded."""
        wanted = workload.steps + count
        self.run_until(lambda: workload.steps >= wanted, f"{count} more steps of {type(workload).__name__}", within_s)

    def hurry_clients(self, within_s: float) -> None:
        """Cut the clients' pauses short."""
        for host, wakeup in self._wakeups.items():
            host.process.wake(wakeup, host.uniform(0, within_s))

    def wake_clients(self, within_s: float) -> None:
        """Cut the clients' pauses short, and wait that long. Many requests are then in flight."""
        self.hurry_clients(within_s)
        self.run_for(within_s)

    def stop_workloads(self, after_steps: int = 0) -> None:
        """Stop the workloads in the order of their start, each after at least this many more successful steps."""
        goals = {workload: workload.steps + after_steps for workload in self.workloads}
        for workload, wanted in goals.items():
            self.wait_for_steps(workload, wanted - workload.steps)
            self._stop(workload)

    def _stop(self, workload: SimulatedWorkload) -> None:
        """Let each client finish its step."""
        self._stopped.add(workload)
        hosts = self.workloads[workload]
        for host in hosts:
            if workload.only_reads:
                host.kill()  # instead of waiting for its long poll
            if host in self._wakeups:
                host.process.wake(self._wakeups[host])
        self.run_until(lambda: not any(host.process.threads for host in hosts), "idle clients", 6 * WAIT_S)

    def _work(self, workload: SimulatedWorkload, name: str, host: SimulatedHost) -> None:
        client = RaftClient(self.client_config(), timeout_s=workload.timeout_s, host=host)
        while workload not in self._stopped:
            try:
                workload.step(client, name, host.rng)
                workload.steps += 1
                workload.stepped_s = self.now_s
            except CLIENT_ERRORS as error:
                self.client_errors[type(error).__name__] += 1
                host.sleep(RETRY_S)

            self._wakeups[host] = Wakeup()
            host.process.wait(self._wakeups[host], host.uniform(0, 2 * workload.pause_s))
        client.close()

    # -- the state of the cluster --------------------------------------------------------------------------------------

    def statuses(self) -> dict[str, NodeStatus]:
        """The status of each node that is up."""
        return {node.name: node.status for node in self if node.is_up}

    def current_leader(self) -> str:
        """The running leader with the highest term, or "" if there is none."""
        cores = {node.name: node.core.status() for node in self if node.is_up and node.core is not None}
        leaders = [(status.term, name) for name, status in cores.items() if status.role is Role.LEADER]
        return max(leaders, default=(0, ""))[1]

    def leader(self, within_s: float = WAIT_S) -> str:
        """Wait for a leader, and return its name."""
        return self.run_until(self.current_leader, "a leader", within_s)

    def followers(self) -> list[str]:
        leader = self.leader()
        return [name for name in self.nodes if name != leader]

    def committed_members(self) -> Membership | None:
        """The leader's configuration, or None if there is no leader or it has uncommitted old entries or changes."""
        leader = self.current_leader()
        core = self[leader].core if leader else None
        if core is None:
            return None

        status = core.status()
        is_current = core.log.term_at(status.last_applied) == status.term
        is_committed = is_current and core.membership_at(status.last_applied) == status.membership
        return status.membership if is_committed and not status.membership.outgoing else None

    def are_voters(self, *names: str) -> bool:
        """Whether exactly these nodes (default: all) are voters with their current disks, know it, and are ready."""
        members = self.committed_members()
        leader = self.current_leader()
        wanted = sorted(names or self.nodes)
        if members is None or len(members.voters) != len(wanted) or leader not in wanted:
            return False

        statuses = self.statuses()
        if not statuses.keys() >= set(wanted):
            return False

        term = statuses[leader].term
        ready = set()
        for name in wanted:
            status = statuses[name]
            if status.ready and status.term == term and status.every_voter() == wanted:
                ready.add((name, status.incarnation))
        return ready == {(member.node_id, member.incarnation) for member in members.voters}

    def wait_for_voters(self, *names: str, within_s: float = WAIT_S) -> None:
        self.run_until(partial(self.are_voters, *names), f"the voters {', '.join(names or self.nodes)}", within_s)

    def wait_until_equal(self, *names: str, within_s: float = WAIT_S) -> None:
        """Wait until these nodes (default: all) have applied the leader's entire log."""
        names = names or tuple(self.nodes)

        def are_equal() -> bool:
            statuses = self.statuses()
            leader = statuses.get(self.current_leader())
            applied = {statuses[name].last_applied if name in statuses else -1 for name in names}
            return leader is not None and applied == {leader.last_log_index}

        self.run_until(are_equal, f"{', '.join(names)} to reach the same state", within_s)

    def check(self, *names: str) -> None:
        """Stop the workloads and check their results. These nodes (default: all) must reach the same state."""
        self.stop_workloads()
        self.wait_until_equal(*names)

        nodes = [self[name] for name in names or self.nodes]
        for node in nodes:
            self._invariants.applied(node, node.status.last_applied, node.status.digest)
        if len({b"".join(node.replica.snapshot()) for node in nodes}) > 1:
            raise violated(
                rules.EQUAL_STATES, "the nodes have applied the same entries, but their data, sessions or locks differ"
            )

        with self.client() as client:
            for workload in self.workloads:
                workload.check(client)

    def describe(self) -> str:
        """One line per node: its state and backlog, its link from the leader, and its disk."""
        leader = self.current_leader()
        return "\n".join(
            f"{node.name}: {self._describe_process(node, leader)}; {self._describe_machine(node, leader)}"
            for node in self
        )

    def _describe_process(self, node: SimulatedNode, leader: str) -> str:
        if node.node is None:
            if node.error:
                return f"down: {node.error}"
            return "starting" if node.host else "down"

        status = node.status
        text = (
            f"{'' if node.is_up else 'paused '}{status.role} in term {status.term}, applied {status.last_applied} of "
            f"{status.last_log_index}, voters {' '.join(status.voters)}, disk {status.disk}, memory {status.memory}"
        )
        for peer in self[leader].status.peers if leader else ():
            if peer.node_id == node.name:
                text += f", {self[leader].status.last_log_index - peer.match_index} entries behind ({peer.state})"
        return text

    def _describe_machine(self, node: SimulatedNode, leader: str) -> str:
        network = self.network
        link = (leader, node.name)
        disk = "disk hung" if node.disk.is_hung else f"disk {node.disk.bytes_per_s / 1024:.0f} KiB/s"
        if leader in ("", node.name):
            return disk

        is_blocked = link in network.blocked or (node.name, leader) in network.blocked
        speed = "blocked" if is_blocked else f"{network.bandwidth(*link) / 1024:.0f} KiB/s"
        return f"{disk}, link {speed} with {network.queued_bytes(*link) >> 10} KiB queued"
