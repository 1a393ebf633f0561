"""Pods as Kubernetes lists them."""

from raftlab.servers.server_yaml.server_format import RunningServer

SERVER = RunningServer(pods="app=kv", client="client", port=80, manifests=("kv.yaml",))


def pod(name, uid="", owner=("StatefulSet", "kv"), ready=True, terminating=False, **container):
    metadata = {
        "name": name,
        "uid": uid or name,
        "labels": {"app": "kv"},
        "ownerReferences": [{"kind": owner[0], "name": owner[1]}] if owner else [],
        **({"deletionTimestamp": "2030-01-01T00:00:00Z"} if terminating else {}),
    }
    status = {"podIP": f"ip-of-{uid or name}", "conditions": [{"type": "Ready", "status": str(ready)}]}
    return {
        "kind": "Pod",
        "metadata": metadata,
        "spec": {"containers": [{"name": "kv", **container}]},
        "status": status,
    }


def pod_of_deployment(name, **options):
    """`name` has the form DEPLOYMENT-HASH-SUFFIX."""
    replica_set = name.rpartition("-")[0]
    found = pod(name, owner=("ReplicaSet", replica_set), **options)
    found["metadata"]["labels"]["pod-template-hash"] = replica_set.rpartition("-")[2]
    return found
