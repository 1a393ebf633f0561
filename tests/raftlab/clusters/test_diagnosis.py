"""A proven mistake in the nodes' objects ends the wait. Everything else is shown while the wait goes on."""

from functools import partial
from types import SimpleNamespace

import pytest

from raft_zmq.waiting import wait
from raftlab.clusters.evidence.allowed import allowed_finding
from raftlab.clusters.kubernetes import pod_states, release_diagnosis
from raftlab.clusters.kubernetes.diagnosis import diagnose
from raftlab.clusters.kubernetes.diagnosis.reading import read_objects
from raftlab.clusters.kubernetes.diagnosis.watching import DeploymentError, watch
from raftlab.clusters.kubernetes.objects import is_rolled_out
from tests.raftlab.clusters.fake_cluster import FakeCluster
from tests.support.kubectl import made

TIMEOUT_S = 180
NO_HOST = "dial tcp: lookup ss-1.{}.svc.cluster.local on 10.96.0.10:53: no such host"
NO_CPU = "0/1 nodes are available: 1 Insufficient cpu. preemption: not helpful"
APART = (
    "0/1 nodes are available: 1 node(s) didn't match pod anti-affinity rules. no new claims to deallocate, "
    "preemption: 0/1 nodes are available: 1 No preemption victims found for incoming pod."
)
PROBE_REFUSED = (
    'Readiness probe failed: Get "http://10.244.0.41:8000/readyz": dial tcp 10.244.0.41:8000: connect: '
    "connection refused"
)
QUOTA = (
    'create Pod ss-2 in StatefulSet ss failed error: pods "ss-2" is forbidden: exceeded quota: all, requested: pods=1'
)
PANIC = "panic: index out of range\n\ngoroutine 1 [running]:\nerrors.New()\n\t/src/main.go:7\n"


@pytest.fixture
def cluster(kubectl, monkeypatch):
    cluster = FakeCluster(kubectl)
    clock = SimpleNamespace(monotonic=lambda: cluster.now_s, sleep=cluster.sleep)
    for module in (
        "raft_zmq.waiting",
        "raftlab.clusters.kubernetes.diagnosis.watching",
    ):  # threads of other tests may still sleep
        monkeypatch.setattr(f"{module}.time", clock)
    return cluster


def deploy(cluster, data_dir="/data/raft", service="front"):
    read = partial(read_objects, cluster.release, "", data_dir, nodes="app=rep", service=service)
    return watch(cluster.release, read, partial(wait, lambda: is_rolled_out(cluster.nodes)), TIMEOUT_S, verifies=True)


def heal(cluster, at_s):
    cluster.changes[at_s] = lambda: cluster.set_state({"running": {}}, is_ready=True)


def waiting(reason, message=""):
    return lambda cluster: cluster.set_state({"waiting": {"reason": reason, "message": message}})


def unresolved(cluster, domain="peers.default"):
    cluster.set_state({"running": {}})
    cluster.logs["ss-0", "srv"] = NO_HOST.format(domain)


def changed(part, *, then=lambda _: None, **fields):
    def change(cluster):
        found = getattr(cluster, part)
        found.get("spec", found).update(fields)
        then(cluster)

    return change


def behind_a_policy(target_port, **state):
    return changed("port", targetPort=target_port, then=lambda cluster: vars(cluster).update(state, has_policy=True))


def without_the_service(cluster):
    cluster.others.remove(cluster.peers)
    unresolved(cluster)


def only_the_first_pod(cluster):
    del cluster.pods[1:]
    unresolved(cluster)


def over_the_quota(cluster):
    cluster.set_state({"running": {}})
    del cluster.pods[2]
    cluster.warn("ss", "FailedCreate", QUOTA)


def unscheduled(cluster, message=NO_CPU):
    cluster.set_state({})
    for pod in cluster.pods:
        condition = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message}
        pod["status"] = {"phase": "Pending", "conditions": [condition]}


def unbound(cluster):
    unscheduled(cluster, "0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims.")
    cluster.others.append(made("PersistentVolumeClaim", "data-ss-0") | {"status": {"phase": "Pending"}})
    cluster.warn("data-ss-0", "ProvisioningFailed", 'storageclass.storage.k8s.io "fast" not found')


def on_an_empty_dir(cluster):
    del cluster.nodes["spec"]["volumeClaimTemplates"]
    cluster.template["spec"]["volumes"] = [{"name": "data", "emptyDir": {}}]


def without_its_config_map(cluster):
    waiting("ContainerCreating")(cluster)
    cluster.warn("ss-0", "FailedMount", 'MountVolume.SetUp failed for volume "config" : configmap "peers" not found')


def old_pull_error(cluster):
    waiting("ImagePullBackOff", 'Back-off pulling image "srv:1"')(cluster)
    cluster.warn("ss-0", "Failed", 'Failed to pull image "srv:1": pull access denied')


def crashes(log="", **end):
    return lambda cluster: cluster.crash(3, log, **end)


def has_just_restarted(cluster):
    cluster.set_state({"running": {}}, restartCount=1, lastState={"terminated": {"exitCode": 2}})
    cluster.logs["ss-0", "srv", "--previous"] = "invalid log_level"


def as_deployments(cluster):
    """Each node has its own ReplicaSet, and a database's StatefulSet runs beside them."""
    cluster.others.remove(cluster.nodes)
    for pod in cluster.pods:
        name = f"set-{pod['metadata']['name']}"
        cluster.others.append(made("ReplicaSet", name, replicas=1, template=cluster.template))
        pod["metadata"]["ownerReferences"] = [{"uid": name}]
    cluster.add_workload("StatefulSet", "database", NO_IMAGE)
    cluster.set_state(NO_IMAGE["state"])


def violates_the_policy(cluster):
    cluster.set_state({"running": {}})
    del cluster.pods[2]
    cluster.warn("ss", "FailedCreate", 'pods "ss-2" is forbidden: violates PodSecurity "restricted:latest"')


NO_IMAGE = {"image": "srv:1", "state": {"waiting": {"reason": "ErrImagePull", "message": "srv:1: not found"}}}
NEVER = 'Container image "srv:1" is not present with pull policy of Never'
MISTAKES = {  # the change, and the object, the field and a part of the explanation
    "missing image": (waiting("ErrImagePull", '"srv:1": srv:1: not found'), "pod/ss-0", "image", "not found"),
    "reason only in an event": (old_pull_error, "pod/ss-0", "image", "pull access denied"),
    "never pulled": (waiting("ErrImageNeverPull", NEVER), "pod/ss-0", "image", "`images`"),
    "image of Deployments": (as_deployments, "pod/ss-0", "image", "not found"),
    "Pod Security": (violates_the_policy, "statefulset/ss", "", "violates PodSecurity"),
    "UDP": (changed("port", protocol="UDP"), "service/front", "protocol", "forwards UDP to rpc"),
    "serviceName": (changed("nodes", serviceName="ss", then=unresolved), "statefulset/ss", "serviceName", "not peers"),
    "no Service": (without_the_service, "statefulset/ss", "serviceName", "no Service peers"),
    "namespace": (partial(unresolved, domain="peers.raft"), "statefulset/ss", "namespace", "not raft"),
    "not headless": (changed("peers", clusterIP="10.0.0.1", then=unresolved), "service/peers", "clusterIP", "None"),
    "no addresses": (
        changed("peers", publishNotReadyAddresses=False, then=unresolved),
        "service/peers",
        "publishNotReadyAddresses",
        "DNS",
    ),
    "ordered": (
        changed("nodes", podManagementPolicy="OrderedReady", then=only_the_first_pod),
        "statefulset/ss",
        "podManagementPolicy",
        "Parallel",
    ),
    "selector": (changed("front", selector={"app": "raft"}), "service/front", "selector", "have app=rep"),
    "peers' selector": (changed("peers", selector={"a": "b"}), "service/peers", "selector", "no label a"),
    "targetPort": (changed("port", targetPort=6060), "service/front", "targetPort", "ss-0 refuses"),
    "targetPort behind a policy": (behind_a_policy(6060), "service/front", "targetPort", "ss-0 refuses"),
    "port name": (changed("port", targetPort="grpc"), "service/front", "targetPort", "grpc"),
    "emptyDir": (on_an_empty_dir, "statefulset/ss", "volumeClaimTemplates", "emptyDir volume data"),
    "mount path": (
        changed("container", volumeMounts=[{"name": "data", "mountPath": "/dat"}]),
        "statefulset/ss",
        "volumeMounts",
        "mounted at /dat",
    ),
    "anti-affinity": (partial(unscheduled, message=APART), "pod/ss-0", "podAntiAffinity", "rules. Fix Use preferred"),
    "memory": (crashes(reason="OOMKilled", exitCode=137), "pod/ss-0", "limits.memory", "16Mi"),
    "dynamic binary": (crashes("exec /srv: no such file or directory\n"), "pod/ss-0", "image", "CGO_ENABLED=0"),
    "command": (crashes(reason="StartError", message='exec: "/s": no such file'), "pod/ss-0", "command", '"/s"'),
}


@pytest.mark.parametrize("name", MISTAKES)
def test_mistake_ends_the_wait_with_its_cause(cluster, name):
    change, target, field, text = MISTAKES[name]
    change(cluster)

    with pytest.raises(DeploymentError) as caught:
        deploy(cluster)

    first = caught.value.findings[0]
    assert (first.target, first.field.endswith(field)) == (target, True)
    assert cluster.now_s <= 30

    *lines, command = str(caught.value).splitlines()
    assert text in " ".join(" ".join(lines).split())
    assert len(lines) <= 10
    assert all(len(line) <= 76 and line.isprintable() for line in lines)
    assert "kubectl --context=kind-lab --namespace=default " in command


def label_as_in_the_chart(objects, component):
    labels = {"app.kubernetes.io/instance": "ss", "app.kubernetes.io/component": component}
    for found in objects:
        found["metadata"]["labels"] = found["metadata"]["labels"] | labels


@pytest.mark.parametrize("name", ["mount path", "UDP"])
def test_release_is_diagnosed_with_its_data_directory_and_service(cluster, monkeypatch, name):
    """Both mistakes leave the pods ready, so nothing else would stop the deployment."""
    change, _, field, _ = MISTAKES[name]
    change(cluster)
    cluster.front["metadata"]["name"] = "service-ss"
    label_as_in_the_chart([cluster.template, *cluster.pods, *cluster.others], "server")
    monkeypatch.setattr(release_diagnosis, "find_nodes", lambda _: cluster.nodes)
    monkeypatch.setattr(release_diagnosis, "settings_of", lambda *_: {"data_dir": "/data/raft"})

    with pytest.raises(DeploymentError) as caught:
        release_diagnosis.wait_for_nodes(cluster.release, cluster.nodes, TIMEOUT_S)

    assert caught.value.findings[0].field.endswith(field)
    assert release_diagnosis.diagnose_nodes(cluster.release, cluster.nodes) == caught.value.findings


def test_nodes_that_wait_for_their_secret_are_explained_by_its_job(cluster):
    waiting("ContainerCreating")(cluster)
    cluster.add_workload("Job", "keygen", {"state": {"waiting": {"reason": "ErrImagePull"}}})
    label_as_in_the_chart([cluster.template, *cluster.pods, *cluster.others], "server")
    label_as_in_the_chart([cluster.pods[-1], cluster.others[-1]], "keygen")

    with pytest.raises(DeploymentError, match="An image cannot be pulled"):
        release_diagnosis.wait_until_running(cluster.release, cluster.nodes, TIMEOUT_S, print)


def test_image_that_was_changed_in_a_running_pod_is_named(cluster):
    """The status and the log are still those of the previous image."""
    pull_error = {"waiting": {"reason": "ErrImagePull", "message": "srv:typo: not found"}}
    cluster.set_state(pull_error, lastState={"terminated": {"exitCode": 0}})
    cluster.logs["ss-0", "srv"] = "Shutting down\n"
    cluster.pods[0]["spec"]["containers"][0]["image"] = "srv:typo"

    with pytest.raises(DeploymentError) as caught:
        deploy(cluster)

    first = caught.value.findings[0]
    assert (first.evidence, first.log, first.arguments[0]) == ("srv:typo", (), "describe")


@pytest.mark.parametrize("has_event", [False, True])
@pytest.mark.parametrize("reason", ["ErrImagePull", "ContainerCreating"])
def test_run_folder_gets_no_signed_url_from_a_failed_pull(cluster, reason, has_event):
    error = 'Failed to pull image "srv:1": GET https://blobs.example/a?Signature=correct-horse: 403 Forbidden'
    waiting(reason, error)(cluster)
    if has_event:
        cluster.warn("ss-0", "Failed", error)

    said = allowed_finding(diagnose(read_objects(cluster.release, ""))[0]).sentence()

    assert "403 Forbidden" in said
    assert "correct-horse" not in said


def init_container_retries(cluster):
    cluster.crash(9, "database is starting up\n")
    for pod in cluster.pods:
        pod["status"]["initContainerStatuses"] = [pod["status"]["containerStatuses"][0] | {"name": "needs-db"}]
        pod["status"]["containerStatuses"] = [{"name": "srv", "state": {"waiting": {"reason": "PodInitializing"}}}]


def warned(change, reason, message):
    def warn(cluster):
        change(cluster)
        cluster.warn("ss-0", reason, message)
        cluster.warn("ss-0", "BackOff", "Back-off restarting failed container")

    return warn


def lacks_its_pull_secret(cluster):
    waiting("ErrImagePull", "401 Unauthorized")(cluster)
    for pod in cluster.pods:
        pod["spec"]["imagePullSecrets"] = [{"name": "late"}]


def waits_for_the_provisioner(cluster):
    """With WaitForFirstConsumer, the scheduler reports nothing."""
    unbound(cluster)
    cluster.pods[0]["status"] = {"phase": "Pending"}
    del cluster.pods[1:]


def runs(cluster):
    cluster.set_state({"running": {}})


UNPROVEN = {  # the change, and a part of the evidence
    "no registry": (waiting("ErrImagePull", "connect: connection refused"), "connection refused"),
    "late pull Secret": (lacks_its_pull_secret, "401 Unauthorized"),
    "missing Secret": (waiting("CreateContainerConfigError", 'secret "a" not found'), 'secret "a" not found'),
    "missing ConfigMap": (without_its_config_map, '"peers" not found'),
    "missing key": (crashes("raft-node: /etc/raft/cluster.secret does not exist.\n"), "cluster.secret does not"),
    "init container": (init_container_retries, "The init container needs-db has exited."),
    "claim": (unbound, '"fast" not found'),
    "provisioner": (waits_for_the_provisioner, "data-ss-0 is not bound Warning ProvisioningFailed"),
    "quota": (over_the_quota, "exceeded quota: all"),
    "no CPU": (unscheduled, "Insufficient cpu"),
    "hostPort": (partial(unscheduled, message="1 node(s) didn't have free ports"), "free ports"),
    "unknown warning": (warned(waiting("ContainerCreating"), "Novel", "no space left"), "Novel: no space left"),
    "readiness probe": (warned(runs, "Unhealthy", PROBE_REFUSED), "10.244.0.41:8000: connect"),
    "liveness probe": (warned(crashes(exitCode=137), "Unhealthy", "Liveness probe failed"), "Liveness probe"),
    "silent since its restart": (has_just_restarted, "Log invalid log_level"),
    "permission": (crashes("open /data: Permission denied\nbye\n"), "Permission denied bye"),
    "panic": (crashes("error: no peers\n" * 20 + PANIC), "Log panic: index out of range"),
    "flood": (crashes("error \x1b[2J" + "x " * 5000), "Log error"),
    "no warning at all": (runs, "The container srv runs, but the pod is not ready."),
}


@pytest.mark.parametrize("name", UNPROVEN)
def test_evidence_is_shown_while_waiting_and_at_the_timeout(cluster, name, capsys):
    change, text = UNPROVEN[name]
    change(cluster)

    with pytest.raises(DeploymentError) as caught:
        deploy(cluster)

    assert cluster.now_s > TIMEOUT_S
    assert not any(finding.field for finding in caught.value.findings)
    shown = capsys.readouterr().out
    assert shown.count("Waiting up to") == 1
    for output in (shown, str(caught.value)):
        assert text in " ".join(output.split())
        assert all(line.isprintable() for line in output.splitlines())
        assert len(output.splitlines()) <= 12


def test_slow_start_is_silent_while_it_makes_progress(cluster, capsys):
    unbound(cluster)
    cluster.changes = {25: partial(waiting("ContainerCreating"), cluster), 50: partial(runs, cluster)}
    heal(cluster, 75)

    assert deploy(cluster) == []
    assert capsys.readouterr().out == ""


def test_crash_loop_is_shown_although_its_state_keeps_changing(cluster, capsys):
    states = (crashes("panic: no peers\n"), runs)
    runs(cluster)
    cluster.changes = {at_s: partial(states[at_s // 10 % 2], cluster) for at_s in range(0, 60, 10)}
    heal(cluster, 60)

    assert deploy(cluster) == []
    assert "has exited" in capsys.readouterr().out


def test_crash_after_a_slow_start_is_shown_without_further_silence(cluster, capsys):
    unbound(cluster)
    cluster.changes = {25: partial(crashes("invalid log_level"), cluster)}
    heal(cluster, 45)

    assert deploy(cluster) == []
    assert "invalid log_level" in capsys.readouterr().out


def test_slow_progress_is_shown_before_the_timeout(cluster, capsys):
    def advance(stage):
        for pod in ("ss-0", "ss-1", "ss-2"):
            cluster.warn(pod, stage, "takes its time")

    cluster.changes = {at_s: partial(advance, f"Stage{at_s}") for at_s in range(0, TIMEOUT_S + 20, 20)}
    runs(cluster)

    with pytest.raises(DeploymentError):
        deploy(cluster)
    assert "So far" in capsys.readouterr().out


def test_job_is_no_evidence_between_its_exit_and_its_completion(cluster):
    cluster.add_workload("Job", "init", {"state": {"terminated": {"exitCode": 0, "reason": "Completed"}}})
    cluster.pods[-1]["spec"]["restartPolicy"] = "Never"

    assert pod_states.why_not_ready(cluster.release, "", 4) == ""


def test_warning_about_a_config_map_that_has_come_is_not_shown(cluster):
    without_its_config_map(cluster)
    cluster.others.append(made("ConfigMap", "peers"))

    assert pod_states.why_not_ready(cluster.release, "", 3).endswith("pod/ss-0: ContainerCreating.")


@pytest.mark.parametrize(
    ("change", "is_shown"),
    [
        (crashes(reason="OOMKilled", exitCode=137), False),
        (runs, False),
        (lambda cluster: cluster.set_state({"running": {}}, started=False), True),
        (crashes(exitCode=137), True),
    ],
    ids=["other cause", "has succeeded since", "still fails", "may have killed it"],
)
def test_failed_startup_probe_is_shown_only_if_it_may_be_the_cause(cluster, change, is_shown):
    cluster.container["startupProbe"] = {}
    warned(change, "Unhealthy", "Startup probe failed: connection refused")(cluster)

    assert ("Startup probe" in pod_states.why_not_ready(cluster.release, "", 3)) == is_shown


def stops_slowly_after_the_quota_was_raised(cluster):
    cluster.set_state({"running": {}})
    cluster.warn("ss", "FailedCreate", QUOTA)
    cluster.pods[2]["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"


def is_probed_late(cluster):
    cluster.container["readinessProbe"] = {"initialDelaySeconds": TIMEOUT_S - 20, "periodSeconds": 10}
    cluster.peers["spec"]["publishNotReadyAddresses"] = False
    unresolved(cluster)


HEALING = {
    "quota was raised": stops_slowly_after_the_quota_was_raised,
    "first probe comes late": is_probed_late,
    "killed three times": crashes(exitCode=137),
    "machine restarted three times": crashes(exitCode=255, reason="Unknown"),
    "slow start after one OOM kill": lambda cluster: cluster.set_state(
        {"running": {}}, restartCount=1, lastState={"terminated": {"exitCode": 137, "reason": "OOMKilled"}}
    ),
    "slow start after one start error": lambda cluster: cluster.set_state(
        {"running": {}}, restartCount=1, lastState={"terminated": {"reason": "StartError", "message": 'exec: "/s"'}}
    ),
    "slow pull": waiting("ContainerCreating"),
    "registry times out": waiting("ErrImagePull", "failed to copy: context deadline exceeded"),
    "one crash": lambda cluster: cluster.crash(1, "panic: no peers"),
    "crashes until DNS is ready": lambda cluster: cluster.crash(4, NO_HOST.format("peers.default")),
    "names are not published yet": unresolved,
    "claim is being provisioned": partial(unscheduled, message="pod has unbound immediate PersistentVolumeClaims"),
}


@pytest.mark.parametrize("name", HEALING)
def test_what_may_heal_is_waited_for(cluster, name):
    HEALING[name](cluster)
    heal(cluster, TIMEOUT_S - 10)

    assert deploy(cluster) == []


def test_finding_that_goes_away_restarts_its_timeout(cluster):
    fail = partial(waiting("ErrImagePull", "not found"), cluster)
    fail()
    cluster.changes = {15: partial(waiting("ContainerCreating"), cluster), 25: fail}
    heal(cluster, 40)

    assert deploy(cluster) == []


def test_broken_pods_of_the_previous_revision_do_not_fail_a_correcting_upgrade(cluster):
    waiting("ErrImagePull", "not found")(cluster)
    cluster.nodes["status"]["updateRevision"] = "new"
    heal(cluster, 60)

    assert deploy(cluster) == []


def test_machine_that_starts_on_demand_is_waited_for(cluster, capsys):
    cluster.release.context = "cloud"
    unscheduled(cluster, APART)
    heal(cluster, 200)

    assert len(pod_states.wait_until_ready(cluster.release, "", 3)) == 3
    assert capsys.readouterr().out.count("anti-affinity rules") == 1


def has_a_native_sidecar(cluster):
    cluster.port["targetPort"] = "proxy"
    sidecar = {"name": "proxy", "restartPolicy": "Always", "ports": [{"name": "proxy", "containerPort": 7000}]}
    for pod in cluster.pods:
        pod["spec"]["initContainers"] = [sidecar]


EXITS = {"restartCount": 9, "state": {"terminated": {"exitCode": 1}}}
LEGAL = {
    "port of a native sidecar": has_a_native_sidecar,
    "Deployment that exits until there is a leader": lambda cluster: cluster.add_workload("ReplicaSet", "app", EXITS),
    "Service of a pod that starts later": lambda cluster: cluster.others.append(
        made("Service", "client", clusterIP="10.96.0.8", selector={"app": "client"})
    ),
    "TCP and UDP": lambda cluster: cluster.front["spec"]["ports"].append(cluster.port | {"protocol": "UDP"}),
    "as it is": lambda _: None,
    "undeclared port that listens": changed("port", targetPort=7000, then=lambda cluster: cluster.listening.add(7000)),
    "undeclared port that listens behind a policy": behind_a_policy(7000, listening={6000, 7000}),
    "undeclared port of an image without cat": behind_a_policy(7000, has_cat=False),
    "undeclared port in a sandbox that lists no listeners": behind_a_policy(7000, listening=set()),
    "Service of a client that has not started": lambda cluster: cluster.others.append(
        made("Service", "client", clusterIP="None", selector={"app": "client"})
    ),
    "names only for ready pods": changed("peers", publishNotReadyAddresses=False),
    "failed lookup at the start": lambda cluster: cluster.logs.update(
        {("ss-0", "srv"): NO_HOST.format("other.default")}
    ),
    "earlier crashes": lambda cluster: cluster.set_state(
        {"running": {}}, is_ready=True, restartCount=9, lastState={"terminated": {"reason": "OOMKilled"}}
    ),
}


@pytest.mark.parametrize("name", LEGAL)
def test_working_deployment_has_no_finding(cluster, name):
    LEGAL[name](cluster)

    assert deploy(cluster) == []
    assert cluster.now_s == 0


def test_obsolete_job_does_not_end_the_wait_for_slow_nodes(cluster):
    cluster.add_workload("Job", "init-old", NO_IMAGE)
    runs(cluster)
    heal(cluster, 100)

    assert [found.target for found in deploy(cluster)] == ["pod/init-old-x"]


def test_port_that_nobody_may_need_is_only_a_warning(cluster):
    cluster.front["spec"]["ports"].append({"port": 9090, "targetPort": "metrics"})

    assert [found.may_heal for found in deploy(cluster)] == [True]


def test_service_is_not_blamed_unless_it_is_known_to_be_for_the_nodes(cluster):
    cluster.front["spec"]["selector"] = {"app": "client"}

    assert deploy(cluster, service="") == []


def test_nodes_without_a_data_directory_need_no_volume(cluster):
    on_an_empty_dir(cluster)

    assert deploy(cluster, data_dir="") == []


def test_unproven_suspicion_is_only_a_warning(cluster):
    cluster.peers["spec"]["clusterIP"] = "10.0.0.1"

    assert [found.field for found in deploy(cluster)] == ["spec.clusterIP"]


def test_reason_of_kubernetes_explains_missing_pods(cluster):
    assert pod_states.why_not_ready(cluster.release, "", 3) == ""

    over_the_quota(cluster)
    assert "exceeded quota" in pod_states.why_not_ready(cluster.release, "", 3)


def test_exit_code_of_a_pod_is_its_result_but_a_missing_image_is_an_error(cluster):
    del cluster.pods[1:]
    cluster.pods[0]["spec"]["restartPolicy"] = "Never"

    cluster.set_state({"terminated": {"exitCode": 3}})
    cluster.pods[0]["status"]["containerStatuses"].append({"name": "injected", "state": {"running": {}}})
    assert pod_states.wait_until_exited(cluster.release, "ss-0", ["srv"], TIMEOUT_S) == 3

    waiting("ErrImagePull", "not found")(cluster)
    with pytest.raises(DeploymentError, match="cannot be pulled"):
        pod_states.wait_until_exited(cluster.release, "ss-0", ["srv"], TIMEOUT_S)


def test_label_that_the_leader_gives_itself_is_waited_for(cluster):
    leader = cluster.front["spec"]["selector"] = {"app": "rep", "role": "leader"}
    with pytest.raises(DeploymentError, match="no label role"):
        deploy(cluster)

    cluster.set_state({"running": {}})
    heal(cluster, cluster.now_s + 60)
    cluster.changes[cluster.now_s + 70] = lambda: cluster.pods[0]["metadata"].update(labels=leader)
    assert deploy(cluster) == []


def test_label_that_may_still_appear_gets_no_fix(cluster):
    cluster.front["spec"]["selector"] = {"app": "rep", "role": "leader"}
    cluster.set_state({"running": {}})

    findings = diagnose(read_objects(cluster.release, "", "/data/raft", nodes="app=rep", service="front"))

    assert [(found.field, found.fix) for found in findings if "no label role" in found.evidence] == [("", "")]


def test_lookup_of_a_pod_that_has_not_started_proves_nothing_about_its_service(cluster):
    cluster.peers["spec"]["clusterIP"] = "10.0.0.1"
    unresolved(cluster)
    cluster.pods[1]["status"] = {"phase": "Pending"}
    heal(cluster, 60)

    assert [found.may_heal for found in deploy(cluster)] == [True]
