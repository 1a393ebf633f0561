"""A Helm release of simulated nodes, as kubectl shows it. Kubernetes, the journal and the clock are stand-ins.

As with real pods:
- `kubectl logs` has a container's current and previous run, and nothing of an earlier pod.
- The kubelet restarts a container at once the first time, and then after 10 s. Meanwhile, only its last run is left.
- `kubectl exec` needs a running container.
- A node that restarts itself stays in its container, and one that cannot read its disk prints only an error.
- The journal is in the data directory, and shares its fate. On kind, Docker can read it without a container.
"""

import re
from functools import partial

import msgspec
import pytest

from raft_zmq import events
from raftlab.clusters import programs
from raftlab.clusters.evidence.collect import collect
from raftlab.clusters.evidence.settling import ROLLOUT_S
from raftlab.clusters.kubernetes import kind_volumes
from raftlab.clusters.kubernetes.pods import container_of
from raftlab.clusters.kubernetes.release import Release
from raftlab.simulation.core.trace import BEGIN_S
from raftlab.simulation.nodes.cluster import SimulatedCluster
from raftlab.verdict.command import check_folder
from raftlab.verdict.parsers.evidence_file import read_manifest, write_manifest
from raftlab.verdict.words import utc
from tests.raftlab.clusters.fake_release import BOUND_CLAIM, UNSCHEDULABLE, use_clock
from tests.support.kubectl import Exit, Kubectl, chart_nodes, made

START_S = 1.0  # of a container
BACKOFF_S = 10.0
KUBELET_S = 0.1  # between its rounds
CLIENT_LOG = "Step 1\nRESULT: passed, 1 of 1 steps passed\n"
REFUSED = Exit("Error from server")


class Replica:
    """A node with its volume and its pod. `containers` has the lines of each run, and is None without a pod."""

    def __init__(self, node, clock):
        self.node = node
        self.name = node.name
        self.containers = None
        self.start_at_s = None
        self.started = ""
        self.is_schedulable = True
        self.journal = []
        self.processes = []  # all lines that each one printed
        self._clock = clock
        self._term = 0

        node.observers = [self._log]
        node._run = partial(self._run_process, node._run)

    @property
    def is_running(self):
        return self.node.host is not None

    @property
    def printed(self):
        return [line for process in self.processes for line in process]

    def _run_process(self, run_node, host, recovers):
        self.processes.append([])
        run_node(host, recovers)
        if self.node.error:  # the number keeps a lost line apart from the same error of a later start
            self._print(f"raft-node: {self.node.error} (start {len(self.processes)})")

    def _log(self, node, event):
        if isinstance(event, events.NodeStarted | events.StorageRepaired):
            self._term = node.node.parts.raft.status().term
        term = getattr(event, "term", self._term)
        self._term = max(self._term, term)

        name = events.name_of(type(event))
        head = {"ts": self._clock(), "level": event.level, "event": name, "node": self.name, "term": term}
        line = msgspec.json.encode(head | msgspec.structs.asdict(event)).decode()
        self._print(line)
        self.journal.append(line)

    def _print(self, line):
        self.processes[-1].append(line)
        self.containers[-1].append(line)


class SimulatedRelease:
    """With `keeps_all_lines`, it stands for local nodes, whose files have every line that they ever printed."""

    def __init__(self, seed, nodes):
        self.cluster = SimulatedCluster(seed, nodes=0, start=False)
        self.replicas = {}
        self.history = ""
        self.allows_exec = True
        self.keeps_all_lines = False
        self.is_on_kind = True
        self.start_s = START_S
        self._last_s = 0.0
        self._installed = self.clock()

        initial = [self.cluster.add_node(f"raft-{number}") for number in range(nodes)]
        self._members = ",".join(node.member for node in initial)
        for node in initial:
            self.add_replica(node)

    def now_s(self):
        """Like a real clock, it never shows the same time twice."""
        self._last_s = max(self._last_s + 2e-6, BEGIN_S + self.cluster.now_s)
        return self._last_s

    def clock(self):
        return utc(self.now_s())

    def verdict(self, folder):
        """Run the real collector and checker. The nodes keep running meanwhile, and new pods start."""
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(programs, "run", self._kubectl(folder).run)
            patch.setattr(kind_volumes, "copy_text", self._copy_text)
            use_clock(patch, self.now_s, self._run_while_collecting)
            release = Release("kind-lab" if self.is_on_kind else "prod")
            wait_s = 0 if self.keeps_all_lines else ROLLOUT_S
            collect(release, "raft", folder, folder / "removed", wait_s=wait_s, show=lambda _: None)

        if self.keeps_all_lines:
            write_manifest(folder, msgspec.structs.replace(read_manifest(folder), directory="local"))
        return check_folder(folder)[1]

    def _run_while_collecting(self, seconds):
        """A container that has exited stays in its back-off, so that the truth does not change unseen."""
        for replica in [] if self.keeps_all_lines else self.with_pods():
            if not replica.containers:
                self._keep_running(replica)
        self.cluster.run_for(seconds)

    # -- pods

    def add_replica(self, node):
        node.settings["members"] = self._members
        self.replicas[node.name] = Replica(node, self.clock)
        self.create_pods(self.replicas[node.name])

    def with_pods(self):
        return [replica for replica in self.replicas.values() if replica.containers is not None]

    def create_pods(self, *replicas):
        for replica in replicas:
            replica.containers = []
            replica.start_at_s = None

    def delete_pods(self, *replicas):
        self.terminate(*replicas)
        for replica in replicas:
            replica.containers = None

    def terminate(self, *replicas):
        """Send SIGTERM, and SIGKILL after the grace period."""
        for replica in replicas:
            replica.node.stop()
        for _ in range(30):
            if any(replica.is_running for replica in replicas):
                self.cluster.run_for(KUBELET_S)
        for replica in replicas:
            replica.node.kill()

    def run_for(self, seconds):
        for _ in range(round(seconds / KUBELET_S)):
            for replica in self.with_pods():
                self._keep_running(replica)
            self.cluster.run_for(KUBELET_S)

    def _keep_running(self, replica):
        if replica.is_running or not (replica.containers or replica.is_schedulable):
            return

        if replica.start_at_s is None:
            replica.start_at_s = self.cluster.now_s + (BACKOFF_S if len(replica.containers) > 1 else self.start_s)
        elif self.cluster.now_s >= replica.start_at_s:
            replica.start_at_s = None
            replica.containers.append([])
            replica.started = self.clock()
            replica.node.start()

    def readable_lines(self, replica):
        """The lines that some call of kubectl or Docker can get."""
        if self.keeps_all_lines:
            return set(replica.printed)

        runs = (replica.containers or [])[-2 if replica.is_running else -1 :]
        has_journal = self.allows_exec if replica.is_running else self.is_on_kind and self._is_expected(replica)
        return set(replica.journal if has_journal else []).union(*runs)

    def _is_expected(self, replica):
        """Whether the node has a pod, or all running nodes that can be asked say that it is a member."""
        statuses = [each.node.status for each in self.with_pods() if each.node.is_up and self.allows_exec]
        known = [(*status.voters, *status.learners) for status in statuses if status.voters]
        return replica.containers is not None or (known and all(replica.name in members for members in known))

    def _copy_text(self, source):
        pod = re.fullmatch(
            r"worker:/var/local-path-provisioner/pvc-1_raft_data-(.+)/data/journal/events.jsonl", source
        )[1]
        return "" if self.keeps_all_lines else _text(self.replicas[pod].journal)

    # -- kubectl

    def _kubectl(self, folder):
        kubectl = Kubectl(folder)
        kubectl.objects = [made("ConfigMap", "raft") | {"data": {"raft.yaml": "data_dir: /var/lib/raft/data"}}]
        kubectl.live_objects = lambda: [self._statefulset(), *self._pods(), *self._claims()]
        kubectl.logs = {("client", "history"): self.history, ("client", "client"): CLIENT_LOG}
        kubectl.replies = {" logs raft-": self._log, " exec ": self._execute}
        return kubectl

    def _execute(self, call):
        replica = self.replicas[call.words[1]]
        if not (self.allows_exec and replica.is_running):
            return REFUSED
        if "/status" in call.line:
            return msgspec.json.encode(replica.node.status).decode() if replica.node.is_up else ""
        return "" if self.keeps_all_lines else _text(replica.journal)

    def _runs_of(self, replica):
        return [replica.printed] if self.keeps_all_lines else replica.containers

    def _log(self, call):
        replica = self.replicas[call.words[1]]
        runs = self._runs_of(replica)[: -1 if "previous" in call.options and replica.is_running else None]
        return _text(runs[-1]) if runs else REFUSED

    def _statefulset(self):
        nodes = chart_nodes()
        nodes["metadata"]["creationTimestamp"] = self._installed
        nodes["spec"] |= {"replicas": len(self.with_pods()), "volumeClaimTemplates": [{"metadata": {"name": "data"}}]}
        container_of(nodes)["volumeMounts"] = [{"name": "data", "mountPath": "/var/lib/raft"}]
        return nodes

    def _claims(self):
        for name in self.replicas:
            claim = made("PersistentVolumeClaim", f"data-{name}", **BOUND_CLAIM["spec"])
            claim["metadata"] |= BOUND_CLAIM["metadata"]
            yield claim

    def _pods(self):
        replicas = self.replicas.values() if self.keeps_all_lines else self.with_pods()
        pods = list(map(self._node_pod, replicas))
        if self.history:
            completed = {"state": {"terminated": {"reason": "Completed", "exitCode": 0}}}
            pods.append(_pod("client", "client", client=completed, history=completed))
            pods[-1]["metadata"] |= {"creationTimestamp": self._installed, "annotations": {"helm.sh/hook": ""}}
        return pods

    def _node_pod(self, replica):
        pod = _pod(replica.name, "server", raft=self._container_status(replica))
        if not self._runs_of(replica) and not replica.is_schedulable:
            pod["status"] = UNSCHEDULABLE
        elif replica.node.is_up and replica.node.status.leader_id:
            pod["status"]["conditions"] = [{"type": "Ready", "status": "True"}]
        return pod

    def _container_status(self, replica):
        """Readiness lags, so a running container always claims it."""
        runs = len(self._runs_of(replica))
        if replica.is_running:
            return {"state": {"running": {"startedAt": replica.started}}, "restartCount": runs - 1, "ready": True}
        if not runs:
            return {"state": {"waiting": {"reason": "ContainerCreating"}}, "restartCount": 0}
        return {
            "state": {"waiting": {"reason": "CrashLoopBackOff"}},
            "lastState": {"terminated": {"reason": "Error", "exitCode": 1}},
            "restartCount": runs - 1,
        }


def _pod(name, component, **containers):
    labels = {"app.kubernetes.io/instance": "raft", "app.kubernetes.io/component": component}
    pod = made("Pod", name, labels, containers=[{"name": container} for container in containers])
    pod["status"]["containerStatuses"] = [{"name": container, **status} for container, status in containers.items()]
    return pod


def _text(lines):
    return "".join(f"{line}\n" for line in lines)
