"""Commands that need any one node do not depend on raft-0, whose machine is stopped."""

import json

from raftlab.clusters.backups.online import OnlineNodes
from raftlab.experiments.drills.kubernetes import KubernetesDrillCluster
from raftlab.experiments.drills.situation import DrillState
from raftlab.experiments.our_nodes.kubernetes import Kubernetes
from tests.support.kubectl import Exit, made

NO_ROUTE = Exit("error dialing backend: no route to host")


def test_experiment_gets_its_keys_from_another_node(kubectl):
    kubectl.objects = [made("ConfigMap", "raft")]
    kubectl.replies = {"exec": lambda call: f"keys from {call.words[1]}\n", "raft-0": NO_ROUTE}
    nodes = Kubernetes()
    nodes._name, nodes._replicas = "raft", 3

    assert nodes._config == "keys from raft-1\n"


def test_backup_waits_for_the_pod_only_once(kubectl):
    statuses = json.dumps([{"status": {"role": "leader"}}])
    kubectl.replies = {"raft-0": NO_ROUTE, "raft-1": statuses}
    nodes = OnlineNodes([["kubectl", "raft-0"], ["kubectl", "raft-1"]], timeout_s=60)

    nodes.statuses()
    nodes.statuses()

    assert [call.words[0] for call in kubectl.calls] == ["raft-0", "raft-1", "raft-1"]


def test_drill_does_not_trust_the_last_state_of_a_container(kubectl, tmp_path):
    containers = {"containerStatuses": [{"ready": True, "state": {"running": {}}}]}
    for name, ready in (("raft-0", "False"), ("raft-1", "True")):
        status = containers | {"conditions": [{"type": "Ready", "status": ready}]}
        kubectl.objects.append(made("Pod", name, {"app.kubernetes.io/component": "server"}) | {"status": status})

    assert KubernetesDrillCluster(tmp_path, DrillState("lost-disk", 0))._running_pod() == "raft-1"
