"""Which pods the collector waits for, and for how long."""

import pytest

from raftlab.clusters.evidence.settling import CONTROLLER_S, JOIN_S, ROLLOUT_S, Settling
from raftlab.clusters.kubernetes.release import Release
from tests.raftlab.clusters.fake_release import UNSCHEDULABLE, use_clock
from tests.support.kubectl import chart_nodes

JUST_STARTED = {"running": {"startedAt": "1970-01-01T00:00:00Z"}}  # when the test's clock begins
LONG_RUNNING = {"running": {"startedAt": "1969-12-31T00:00:00Z"}}
GRACE_S = 30
EXITED = {"terminated": {"exitCode": 137}}


def waiting(reason):
    return {"waiting": {"reason": reason}}


def pod(state=JUST_STARTED, *, ready=False, init=None, revision="new", metadata=(), **container):
    labels = {"app.kubernetes.io/component": "server", "controller-revision-hash": revision}
    return {
        "kind": "Pod",
        "metadata": {"name": "raft-0", "labels": labels, **dict(metadata)},
        "spec": {"containers": [{"name": "raft"}]},
        "status": {
            "conditions": [{"type": "Ready", "status": str(ready)}],
            "initContainerStatuses": [{"name": "prepare", "state": init}] if init else [],
            "containerStatuses": [{"name": "raft", "state": state, **container}],
        },
    }


class Cluster:
    """A StatefulSet with one replica. It shows each list of pods for a second, and the last one forever."""

    def __init__(self, kubectl, monkeypatch):
        self.stages, self.now_s, self.shown = (), 0, []
        self.nodes = chart_nodes(replicas=1)
        self.nodes["metadata"]["generation"] = 1
        self.nodes["status"] = {"observedGeneration": 1, "updateRevision": "new"}
        kubectl.live_objects = lambda: [self.nodes, *self.stages[min(self.now_s, len(self.stages) - 1)]]
        use_clock(monkeypatch, lambda: self.now_s, self.sleep)
        self.settling = Settling(Release(name="raft"), [self.nodes], "", ROLLOUT_S, self.shown.append)

    def sleep(self, seconds):
        self.now_s += round(seconds)


@pytest.fixture
def cluster(kubectl, monkeypatch):
    return Cluster(kubectl, monkeypatch)


HEALTHY = pod(ready=True)
OUTDATED = pod(ready=True, revision="old")
STOPPING = pod(ready=True, metadata={"deletionTimestamp": f"1970-01-01T00:00:{GRACE_S}Z"})


@pytest.mark.parametrize(
    "settled",
    [
        HEALTHY,
        pod(LONG_RUNNING),
        pod(LONG_RUNNING, revision="old"),
        pod(waiting("CrashLoopBackOff")),
        pod(EXITED, restartCount=2),
        pod(waiting("ImagePullBackOff")),
        pod(waiting("CreateContainerConfigError")),
        pod(waiting("PodInitializing"), init=waiting("CrashLoopBackOff")),
        pod() | {"status": UNSCHEDULABLE},
    ],
)
def test_pod_that_works_or_needs_help_is_not_awaited(cluster, kubectl, settled):
    cluster.stages = [[settled]]

    assert cluster.settling.wait() == [settled]
    assert (len(kubectl.calls), cluster.shown) == (1, [])


@pytest.mark.parametrize(
    ("pods", "waited_s"),
    [
        ([STOPPING], GRACE_S + CONTROLLER_S),
        ([pod({"terminated": {"exitCode": 255, "reason": "Unknown"}}, restartCount=3)], ROLLOUT_S),
        ([pod() | {"status": {"phase": "Pending"}}], ROLLOUT_S),
        ([pod(waiting("ContainerCreating"))], ROLLOUT_S),
        ([pod(waiting("PodInitializing"), init=LONG_RUNNING)], ROLLOUT_S),
        ([pod(EXITED, restartCount=0)], ROLLOUT_S),
        ([pod(LONG_RUNNING, started=False)], ROLLOUT_S),
        ([pod(JUST_STARTED)], JOIN_S),
        ([], CONTROLLER_S),
        ([OUTDATED], CONTROLLER_S),
        ([HEALTHY, pod(ready=True, metadata={"name": "raft-1"})], CONTROLLER_S),
    ],
)
def test_change_that_never_ends_is_awaited_once_for_a_limited_time(cluster, pods, waited_s):
    cluster.stages = [pods]

    cluster.settling.wait()
    cluster.settling.wait()

    assert cluster.now_s == waited_s


def test_change_that_the_controller_has_not_seen_is_awaited(cluster):
    cluster.stages = [[HEALTHY]]
    cluster.nodes["metadata"]["generation"] = 2

    cluster.settling.wait()

    assert cluster.now_s == CONTROLLER_S


def test_pause_between_the_pods_of_a_rollout_is_awaited(cluster):
    cluster.stages = [*[[OUTDATED]] * 30, [HEALTHY]]
    cluster.nodes["spec"]["minReadySeconds"] = 30

    assert cluster.settling.wait() == [HEALTHY]


def test_rollout_is_awaited_to_its_end_and_each_stage_is_shown_once(cluster):
    cluster.stages = [[OUTDATED], *[[STOPPING]] * 20, [], [pod()], [pod()], [HEALTHY]]

    assert cluster.settling.wait() == [HEALTHY]
    assert cluster.settling.seen_s == cluster.now_s
    assert cluster.shown == [
        "Waiting up to 120 s for the pods:",
        "  The StatefulSet raft has pods to create or delete.",
        "  raft-0 is stopping.",
        "  raft-0 is starting.",
    ]
