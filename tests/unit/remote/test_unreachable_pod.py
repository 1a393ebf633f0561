"""Commands that need any one node do not depend on raft-0, whose machine is stopped."""

import json

from raftlab.drills.kubernetes import KubernetesDrillCluster
from raftlab.drills.situation import DrillState
from raftlab.experiments.our_nodes.kubernetes import Kubernetes
from raftlab.last_backup.online import Nodes

NO_ROUTE = 'case "$*" in *raft-0*) echo "error dialing backend: no route to host" >&2; exit 1;; esac'


def test_experiment_gets_its_keys_from_another_node(install_kubectl):
    install_kubectl(f'{NO_ROUTE}; [ "$2" != exec ] || echo "keys from $3"')
    nodes = Kubernetes()
    nodes._name, nodes._replicas = "raft", 3

    assert nodes._config == "keys from raft-1\n"


def test_backup_waits_for_the_pod_only_once(install_kubectl, tmp_path):
    statuses = json.dumps([{"status": {"role": "leader"}}])
    install_kubectl(f"echo $1 >> {tmp_path}/calls; {NO_ROUTE}; echo '{statuses}'")
    nodes = Nodes([["kubectl", "raft-0"], ["kubectl", "raft-1"]], timeout_s=60)

    nodes.statuses()
    nodes.statuses()

    assert (tmp_path / "calls").read_text().split() == ["raft-0", "raft-1", "raft-1"]


def test_drill_does_not_trust_the_last_state_of_a_container(install_kubectl, tmp_path):
    containers = {"containerStatuses": [{"ready": True, "state": {"running": {}}}]}
    pods = [
        {"metadata": {"name": name}, "status": containers | {"conditions": [{"type": "Ready", "status": ready}]}}
        for name, ready in (("raft-0", "False"), ("raft-1", "True"))
    ]
    install_kubectl(f"echo '{json.dumps({'items': pods})}'")

    assert KubernetesDrillCluster(tmp_path, DrillState("lost-disk", 0))._running_pod() == "raft-1"
