"""A student's StatefulSet as kubectl shows it, on a simulated clock. The messages are those of Kubernetes 1.34."""

from raftlab.clusters.kubernetes.release import Release
from tests.support.kubectl import Exit, made

LABELS = {"app": "rep"}
REFUSED = "error trying to reach service: dial tcp 10.244.0.5:{}: connect: connection refused"
DROPPED = "Unable to connect to the server: context deadline exceeded"
SOCKET = "   0: 00000000:{:04X} 00000000:0000 {} 00000000:00000000 00:00000000\n"  # a line of /proc/net/tcp


class FakeCluster:
    """Three correct pods of the StatefulSet `ss`, the headless Service `peers`, and the Service `front`."""

    def __init__(self, kubectl):
        self.release = Release("kind-lab", "default")
        self.now_s = 0.0
        self.changes = {}  # functions by the time at which they run
        self.logs = kubectl.logs
        self.listening = {6000}
        self.has_policy = False  # which drops the API server's connections
        self.has_cat = True

        self.container = {
            "name": "srv",
            "ports": [{"name": "rpc", "containerPort": 6000}],
            "readinessProbe": {},
            "resources": {"limits": {"memory": "16Mi"}},
            "volumeMounts": [{"name": "data", "mountPath": "/data"}],
        }
        self.template = {"metadata": {"labels": LABELS}, "spec": {"containers": [self.container]}}
        self.nodes = made(
            "StatefulSet",
            "ss",
            replicas=3,
            serviceName="peers",
            podManagementPolicy="Parallel",
            template=self.template,
            volumeClaimTemplates=[{"metadata": {"name": "data"}}],
        )
        self.port = {"port": 6000, "targetPort": "rpc", "protocol": "TCP"}
        self.peers = made("Service", "peers", clusterIP="None", publishNotReadyAddresses=True, selector=LABELS)
        self.front = made("Service", "front", clusterIP="10.96.0.7", selector=LABELS, ports=[self.port])
        self.others = [self.nodes, self.peers, self.front]
        self.pods = [self._pod(f"ss-{number}") for number in range(3)]
        self.set_state({"running": {}}, is_ready=True)

        kubectl.live_objects = lambda: self.pods + self.others
        kubectl.replies["config view"] = "https://gateway.test/clusters/lab/"
        kubectl.replies["get --raw"] = self._connect
        kubectl.replies["exec .* cat "] = self._list_sockets

    def _pod(self, name):
        volumes = [{"persistentVolumeClaim": {"claimName": f"data-{name}"}}]
        pod = made("Pod", name, containers=[self.container], restartPolicy="Always", volumes=volumes)
        pod["metadata"] |= {"labels": LABELS, "ownerReferences": [{"uid": "ss"}]}
        return pod

    def add_workload(self, kind, name, status):
        """An owner of one pod that is not a node."""
        template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": name}]}}
        self.others.append(made(kind, name, replicas=1, template=template))

        pod = made("Pod", f"{name}-x", **template["spec"])
        pod["metadata"] |= {"labels": {"app": name}, "ownerReferences": [{"uid": name}]}
        pod["status"] = {"phase": "Pending", "containerStatuses": [{"name": name, **status}]}
        self.pods.append(pod)

    def set_state(self, state, is_ready=False, **more):
        status = {"name": "srv", "image": "srv:1", "state": state, "ready": is_ready, "started": "running" in state}
        for pod in self.pods[:3]:
            conditions = [{"type": "Ready", "status": str(is_ready)}]
            pod["status"] = {"phase": "Running", "conditions": conditions, "containerStatuses": [status | more]}
        self.nodes["status"] |= {"replicas": 3, "updatedReplicas": 3, "readyReplicas": 3 * is_ready}

    def crash(self, exits, log="", **end):
        self.logs |= {(pod["metadata"]["name"], "srv"): log for pod in self.pods}
        last = {"terminated": {"exitCode": 1, "reason": "Error", **end}}
        self.set_state({"waiting": {"reason": "CrashLoopBackOff"}}, restartCount=exits - 1, lastState=last)

    def warn(self, about, reason, message):
        event = {"type": "Warning", "involvedObject": {"uid": about}, "reason": reason, "message": message}
        self.others.append(made("Event", reason) | event)

    def sleep(self, seconds):
        self.now_s += seconds
        for at_s in [at_s for at_s in self.changes if at_s <= self.now_s]:
            self.changes.pop(at_s)()

    def _connect(self, call):
        path = call.options["raw"]
        assert path.startswith("/clusters/lab/api/"), "the gateway's root is another cluster"
        if self.has_policy:
            return Exit(DROPPED)
        port = int(path.rpartition(":")[2].partition("/")[0])
        return Exit("EOF" if port in self.listening else REFUSED.format(port))

    def _list_sockets(self, _):
        if not self.has_cat:
            return Exit('exec: "cat": executable file not found in $PATH')
        return "".join(SOCKET.format(port, "0A") for port in self.listening) + SOCKET.format(6060, "01")
